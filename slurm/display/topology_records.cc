#include "slurm/display/topology_records.h"

#include <algorithm>
#include <map>
#include <set>
#include <string_view>

#include "absl/strings/str_cat.h"
#include "model/types/host_names.h"
#include "model/types/rack_rules.h"

namespace xce::slurm {
namespace {

struct Group {
  uint32_t level = 0;
  std::vector<std::string> hosts;
  std::set<std::string, NetworkOrder> children;
};

Topology stored_topology(const std::vector<Policy>& policies) {
  for (const Policy& policy : policies)
    if (policy.kind == PolicyKind::kTopology) return policy.topology;
  return {};
}

std::string last_part(std::string_view location) {
  return std::string(location.substr(location.rfind('/') + 1));
}

std::map<std::string, Group, NetworkOrder> groups_of(const std::vector<Host>& hosts) {
  std::map<std::string, Group, NetworkOrder> groups;
  for (const Host& host : hosts) {
    for (uint32_t level = 0; !group_of(host.location, level).empty(); ++level) {
      Group& group = groups[std::string(group_of(host.location, level))];
      group.level = std::max(group.level, level);
      group.hosts.push_back(host.attrs.name);
      if (level != 0) group.children.insert(last_part(group_of(host.location, level - 1)));
    }
  }
  return groups;
}

}  // namespace

std::string topology_records(std::vector<Host> hosts, const std::vector<Policy>& policies,
                             const std::string& name) {
  std::sort(hosts.begin(), hosts.end(), [](const Host& a, const Host& b) {
    return precedes_in_network(a.attrs.name, b.attrs.name);
  });
  const std::vector<uint32_t> sizes = stored_topology(policies).block_sizes;
  std::string text;
  size_t blocks = 0;
  for (const auto& [location, group] : groups_of(hosts)) {
    if (!sizes.empty() && group.level != 0) continue;
    const size_t index = blocks++;
    if (!name.empty() && name != last_part(location) &&
        std::count(group.hosts.begin(), group.hosts.end(), name) == 0)
      continue;
    if (!sizes.empty()) {
      absl::StrAppend(&text, "BlockName=", last_part(location), " BlockIndex=", index,
                      " Nodes=", fold(group.hosts), " BlockSize=", sizes[0], "\n");
      continue;
    }
    const std::vector<std::string> children(group.children.begin(), group.children.end());
    absl::StrAppend(&text, "SwitchName=", last_part(location), " Level=", group.level,
                    " LinkSpeed=1 Nodes=", fold(group.hosts),
                    children.empty() ? "" : " Switches=", fold(children), "\n");
  }
  return text;
}

const char* topology_plugin(const std::vector<Policy>& policies) {
  const Topology topology = stored_topology(policies);
  if (topology.empty()) return "topology/none";
  return topology.block_sizes.empty() ? "topology/tree" : "topology/block";
}

}  // namespace xce::slurm
