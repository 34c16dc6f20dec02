// Reports the settings of slurm.conf that the import does not convert. PURE.
#ifndef XCE_CLI_COMMANDS_IMPORT_UNCONVERTED_H_
#define XCE_CLI_COMMANDS_IMPORT_UNCONVERTED_H_

#include <string>
#include <string_view>

#include "cli/commands/import/import_report.h"

namespace xce::cli {

// Adds what frontend/text/slurm_keys.h says about the setting, with a row for each of its options.
// Returns false, and adds nothing, if the key is one that is converted. `shown` replaces the
// setting's text in the row.
bool report_unconverted(std::string_view scope, const Setting& setting, ImportReport* report,
                        std::string shown = "");

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_IMPORT_UNCONVERTED_H_
