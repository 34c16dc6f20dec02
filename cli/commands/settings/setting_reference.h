// `xce config keys`: every setting with its key, its option and its name in JSON.
#ifndef XCE_CLI_COMMANDS_SETTINGS_SETTING_REFERENCE_H_
#define XCE_CLI_COMMANDS_SETTINGS_SETTING_REFERENCE_H_

#include "cli/commands.h"

namespace xce::cli {

absl::StatusOr<int> run_config_keys(const Context& context);

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_SETTINGS_SETTING_REFERENCE_H_
