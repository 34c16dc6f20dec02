// xce host reboot, and the waiting of xce drain --wait. Main thread.
#ifndef XCE_CLI_COMMANDS_ADMIN_HOST_MAINTENANCE_H_
#define XCE_CLI_COMMANDS_ADMIN_HOST_MAINTENANCE_H_

#include <cstdint>
#include <string>
#include <vector>

#include "cli/commands.h"

namespace xce::cli {

// The names in lists such as "n[1-3],m5". InvalidArgument: a list is malformed, or too long.
absl::StatusOr<std::vector<std::string>> expand_host_lists(const std::vector<std::string>& lists);

// Waits until these drained hosts have no jobs. A timeout of 0 means none.
absl::StatusOr<int> wait_until_empty(const Context& context, Session& session,
                                     const std::vector<std::string>& names, int64_t timeout_ms);

void register_host_reboot(Registry* registry, CLI::App* host);

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_ADMIN_HOST_MAINTENANCE_H_
