// The types of values in a configuration file: how each is read from TOML and written as TOML.
// No I/O.
#ifndef XCE_CLI_COMMANDS_CONFIG_VALUES_H_
#define XCE_CLI_COMMANDS_CONFIG_VALUES_H_

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "libxce/accounting/quota.h"
#include "libxce/base/toml_file.h"
#include "libxce/model/command.h"

namespace xce::cli {

// A field of a record, which must outlive this object.
struct ConfigValue {
  std::function<std::string()> write;           // "" if the field has its default value
  std::function<void(const toml::node&)> read;  // throws TomlError
};

// A TOML string, and the same without quotes if it is a valid bare key.
std::string toml_string(std::string_view text);
std::string toml_key(std::string_view name);

ConfigValue text_value(std::string* field);
// `check` returns what is wrong with a text, or "".
ConfigValue checked_text_value(std::string* field, std::string (*check)(const std::string&));
ConfigValue names_value(std::vector<std::string>* field);
ConfigValue flag_value(bool* field, bool by_default = false);
ConfigValue priority_value(int32_t* field);
ConfigValue count_value(uint32_t* field);
// In the next four, the file calls a field of 0 "none". The first two also accept "unlimited".
ConfigValue limit_value(uint32_t* field);
ConfigValue time_limit_value(uint32_t* seconds);
ConfigValue duration_value(uint32_t* seconds);
ConfigValue memory_value(uint32_t* mb);
ConfigValue quota_value(Quota* quota, QuotaField field);
ConfigValue budgets_value(std::vector<TimeBudget>* budgets);
// One field of Limits, which is set if the mask has `bit`.
ConfigValue user_limit_value(LimitControl* record, uint64_t Limits::*field, uint32_t bit);
ConfigValue time_value(int64_t* ms);
ConfigValue repetition_value(Repetition* field);
ConfigValue host_pattern_value(std::string* pattern);
ConfigValue host_list_value(std::vector<std::string>* hosts);

// Of pools.
ConfigValue host_names_value(std::string* pattern);  // "all" is an ordinary name here
ConfigValue host_memory_value(uint64_t* mb);
ConfigValue gres_value(std::vector<Gres>* gres);
ConfigValue timeout_value(uint32_t* seconds);  // a field of 0 means the default
ConfigValue price_value(uint64_t* micros);
ConfigValue provider_settings_value(std::vector<std::string>* settings);  // only reads

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_CONFIG_VALUES_H_
