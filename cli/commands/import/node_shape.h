// What a NodeName line of slurm.conf says that each of its nodes offers. PURE.
#ifndef XCE_CLI_COMMANDS_IMPORT_NODE_SHAPE_H_
#define XCE_CLI_COMMANDS_IMPORT_NODE_SHAPE_H_

#include <vector>

#include "absl/status/statusor.h"
#include "cli/commands/import/import_report.h"
#include "model/types/pool.h"

namespace xce::cli {

// A pool that has only its CPUs, memory, resources and features. Reports the resources and features
// that a pool cannot have, and leaves them out. InvalidArgument: a number is malformed.
absl::StatusOr<Pool> node_shape(const std::vector<Setting>& settings, ImportReport* report);

// Whether each core of the node is several CPUs.
bool counts_threads_as_cpus(const std::vector<Setting>& settings);

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_IMPORT_NODE_SHAPE_H_
