// An import that would treat jobs differently from Slurm needs the administrator's consent. PURE.
#ifndef XCE_CLI_COMMANDS_IMPORT_ACCEPTANCE_H_
#define XCE_CLI_COMMANDS_IMPORT_ACCEPTANCE_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "cli/commands/import/import_report.h"

namespace xce::cli {

// FailedPrecondition, with the option that is needed, unless `accepted` has the key of each harmful
// row. Keys are compared without case.
absl::Status check_accepted(const ImportReport& report, const std::vector<std::string>& accepted);

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_IMPORT_ACCEPTANCE_H_
