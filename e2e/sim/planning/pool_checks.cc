#include "e2e/sim/planning/pool_checks.h"

#include <functional>
#include <map>
#include <string>

#include "absl/strings/str_cat.h"
#include "model/configuration/pool_rules.h"

namespace xce::planning {

void check_prices(const Situation& now, const std::vector<InstanceChange>& changes,
                  Findings* findings) {
  if (now.line.size() != 1 || now.line[0].job->tasks != 1 || now.line[0].may_be_limited) return;
  const Waiter& job = now.line[0];
  std::map<std::string, uint64_t> prices;  // of the hosts that could start
  // By price, the highest first, so that the comparison of two maps is that of their costs.
  std::map<uint64_t, uint32_t, std::greater<>> none;
  for (const auto& [key, policy] : now.state.policies()) {
    if (policy.kind != PolicyKind::kPool) continue;
    if (policy.pool->status.retry_ms > now.world.time_ms) return;
    none[policy.pool->price_micros] = 0;
    for (const std::string& name : host_names_of(policy.pool))
      if (now.state.hosts().count(name) == 0) prices[name] = policy.pool->price_micros;
  }
  auto started = none;
  for (const InstanceChange& change : changes)
    if (change.action == InstanceAction::kStart) ++started[prices.at(change.host)];
  for (const Placement& placement : placements(now.with_pool, job)) {
    auto needed = none;
    std::string hosts;
    for (const Alloc& share : placement) {
      if (prices.count(share.host) != 0) ++needed[prices.at(share.host)];
      absl::StrAppend(&hosts, " ", share.host);
    }
    if (needed < started)
      return findings->push_back({"cheaper hosts fit", absl::StrCat("job ", job.id, " on", hosts)});
  }
}

}  // namespace xce::planning
