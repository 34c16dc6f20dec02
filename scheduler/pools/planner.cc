#include "scheduler/pools/planner.h"

#include <algorithm>
#include <cstdlib>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>

#include "model/codes/pools.h"
#include "model/configuration/pool_rules.h"
#include "model/configuration/pool_spending.h"
#include "scheduler/policy/view/snapshot.h"
#include "scheduler/pools/demand.h"
#include "scheduler/pools/spending.h"
#include "scheduler/pools/successors.h"

namespace xce::sched {
namespace {

// The plan for one pool.
class PoolPlan {
 public:
  PoolPlan(const View& view, const PoolRoom& room, const HostDemand& demand, int64_t now_ms,
           int64_t connected_ms, std::vector<InstanceChange>* changes)
      : view_(view),
        room_(room),
        pool_(room.pool),
        demand_(demand),
        now_ms_(now_ms),
        connected_ms_(connected_ms),
        changes_(*changes) {}

  void run(const std::vector<const Host*>& hosts) {
    if (has_spending_limit(pool_)) {
      saves_ = must_save(view_, pool_, now_ms_);
      if (std::optional<InstanceChange> end = exhaustion_of(view_, pool_, hosts, now_ms_))
        changes_.push_back(*std::move(end));
      has_only_reserve_ = has_only_reserve(pool_, hosts.size(), now_ms_);
    }
    for (const Host* const host : hosts) examine(*host);
    drain_excess();
    stop_unneeded();
    release_kept();
    if (!backs_off_) start_needed();
  }

 private:
  // A time far in the future comes from a clock that was wrong, and must not keep a host for ever.
  bool has_passed(uint32_t seconds, int64_t since_ms) const {
    return std::abs(now_ms_ - since_ms) >= int64_t{seconds} * 1000;
  }
  bool has_timed_out(int64_t since_ms) const {
    return has_passed(pool_.join_timeout_s, since_ms) &&
           has_passed(pool_.join_timeout_s, connected_ms_);
  }

  // The view also has the starts that the controllers have not confirmed yet.
  bool has_jobs_in_view(const std::string& host) const {
    const auto slot = view_.hosts().hosts().find(host);
    return slot != view_.hosts().hosts().end() && slot->second.runs_jobs();
  }
  bool is_idle(const Host& host) const {
    return host.running_jobs == 0 && !has_jobs_in_view(host.attrs.name);
  }
  // The event that removes a host precedes those that requeue its jobs.
  bool awaits_jobs_of_removed_host() const {
    const std::vector<std::string>& names = view_.rules().hosts_of_pool(pool_.name);
    return std::any_of(names.begin(), names.end(), [this](const std::string& name) {
      return has_jobs_in_view(name) && !view_.hosts().hosts().find(name)->second.joined;
    });
  }
  bool is_claimed(const Host& host) const { return demand_.claimed.count(host.attrs.name) != 0; }

  // The jobs of a draining host that is unreachable end only when the provider has stopped it.
  bool gives_up_jobs_of(const Host& host) const {
    return host.state >= HostState::kUnreachable &&
           (has_only_reserve_ || has_timed_out(host.unreachable_ms));
  }

  // The minimum or the spares would keep such a host for ever, in the place of one that fits.
  bool is_too_small_for_waiting_jobs(const Host& host) const {
    return view_.ready().size() != 0 && host.state == HostState::kUp && !is_claimed(host) &&
           has_passed(pool_.idle_s, host.instance_of_pool->idle_ms) &&
           !shortfall_of(pool_, host.attrs).empty();
  }

  void change(InstanceAction action, const Host& host, CodedText reason) {
    InstanceChange& item = changes_.emplace_back();
    item.action = action;
    item.host = host.attrs.name;
    item.key = host.instance_of_pool->key;
    item.reason = std::move(reason);
    changed_.insert(&host);
    backs_off_ = backs_off_ || action == InstanceAction::kStopFailed;
  }

  // Stops the host if it is of no use, or else counts it.
  void examine(const Host& host) {
    const Instance& instance = host.instance_of_pool;
    const bool idle = is_idle(host);
    if (instance.stopping()) return;
    if (instance.draining()) {
      if (idle || gives_up_jobs_of(host)) change(InstanceAction::kStop, host, {});
      if (!idle && instance.noticed) ++wanted_spares_;
    } else if (instance.starting() && has_timed_out(instance.requested_ms)) {
      change(InstanceAction::kStopFailed, host,
             code::kPoolHostDidNotJoin(host.attrs.name, pool_.join_timeout_s));
    } else if (instance.running() && host.reboot->issued()) {
      live_.push_back(&host);
    } else if (instance.running() && host.state >= HostState::kUnreachable) {
      if (idle && has_timed_out(host.unreachable_ms))
        change(InstanceAction::kStop, host, code::kPoolHostUnreachable(pool_.join_timeout_s));
    } else if (host.state == HostState::kDrained && host.drained_by.empty() && idle &&
               has_passed(pool_.idle_s, instance.idle_ms)) {
      change(InstanceAction::kStopFailed, host,
             code::kPoolHostFaulty(host.attrs.name, host.drain_reason));
    } else if (saves_ && idle && instance.running() && !is_claimed(host)) {
      change(InstanceAction::kStop, host, code::kPoolLimitReached(pool_.name));
    } else if (idle && is_too_small_for_waiting_jobs(host)) {
      change(InstanceAction::kStopFailed, host, shortfall_of(pool_, host.attrs));
    } else {
      live_.push_back(&host);
      const bool takes_jobs =
          !host.drained && (host.state != HostState::kDrained || host.reboot->waiting());
      if (!idle || is_claimed(host)) return;
      if (takes_jobs) spares_.push_back(&host);
      if (instance.owner_job != 0 && has_idled(instance)) idle_owned_.push_back(&host);
    }
  }

  void drain_excess() {
    if (live_.size() <= pool_.max_hosts) return;
    const auto value = [this](const Host* host) {
      return std::tuple(host->running_jobs, is_claimed(*host), host->instance_of_pool->running());
    };
    std::stable_sort(live_.begin(), live_.end(),
                     [&value](const Host* a, const Host* b) { return value(a) > value(b); });
    for (; live_.size() > pool_.max_hosts; live_.pop_back()) {
      change(InstanceAction::kDrain, *live_.back(), code::kPoolHostAboveMaximum(pool_.max_hosts));
      spares_.erase(std::remove(spares_.begin(), spares_.end(), live_.back()), spares_.end());
    }
  }

  CodedText reason_to_stop(const Host& host) const {
    const Instance& spare = host.instance_of_pool;
    if (const auto excess = demand_.excess.find(host.attrs.name); excess != demand_.excess.end())
      return code::kPoolHostGivenBack(excess->second);
    if (spare.for_job != 0 && demand_.complete && demand_.hopeful.count(spare.for_job) == 0)
      return code::kPoolHostGivenBack(spare.for_job);
    // The pool has backed off for a host that is too small, and other jobs may still use that one.
    if (spare.for_job == 0 && spare.running() && demand_.thwarted.count(awaited_job(spare)) != 0 &&
        shortfall_of(pool_, host.attrs).empty())
      return code::kPoolHostGivenBack(spare.owner_job);
    return has_idled(spare) ? code::kPoolHostIdle(pool_.idle_s) : CodedText();
  }

  bool has_idled(const Instance& instance) const {
    return instance.running() && instance.idle_ms != 0 &&
           has_passed(pool_.idle_s, instance.idle_ms);
  }

  // Owners pay for no more than the idle time.
  void release_kept() {
    for (const Host* const host : idle_owned_)
      if (changed_.count(host) == 0) change(InstanceAction::kRelease, *host, {});
  }

  void stop_unneeded() {
    std::stable_sort(spares_.begin(), spares_.end(), [](const Host* a, const Host* b) {
      return a->instance_of_pool->idle_ms < b->instance_of_pool->idle_ms;
    });
    live_count_ = live_.size();
    spare_count_ = spares_.size();
    if (spares_.empty() || awaits_jobs_of_removed_host()) return;
    for (const Host* const host : spares_) {
      if (live_count_ <= pool_.min_hosts || spare_count_ <= wanted_spares_) return;
      CodedText reason = reason_to_stop(*host);
      if (reason.empty()) continue;
      const JobId job = awaited_job(host->instance_of_pool);
      // Otherwise the pool would start the same hosts again at once.
      if (reason.is(code::kPoolHostGivenBack) && host->instance_of_pool->running() &&
          demand_.thwarted.count(job) != 0 && !is_backing_off(pool_.status, now_ms_))
        change(InstanceAction::kStopFailed, *host, code::kPoolHostsUnsuitable(job));
      else
        change(InstanceAction::kStop, *host, std::move(reason));
      --live_count_;
      --spare_count_;
    }
  }

  InstanceChange& start(const std::string& name) {
    InstanceChange& item = changes_.emplace_back();
    item.action = InstanceAction::kStart;
    item.host = name;
    item.pool = pool_.name;
    item.provider_hash = provider_hash_;
    ++started_;
    ++live_count_;
    return item;
  }

  // The pool may have changed since the demand was found.
  bool has_room_for(const NewHost& host) const {
    return started_ < room_.hosts &&
           std::find(room_.names.begin(), room_.names.end(), host.name) != room_.names.end();
  }

  void start_needed() {
    for (const NewHost& host : demand_.new_hosts) {
      if (host.pool != pool_.name || !has_room_for(host)) continue;
      InstanceChange& item = start(host.name);
      item.for_job = host.for_job;
      item.owner_job = host.owner;
      item.planned_share = {host.share};
      item.reason = code::kPoolHostNeeded(host.owner, host.queue);
    }
    for (const std::string& name : room_.names) {
      if (started_ >= room_.hosts) return;
      if (live_count_ >= pool_.min_hosts && spare_count_ >= wanted_spares_) return;
      if (demand_.claimed.count(name) != 0) continue;
      if (has_spending_limit(pool_) && !pays_for_spares(view_, pool_, started_ + 1, now_ms_))
        return;
      start(name);
      ++spare_count_;
    }
  }

  const View& view_;
  const PoolRoom& room_;
  const Pool& pool_;
  const HostDemand& demand_;
  const int64_t now_ms_, connected_ms_;
  std::vector<InstanceChange>& changes_;
  const uint64_t provider_hash_ = provider_hash(pool_);
  std::vector<const Host*> live_;    // starting or running, and expected to work
  std::vector<const Host*> spares_;  // those of them that no job uses or is about to use
  std::vector<const Host*> idle_owned_;
  std::set<const Host*> changed_;
  bool has_only_reserve_ = false;
  bool saves_ = false;      // see must_save()
  bool backs_off_ = false;  // once these changes are applied
  size_t wanted_spares_ = pool_.spares;
  size_t live_count_ = 0, spare_count_ = 0, started_ = 0;  // after the changes so far
};

}  // namespace

std::vector<InstanceChange> plan_pools(View* view, int64_t now_ms, const PlanOptions& options) {
  view->set_now(now_ms);
  view->release_parked(now_ms);
  Snapshot snapshot = Snapshot::for_pools(options.max_jobs);
  while (snapshot.read(*view)) {
  }
  return plan_for_demand(view, now_ms, options,
                         find_demand(snapshot.build(now_ms).get(), now_ms, options));
}

std::vector<InstanceChange> plan_for_demand(View* view, int64_t now_ms, const PlanOptions& options,
                                            HostDemand demand) {
  const std::vector<PoolRoom> rooms = rooms_of_pools(*view, now_ms);
  pass_to_successors(*view, &demand.new_hosts);
  std::map<std::string, std::vector<const Host*>> hosts;  // by pool
  for (const auto& [name, entry] : view->pool_hosts().all())
    hosts[entry.host.instance_of_pool->pool].push_back(&entry.host);
  std::vector<InstanceChange> changes;
  for (const PoolRoom& room : rooms)
    PoolPlan(*view, room, demand, now_ms, options.connected_ms, &changes)
        .run(hosts[room.pool.name]);
  view->set_starting_hosts(std::move(demand.starting));
  return changes;
}

}  // namespace xce::sched
