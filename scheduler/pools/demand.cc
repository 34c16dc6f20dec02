// The planner adds the simulated hosts in stages, and runs one pass after each stage:
// 1. It first adds the hosts that are already starting, in the order in which they were requested.
//    This keeps each job on the host that was started for it.
// 2. It then adds each pool's unused hosts, beginning with the cheapest pool. Hosts whose last
//    start failed come last. While multi-host jobs wait, each stage also offers the remaining hosts
//    of cheaper pools.
//
// When a provider announces that it will take a host away, the planner keeps one extra spare host
// until that host's jobs have left.
//
// The rack of a booting host may be unknown. The planner assumes that it is the rack of the job's
// hosts that have already joined. If the job then cannot use the host, the pool backs off. The
// delay is reset only when a job starts on new hosts, so that it grows if the mistake repeats.
#include "scheduler/pools/demand.h"

#include <algorithm>
#include <utility>

#include "scheduler/policy/claims/schedule.h"
#include "scheduler/policy/limits/idle_cluster.h"
#include "scheduler/policy/order/class_walk.h"
#include "scheduler/policy/placement/cheapest.h"
#include "scheduler/pools/starting_order.h"
#include "scheduler/pools/trial.h"
#include "scheduler/pools/unused_hosts.h"

namespace xce::sched {
namespace {

constexpr int64_t kLongestHostWaitMs = 3'600'000;

class DemandFinder {
 public:
  DemandFinder(View* view, const std::vector<PoolRoom>& rooms, int64_t now_ms,
               const PlanOptions& options)
      : view_(*view),
        rooms_(rooms),
        now_ms_(now_ms),
        assumed_(view),
        trial_(view, now_ms, options) {
    for (const PoolRoom& room : rooms) left_.push_back(room.hosts);
  }

  // `awaited` receives, for each task, its hosts that have not joined.
  HostDemand run(std::map<JobId, std::vector<std::string>>* awaited) {
    std::set<JobId> started_for;
    for (const auto& [name, entry] : view_.pool_hosts().all()) {
      const Instance& instance = entry.host.instance_of_pool;
      const JobId job = awaited_job(instance);
      if (job == 0 || instance.stopping()) continue;
      if (instance.for_job != 0) started_for.insert(job);
      if (surprised_.count(job) == 0 && is_unlike_plan(entry.host)) surprised_.insert(job);
    }
    use_starting_hosts();
    weighs_prices_ = has_wide_jobs();
    for (size_t pool = 0; pool < rooms_.size(); ++pool) try_pool(pool);
    for (const Dispatch& dispatch : trial_.placed()) {
      for (const Alloc& alloc : dispatch.allocs) claim(dispatch.job, alloc.host, awaited);
    }
    demand_.complete = !trial_.is_full();
    for (const NewHost& host : demand_.new_hosts)
      if (surprised_.count(host.owner) != 0) demand_.thwarted.insert(host.owner);
    if (has_wide_jobs()) serve_wide_jobs(started_for, awaited);
    find_excess_hosts();
    return std::move(demand_);
  }

 private:
  // They are added in stages, as when they were chosen. Otherwise a job could move to a later job's
  // host, and that job would get another one.
  void use_starting_hosts() {
    const std::vector<StartingHost> hosts = starting_hosts();
    if (hosts.empty()) trial_.run();
    for (const std::vector<const Host*>& stage : stages_of(hosts)) {
      for (const Host* const host : stage) assumed_.add(*host);
      trial_.run();
    }
  }

  std::vector<StartingHost> starting_hosts() const {
    std::vector<StartingHost> hosts;
    for (Host& host : booting_hosts(view_)) {
      const auto room = std::find_if(rooms_.begin(), rooms_.end(), [&host](const PoolRoom& each) {
        return each.pool.name == host.instance_of_pool->pool;
      });
      hosts.push_back({std::move(host), static_cast<size_t>(room - rooms_.begin())});
    }
    return hosts;
  }

  // Whether the host has joined, and differs from the plan in a way that matters to its job.
  bool is_unlike_plan(const Host& host) {
    const JobRecord* const job = view_.find(awaited_job(host.instance_of_pool));
    const auto slot = view_.hosts().hosts().find(host.attrs.name);
    if (!host.instance_of_pool->running() || job == nullptr || job->place != Place::kReady ||
        slot == view_.hosts().hosts().end())
      return false;
    const Where where = view_.where(job->key);
    return !where.allows(slot->second) || !slot->second.could_fit(job->key.need) ||
           (where.binds_racks(job->key) && host.location != assumed_.location_of(host.attrs.name));
  }

  void find_excess_hosts() {
    for (const auto& [name, entry] : view_.pool_hosts().all()) {
      const Instance& instance = entry.host.instance_of_pool;
      const auto slot = view_.hosts().hosts().find(name);
      const bool is_unused = slot != view_.hosts().hosts().end() && slot->second.usable() &&
                             slot->second.idle() && demand_.claimed.count(name) == 0 &&
                             demand_.hopeful.count(instance.for_job) == 0;
      if (is_unused && instance.owner_job != 0 && !unused_.keep(name, instance))
        demand_.excess.emplace(name, instance.owner_job);
    }
  }

  bool has_work() const { return view_.ready().size() != 0 && !trial_.is_full(); }

  bool has_wide_jobs() const {
    for (const auto& [line, heads] : view_.ready().lines()) {
      for (const auto& [position, head] : heads) {
        if (needs_several_hosts(*head.cls->key)) return has_work();
      }
    }
    return false;
  }

  // A job may need particular names, so all are offered although the pool has room only for some.
  void try_pool(size_t pool) {
    const PoolRoom& room = rooms_[pool];
    const auto attempt = [&](size_t names) {
      if (left_[pool] == 0 || !has_work()) return;
      offer(pool, names);
      for (size_t cheaper = 0; weighs_prices_ && cheaper < pool; ++cheaper)
        offer(cheaper, left_[cheaper]);
      place();
    };
    const size_t fitting = std::min(left_[pool], room.sound_names);
    attempt(fitting);
    if (fitting < room.sound_names) attempt(room.sound_names);
    if (room.sound_names == room.names.size()) return;
    // Offered all names, a multi-host job may take more new hosts than the pool has room for.
    if (left_[pool] < room.names.size()) attempt(left_[pool]);
    attempt(room.names.size());
  }

  // Assumes the first names of the pool that have not been chosen.
  void offer(size_t pool, size_t count) {
    for (const std::string& name : rooms_[pool].names) {
      if (count == 0) return;
      if (assumed_.has(name)) continue;
      assume(pool, name);
      offered_.emplace(name, pool);
      --count;
    }
  }

  void assume(size_t pool, const std::string& name) {
    assumed_.add(rooms_[pool].pool, name);
    if (weighs_prices_) view_.set_price_rank(name, static_cast<uint32_t>(pool) + 1);
  }

  // If the pools have no room for all offered hosts that the placements since the mark use, places
  // the jobs again on the first ones.
  void keep_within_room(const Trial::Mark& mark) {
    std::vector<size_t> left = left_;
    std::vector<std::string> used;
    std::set<std::string> seen;
    for (size_t i = mark.starts; i < trial_.placed().size(); ++i) {
      for (const Alloc& alloc : trial_.placed()[i].allocs) {
        const auto offered = offered_.find(alloc.host);
        if (offered == offered_.end() || !seen.insert(alloc.host).second) continue;
        if (left[offered->second] == 0) continue;
        --left[offered->second];
        used.push_back(alloc.host);
      }
    }
    if (used.size() == seen.size()) return;
    trial_.undo_to(mark);
    for (const auto& [name, pool] : offered_) assumed_.remove(name);
    for (const std::string& name : used) assume(offered_.at(name), name);
    trial_.run();
  }

  // Runs passes with the offered hosts, chooses those that got a job, and withdraws the others.
  void place() {
    const Trial::Mark mark = trial_.mark();
    trial_.run();
    keep_within_room(mark);
    const std::vector<Dispatch>& placed = trial_.placed();
    for (size_t i = mark.starts; i < placed.size(); ++i)
      for (const Alloc& alloc : placed[i].allocs)
        choose(alloc, placed[i].job, view_.find(placed[i].job)->key,
               /*is_wide=*/placed[i].allocs.size() > 1);
    for (const auto& [name, pool] : offered_) assumed_.remove(name);
    offered_.clear();
  }

  void choose(const Alloc& share, JobId job, const ClassKey& key, bool is_wide) {
    const auto offered = offered_.find(share.host);
    if (offered == offered_.end()) return;
    --left_[offered->second];
    demand_.new_hosts.push_back({rooms_[offered->second].pool.name, share.host, is_wide ? job : 0,
                                 job, share, view_.name(key.queue), key});
    unused_.note_start(key);
    view_.set_price_rank(share.host, 0);
    offered_.erase(offered);
  }

  void claim(JobId job, const std::string& host,
             std::map<JobId, std::vector<std::string>>* awaited) {
    demand_.claimed.insert(host);
    if (assumed_.has(host)) (*awaited)[job].push_back(host);
  }

  bool is_held_back(const ClassKey& key) const {
    const Need* const licenses = key.licenses();
    return limit_of(view_, key) ||
           (licenses != nullptr && !view_.hosts().licenses().fits_now(*licenses));
  }

  // The hosts that the job would get if no other job ran, with as few new ones as possible.
  std::vector<Share> cheapest_if_idle(const ClassKey& key) const {
    if (trial_.is_cancelled() || is_held_back(key)) return {};
    IdleCluster idle;
    idle.gives_fewest_hosts = false;
    idle.cost_of = [this](const HostSlot& host) -> int64_t {
      const auto offered = offered_.find(host.name);
      if (offered != offered_.end()) return 2 + static_cast<int64_t>(offered->second);
      return host.idle() ? 0 : 1;
    };
    const auto select = [&](const Where& where) {
      return fit_on(idle, view_, key, where, nullptr).hosts;
    };
    const Where allowed = allowed_hosts(view_, key, nullptr);
    return select(cheapest_hosts(key, allowed, select(allowed), select)).hosts;
  }

  // Multi-host jobs that must wait for busy hosts as well as for new ones.
  void serve_wide_jobs(const std::set<JobId>& started_for,
                       std::map<JobId, std::vector<std::string>>* awaited) {
    for (size_t pool = 0; pool < rooms_.size(); ++pool) offer(pool, left_[pool]);
    for (const JobId id : started_for) {
      const JobRecord* const job = view_.find(id);
      if (job == nullptr || job->place != Place::kReady) continue;
      const std::vector<Share> hosts = cheapest_if_idle(job->key);
      if (!hosts.empty())
        demand_.hopeful.insert(id);
      else if (surprised_.count(id) != 0 && !is_held_back(job->key))
        demand_.thwarted.insert(id);
    }
    serve_first_overdue_job(awaited);
  }

  void serve_first_overdue_job(std::map<JobId, std::vector<std::string>>* awaited) {
    // The other hosts cost money while they wait. A job without a limit is judged by its age.
    const auto may_be_free_soon = [this](const Share& share) {
      return std::all_of(share.host->holds.begin(), share.host->holds.end(), [&](const auto& hold) {
        const JobRecord* const job = view_.find(hold.first);
        if (hold.second.ends_ms != 0) return hold.second.ends_ms - now_ms_ <= kLongestHostWaitMs;
        return job == nullptr || job->start_ms == 0 ||
               now_ms_ - job->start_ms <= kLongestHostWaitMs;
      });
    };
    ClassWalk walk(view_, now_ms_);
    while (const JobClass* const cls = walk.next()) {
      if (!needs_several_hosts(*cls->key) || !view_.is_overdue(walk.id(), now_ms_)) continue;
      const std::vector<Share> hosts = cheapest_if_idle(*cls->key);
      if (hosts.empty() || !std::all_of(hosts.begin(), hosts.end(), may_be_free_soon)) continue;
      for (const Share& share : hosts) {
        choose(HostPool::likely_alloc_of(cls->key->of(share), *share.host), walk.id(), *cls->key,
               /*is_wide=*/true);
        claim(walk.id(), share.host->name, awaited);
      }
      return;
    }
  }

  View& view_;
  const std::vector<PoolRoom>& rooms_;
  const int64_t now_ms_;
  AssumedHosts assumed_;
  PoolTrial trial_;                        // its jobs leave those hosts first
  std::vector<size_t> left_;               // of each pool's room
  std::map<std::string, size_t> offered_;  // assumed but not chosen, with the pool's position
  std::set<JobId> surprised_;              // jobs with a new host that is unlike the plan
  // Jobs on one host need no prices, because each stage offers them only the cheapest pool.
  bool weighs_prices_ = false;
  UnusedHosts unused_{&view_};
  HostDemand demand_;
};

}  // namespace

HostDemand find_demand(View* view, int64_t now_ms, const PlanOptions& options) {
  if (!view->rules().has_pools() || view->ready().size() == 0) return {};
  const std::vector<PoolRoom> rooms = rooms_of_pools(*view, now_ms);
  std::map<JobId, std::vector<std::string>> awaited;
  HostDemand demand = DemandFinder(view, rooms, now_ms, options).run(&awaited);
  std::map<JobId, std::set<std::string>> by_record;
  for (const auto& [task, hosts] : awaited)
    by_record[view->find(task)->id].insert(hosts.begin(), hosts.end());
  for (const auto& [id, hosts] : by_record) demand.starting[id] = hosts.size();
  return demand;
}

}  // namespace xce::sched
