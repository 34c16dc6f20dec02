// Where an administrator says that the hosts are. PURE. client.capnp documents the fields.
#ifndef XCE_MODEL_TYPES_TOPOLOGY_H_
#define XCE_MODEL_TYPES_TOPOLOGY_H_

#include <cstdint>
#include <string>
#include <vector>

#include "model/types/members.h"

namespace xce {

struct Rack {
  XCE_MEMBERS(Rack);
};

struct Topology {
  XCE_MEMBERS(Topology);
};

}  // namespace xce

#endif  // XCE_MODEL_TYPES_TOPOLOGY_H_
