// What `scontrol show topology` prints. PURE.
#ifndef XCE_SLURM_DISPLAY_TOPOLOGY_RECORDS_H_
#define XCE_SLURM_DISPLAY_TOPOLOGY_RECORDS_H_

#include <string>
#include <vector>

#include "model/types/host.h"
#include "model/types/policy.h"

namespace xce::slurm {

// One line per block if the topology has block sizes, and otherwise per switch. A `name` that is not
// empty selects the block or switch of that name, or those that contain the host of that name.
std::string topology_records(std::vector<Host> hosts, const std::vector<Policy>& policies,
                             const std::string& name);

// "topology/block", "topology/tree" or "topology/none".
const char* topology_plugin(const std::vector<Policy>& policies);

}  // namespace xce::slurm

#endif  // XCE_SLURM_DISPLAY_TOPOLOGY_RECORDS_H_
