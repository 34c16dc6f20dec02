// The types of values in a configuration file: how each is read from TOML and written as TOML.
// No I/O.
#ifndef XCE_CLI_COMMANDS_CONFIG_VALUES_H_
#define XCE_CLI_COMMANDS_CONFIG_VALUES_H_

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/toml_file.h"
#include "model/settings/settings.h"
#include "model/types/command.h"

namespace xce::cli {

// A field of a record, which must outlive this object.
struct ConfigValue {
  std::function<std::string()> write;           // "" if the field has its default value
  std::function<void(const toml::node&)> read;  // throws TomlError
};

// A TOML string, and the same without quotes if it is a valid bare key.
std::string toml_string(std::string_view text);
std::string toml_key(std::string_view name);

ConfigValue setting_value(const RecordSetting& setting);

ConfigValue names_value(std::vector<std::string>* field);
ConfigValue count_value(uint32_t* field, uint32_t min = 0, uint32_t max = UINT32_MAX);
ConfigValue host_pattern_value(std::string* pattern);
// One field of Limits, which is set if the mask has `bit`.
ConfigValue user_limit_value(LimitControl* record, uint64_t Limits::*field, uint32_t bit);

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_CONFIG_VALUES_H_
