#include "controller/state/operations/site/possible_hosts.h"

#include <map>

#include "model/configuration/pool_rules.h"

namespace xce::state {
namespace {

constexpr uint64_t kWorkPerPoolName = 3;

}  // namespace

bool spend_on_search(const Tables& tables, uint64_t units) {
  tables.count_progress(units);
  return tables.work.spend(units);
}

void each_possible_host(const Tables& tables,
                        const std::function<Look(const HostAttrs&, std::string_view)>& look) {
  std::map<std::string, uint32_t> suitable;  // by pool
  for (const auto& [name, host] : tables.hosts.all()) {
    if (!spend_on_search(tables, 1)) return;
    const Look seen = look(host.attrs, host.location);
    if (seen == Look::kDone) return;
    if (seen == Look::kSuitable && !host.instance_of_pool.empty())
      ++suitable[host.instance_of_pool->pool];
  }
  for (const Pool* const pool : tables.policies.pools()) {
    HostAttrs attrs = shape_of(*pool, "");
    uint32_t& count = suitable[pool->name];
    for (const std::string& name : tables.policies.hosts_of_pool(pool->name)) {
      if (count >= pool->max_hosts) break;
      if (!spend_on_search(tables, kWorkPerPoolName)) return;
      if (tables.hosts.find(name) != nullptr) continue;
      attrs.name = name;
      const Look seen = look(attrs, tables.policies.rack_of(name));
      if (seen == Look::kDone) return;
      if (seen == Look::kSuitable) ++count;
    }
  }
}

std::optional<HostAttrs> find_possible_host(const Tables& tables, const std::string& name) {
  tables.count_progress();
  if (const Host* const host = tables.hosts.find(name)) return host->attrs;
  if (const Pool* const pool = tables.policies.pool_of_host(name)) return shape_of(*pool, name);
  return std::nullopt;
}

}  // namespace xce::state
