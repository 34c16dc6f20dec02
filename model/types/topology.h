// The locations and weights of hosts. PURE. client.capnp documents the fields.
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

inline constexpr uint32_t kDefaultHostWeight = 1;  // as in Slurm

struct HostWeight {
  XCE_MEMBERS(HostWeight);
};

}  // namespace xce

#endif  // XCE_MODEL_TYPES_TOPOLOGY_H_
