#include "e2e/sim/planning/pool_checks.h"

#include <functional>
#include <map>
#include <string>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "model/configuration/pool_rules.h"

namespace xce::planning {

void check_prices(const Situation& now, const std::vector<InstanceChange>& changes,
                  Findings* findings) {
  if (now.exempts(Exemption::kComplexJob, now.line.size() != 1 || now.line[0].job->tasks != 1))
    return;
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
  const JobOptions& options = job.spec().options;
  const bool takes_all =
      options.spread || (dealt_count_of(job.spec()) == 0 && options.max_nodes > job.spec().nodes);
  const auto highest_price = [](const auto& counts) {
    return absl::c_find_if(counts, [](const auto& each) { return each.second != 0; });
  };
  for (const Placement& placement : placements(now.with_pool, job)) {
    if (!now.rules.covers(now.with_pool, job, placement)) continue;
    auto needed = none;
    std::string hosts;
    for (const Alloc& share : placement) {
      if (prices.count(share.host) != 0) ++needed[prices.at(share.host)];
      absl::StrAppend(&hosts, " ", share.host);
    }
    const bool needs_same_pool = highest_price(needed) != needed.end() &&
                                 highest_price(needed)->first == highest_price(started)->first;
    if (needed < started && !now.exempts(Exemption::kHostRange, takes_all && needs_same_pool))
      return findings->push_back({"cheaper hosts fit", absl::StrCat("job ", job.id, " on", hosts)});
  }
}

void KeptPools::on_settled(const Situation& now) {
  kept_for_ = 0;
  const auto is_of_pool = [](const auto& each) { return !each.second.instance_of_pool.empty(); };
  const auto backs_off = [&](const auto& each) {
    return each.second.pool->status.retry_ms > now.world.time_ms;
  };
  if (!now.has_pool || now.site.order.backfill == SiteOrder::kNone || now.has_leaving_jobs() ||
      absl::c_any_of(now.state.hosts(), is_of_pool) ||
      absl::c_any_of(now.state.policies(), backs_off) || now.line.size() != 2)
    return;
  const Waiter &first = now.line[0], &later = now.line[1];
  if (first.competes() && !first.may_be_limited && !later.may_be_limited &&
      !now.rules.share_a_limit(first, later) && later.licenses() == 0 &&
      !placements(now.with_pool, later).empty())
    kept_for_ = first.id;
}

void KeptPools::on_start(const Situation& now, const Tenant& started, Findings* findings) const {
  if (now.line.empty() || now.line[0].id != kept_for_ || now.line[0].job == started.job) return;
  const Waiter& first = now.line[0];
  World after = now.with_pool;
  after.tenants.push_back(started);
  if (!first.may_be_limited && !now.might_preempt(first) &&
      earliest_start_ms(after, first) > earliest_start_ms(now.with_pool, first))
    findings->push_back({"passes the job for which a pool was kept",
                         absl::StrCat("job ", started.id, " passes job ", first.id)});
}

}  // namespace xce::planning
