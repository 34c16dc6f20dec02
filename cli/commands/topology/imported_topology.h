// What the readers of topology files return. PURE.
#ifndef XCE_CLI_COMMANDS_TOPOLOGY_IMPORTED_TOPOLOGY_H_
#define XCE_CLI_COMMANDS_TOPOLOGY_IMPORTED_TOPOLOGY_H_

#include <string>
#include <vector>

#include "model/types/topology.h"

namespace xce::cli {

struct ImportedTopology {
  Topology topology;
  std::vector<std::string> warnings;  // about what the file says and the topology does not
};

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_TOPOLOGY_IMPORTED_TOPOLOGY_H_
