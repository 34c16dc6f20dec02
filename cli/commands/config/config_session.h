// The connection of a command that reads settings and writes them back. Main thread.
#ifndef XCE_CLI_COMMANDS_CONFIG_CONFIG_SESSION_H_
#define XCE_CLI_COMMANDS_CONFIG_CONFIG_SESSION_H_

#include <memory>

#include "cli/commands.h"

namespace xce::cli {

// Refuses a cluster of a later version. A program that does not know all settings would drop some
// from an export, or reset them.
absl::StatusOr<std::unique_ptr<Session>> open_for_config(const Context& context);

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_CONFIG_CONFIG_SESSION_H_
