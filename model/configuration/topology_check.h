// The bounds of a topology, which the controllers and the importers share. PURE.
#ifndef XCE_MODEL_CONFIGURATION_TOPOLOGY_CHECK_H_
#define XCE_MODEL_CONFIGURATION_TOPOLOGY_CHECK_H_

#include <cstddef>
#include <functional>
#include <string>

#include "model/types/coded_text.h"
#include "model/types/topology.h"

namespace xce {

inline constexpr size_t kMaxRacks = 10'000;
inline constexpr size_t kMaxTopologyHosts = 100'000;
inline constexpr size_t kMaxTopologyBytes = size_t{1} << 20;  // of all locations and host lists

// Why the topology cannot be stored. Empty if it can. Calls `on_host` for each host.
CodedText check_topology(const Topology& topology, const std::function<void()>& on_host = {});
CodedText check_location(const std::string& location);

}  // namespace xce

#endif  // XCE_MODEL_CONFIGURATION_TOPOLOGY_CHECK_H_
