// How Slurm combines the settings of a partition with those of its cluster. PURE.
#ifndef XCE_CLI_COMMANDS_IMPORT_PARTITION_SETTINGS_H_
#define XCE_CLI_COMMANDS_IMPORT_PARTITION_SETTINGS_H_

#include <vector>

#include "frontend/text/slurm_settings.h"

namespace xce::cli {

// The settings that are in effect, of which the last one with a key counts. `own` are those of the
// partition's line, after those of the DEFAULT lines.
std::vector<Setting> effective_partition_settings(std::vector<Setting> of_cluster,
                                                  std::vector<Setting> own);

// Slurm keeps a partition's time limits in whole minutes.
void round_up_time_limits(Queue* queue);

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_IMPORT_PARTITION_SETTINGS_H_
