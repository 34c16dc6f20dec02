#include "model/review/pool_hosts.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "model/configuration/pool_rules.h"
#include "model/types/host_names.h"

namespace xce::cli {
namespace {

std::map<std::string, std::string> locations_by_host(const std::vector<Policy>& policies) {
  std::map<std::string, std::string> locations;
  for (const Policy& policy : policies)
    for (const Rack& rack : policy.topology->racks)
      for (const std::string& name :
           HostNames::parse(rack.hosts).value_or(HostNames()).expand(kMaxAllPoolHosts))
        locations[name] = rack.location;
  return locations;
}

Host unstarted_host(const Pool& pool, const std::string& name) {
  Host host;
  host.attrs = shape_of(pool, name);
  host.state = HostState::kGone;
  Instance instance;
  instance.phase = InstancePhase::kStopping;
  instance.pool = pool.name;
  host.instance_of_pool = std::move(instance);
  host.drained = pool.max_hosts == 0;
  if (host.drained) host.drain_reason = "pool " + pool.name + " has a maximum of 0";
  return host;
}

}  // namespace

std::vector<Host> with_unstarted_hosts(std::vector<Host> hosts,
                                       const std::vector<Policy>& policies) {
  const auto is_pool = [](const Policy& policy) { return policy.kind == PolicyKind::kPool; };
  if (std::none_of(policies.begin(), policies.end(), is_pool)) return hosts;
  std::set<std::string> used;
  for (const Host& host : hosts) used.insert(host.attrs.name);
  std::map<std::string, std::string> locations = locations_by_host(policies);
  for (const Policy& policy : policies) {
    if (!is_pool(policy)) continue;
    for (const std::string& name : host_names_of(policy.pool))
      if (used.count(name) == 0)
        hosts.emplace_back(unstarted_host(policy.pool, name)).location = locations[name];
  }
  std::sort(hosts.begin(), hosts.end(),
            [](const Host& a, const Host& b) { return a.attrs.name < b.attrs.name; });
  return hosts;
}

}  // namespace xce::cli
