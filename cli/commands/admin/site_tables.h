// xce report --utilization, --efficiency and --failures. Main thread.
#ifndef XCE_CLI_COMMANDS_ADMIN_SITE_TABLES_H_
#define XCE_CLI_COMMANDS_ADMIN_SITE_TABLES_H_

#include "absl/status/statusor.h"
#include "cli/commands.h"
#include "model/report/site_report.h"

namespace xce::cli {

absl::StatusOr<int> show_site_report(const Context& context, const report::Topic& topic,
                                     const report::Options& options, bool csv);

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_ADMIN_SITE_TABLES_H_
