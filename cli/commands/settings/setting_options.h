// The options with which commands change the settings of a record (model/settings/settings.h).
// PURE.
#ifndef XCE_CLI_COMMANDS_SETTINGS_SETTING_OPTIONS_H_
#define XCE_CLI_COMMANDS_SETTINGS_SETTING_OPTIONS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "model/settings/settings.h"

namespace xce::cli {

// The name is that of option_name(). The text of a flag is "yes" or "no".
struct GivenOption {
  std::string name, text;
};
using GivenOptions = std::vector<GivenOption>;

// "--max-time". For a setting with an own_command, that command.
std::string option_name(const RecordSetting& setting);
// All its names, with commas between them.
std::string option_names(const RecordSetting& setting);
std::string option_help(const RecordSetting& setting);

bool has_option(const GivenOptions& given, const std::string& name);

// InvalidArgument: the text is no value of this setting, as is an empty one or a limit of 0.
absl::Status read_option(const RecordSetting& setting, const std::string& text);
// Changes the record that `settings` describe, and returns the mask of what was given. An error
// names its option.
absl::StatusOr<uint64_t> apply_options(const GivenOptions& given, const RecordSettings& settings);

// Drops the spaces around each name, as in "ann, bob". Refuses a list that has nothing else.
absl::StatusOr<std::vector<std::string>> trimmed_names(const std::vector<std::string>& names);

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_SETTINGS_SETTING_OPTIONS_H_
