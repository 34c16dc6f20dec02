#include "cli/commands/topology/full_names.h"

#include <map>
#include <set>
#include <string>

#include "model/configuration/topology_check.h"
#include "model/types/host_names.h"

namespace xce::cli {

Topology with_full_host_names(Topology topology, const std::vector<Host>& hosts) {
  std::map<std::string, std::vector<std::string>> by_short_name;
  for (const Host& host : hosts)
    by_short_name[host.attrs.name.substr(0, host.attrs.name.find('.'))].push_back(host.attrs.name);
  const auto names_in = [](const Rack& rack) {
    return HostNames::parse(rack.hosts).value_or(HostNames()).expand(kMaxTopologyHosts);
  };
  std::set<std::string> named;
  for (const Rack& rack : topology.racks)
    for (const std::string& name : names_in(rack)) named.insert(name);
  for (Rack& rack : topology.racks) {
    std::vector<std::string> names = names_in(rack);
    bool changed = false;
    for (std::string& name : names) {
      const auto found = by_short_name.find(name);
      if (found == by_short_name.end() || found->second.size() != 1) continue;
      if (named.count(found->second[0]) != 0) continue;
      name = found->second[0];
      changed = true;
    }
    if (changed) rack.hosts = fold(names);
  }
  return topology;
}

}  // namespace xce::cli
