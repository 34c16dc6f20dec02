// Matches the short host names of a topology file with workers that have a domain. PURE.
#ifndef XCE_CLI_COMMANDS_TOPOLOGY_FULL_NAMES_H_
#define XCE_CLI_COMMANDS_TOPOLOGY_FULL_NAMES_H_

#include <vector>

#include "model/types/host.h"
#include "model/types/topology.h"

namespace xce::cli {

// Replaces "n1" with "n1.example.org" if that is the only host with this short name, and the
// topology does not name it already.
Topology with_full_host_names(Topology topology, const std::vector<Host>& hosts);

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_TOPOLOGY_FULL_NAMES_H_
