// xce host show --history: the outages and drains of hosts. Main thread.
#ifndef XCE_CLI_COMMANDS_ADMIN_HOST_HISTORY_H_
#define XCE_CLI_COMMANDS_ADMIN_HOST_HISTORY_H_

#include <string>

#include "absl/status/statusor.h"
#include "cli/commands.h"
#include "model/report/period.h"

namespace xce::cli {

struct HostHistoryOptions {
  bool wanted = false, csv = false;
  report::PeriodOptions period;
};

// Adds --history and the options that need it.
void add_host_history_options(CLI::App* app, HostHistoryOptions* options);

// `hosts` is a list such as "n[1-3]", or empty for all. NotFound: none of them has a record.
absl::StatusOr<int> show_host_history(const Context& context, const std::string& hosts,
                                      const HostHistoryOptions& options);

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_ADMIN_HOST_HISTORY_H_
