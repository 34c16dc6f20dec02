#include "e2e/sim/planning/pool_checks.h"

#include <functional>
#include <map>
#include <set>
#include <string>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "e2e/sim/planning/reservations.h"

namespace xce::planning {

namespace {

// By price, the highest first, so that the comparison of two maps is that of their costs.
using HostCounts = std::map<uint64_t, uint32_t, std::greater<>>;

uint64_t highest_price(const HostCounts& counts) {
  return counts.empty() ? 0 : counts.begin()->first;
}

// The hosts that other jobs may use instead of the task. `own` are started for it.
HostSet hosts_of_others(const Situation& now, const Waiter& job, const std::set<std::string>& own,
                        const std::set<std::string>& started) {
  HostSet earlier, any;
  for (const Waiter& other : now.line) {
    if (other.job != job.job || job.job->tasks > 1) any |= other.usable_hosts;
    if (other.job != job.job && &other < &job) earlier |= other.usable_hosts;
  }
  HostSet hosts;
  for (const Machine* const host : now.with_pool.machines) {
    // The users of a reservation leave its hosts to the jobs that wait for it.
    any[host->number] =
        any[host->number] || absl::c_any_of(now.line, [&](const Waiter& other) {
          const Reservation* const named = named_reservation(now.world, other);
          return other.job != job.job && named != nullptr && covers_host(*named, host->name);
        });
    const bool is_unused = now.state.hosts().count(host->name) + started.count(host->name) == 0;
    hosts[host->number] = own.count(host->name) == 0 && (is_unused ? earlier : any)[host->number];
  }
  return hosts;
}

void check_prices_of(const Situation& now, const Waiter& job, const std::set<std::string>& own,
                     const std::set<std::string>& started, Findings* findings) {
  const auto shares_a_limit = [&](const Waiter& other) {
    return (other.job != job.job || job.job->tasks > 1) && now.rules.share_a_limit(other, job);
  };
  const World owed = now.with_pool.avoiding(hosts_of_others(now, job, own, started));
  if (now.exempts(Exemption::kKeptLimit, absl::c_any_of(now.line, shares_a_limit))) return;
  now.exempts(Exemption::kPromisedHosts, (owed.avoided & job.usable_hosts).any());
  HostCounts paid;
  for (const std::string& name : own) ++paid[owed.find(name)->price_micros];
  const JobOptions& options = job.spec().options;
  const bool takes_all =
      options.spread || (dealt_count_of(job.spec()) == 0 && options.max_nodes > job.spec().nodes);
  for (const Placement& placement : placements(owed, job)) {
    if (!now.rules.covers(owed, job, placement)) continue;
    HostCounts needed;
    std::string hosts;
    for (const Alloc& share : placement) {
      if (now.state.hosts().count(share.host) == 0) ++needed[owed.find(share.host)->price_micros];
      absl::StrAppend(&hosts, " ", share.host);
    }
    const bool needs_same_pool = !needed.empty() && highest_price(needed) == highest_price(paid);
    if (needed < paid && !now.exempts(Exemption::kHostRange, takes_all && needs_same_pool)) {
      return findings->push_back({"cheaper hosts fit", absl::StrCat("job ", job.id, " on", hosts)});
    }
  }
}

}  // namespace

void check_prices(const Situation& now, const std::vector<InstanceChange>& changes,
                  Findings* findings) {
  const auto backs_off = [&](const auto& each) {
    return each.second.pool->status.retry_ms > now.world.time_ms;
  };
  if (now.exempts(Exemption::kBackOff, absl::c_any_of(now.state.policies(), backs_off))) return;
  std::map<JobId, std::set<std::string>> by_task;
  std::set<std::string> started;
  for (const InstanceChange& change : changes) {
    if (change.action != InstanceAction::kStart) continue;
    by_task[change.owner_job].insert(change.host);
    started.insert(change.host);
  }
  for (const auto& [id, own] : by_task) {
    if (const Waiter* const job = now.waiter(id))
      check_prices_of(now, *job, own, started, findings);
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
