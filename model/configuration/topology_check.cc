#include "model/configuration/topology_check.h"

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/base/utf8.h"
#include "model/codes/racks.h"
#include "model/types/host_names.h"
#include "model/types/rack_rules.h"

namespace xce {
namespace {

CodedText check_block_sizes(const std::vector<uint32_t>& sizes) {
  bool valid = sizes.size() <= kMaxLocationParts;
  for (size_t i = 0; valid && i < sizes.size(); ++i)
    valid = i == 0 ? sizes[0] != 0 : sizes[i] > sizes[i - 1] && sizes[i] % sizes[i - 1] == 0;
  return valid ? CodedText() : code::kInvalidBlockSizes(kMaxLocationParts);
}

CodedText check_hosts(const std::vector<Rack>& racks, const std::function<void()>& on_host) {
  std::map<std::string, const Rack*> rack_of;
  for (const Rack& rack : racks) {
    const absl::StatusOr<HostNames> names = HostNames::parse(rack.hosts);
    if (!names.ok()) return code::kInvalidRackHosts(rack.location, names.status().message());
    if (names->empty()) return code::kRackWithoutHosts(rack.location);
    for (std::string& host : names->expand(kMaxTopologyHosts + 1)) {
      if (on_host) on_host();
      const auto [entry, is_new] = rack_of.emplace(std::move(host), &rack);
      if (!is_new)
        return code::kHostInTwoRacks(utf8::cut(entry->first, kMaxLocationBytes),
                                     entry->second->location, rack.location);
      if (rack_of.size() > kMaxTopologyHosts)
        return code::kTopologyTooLarge(kMaxRacks, kMaxTopologyHosts, kMaxTopologyBytes);
    }
  }
  return {};
}

}  // namespace

CodedText check_topology(const Topology& topology, const std::function<void()>& on_host) {
  if (topology.empty()) return code::kTopologyEmpty();
  if (CodedText why = check_block_sizes(topology.block_sizes); !why.empty()) return why;
  size_t bytes = 0;
  for (const Rack& rack : topology.racks) bytes += rack.location.size() + rack.hosts.size();
  if (topology.racks.size() > kMaxRacks || bytes > kMaxTopologyBytes)
    return code::kTopologyTooLarge(kMaxRacks, kMaxTopologyHosts, kMaxTopologyBytes);
  std::set<std::string_view> locations;
  for (const Rack& rack : topology.racks) {
    if (CodedText why = check_location(rack.location); !why.empty()) return why;
    if (!locations.insert(rack.location).second) return code::kRackDefinedTwice(rack.location);
  }
  return check_hosts(topology.racks, on_host);
}

CodedText check_location(const std::string& location) {
  if (is_valid_location(location)) return {};
  return code::kInvalidLocation(utf8::cut(location, kMaxLocationBytes), kMaxLocationParts,
                                kMaxLocationBytes);
}

}  // namespace xce
