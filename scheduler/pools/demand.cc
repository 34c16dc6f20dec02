#include "scheduler/pools/demand.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "model/configuration/pool_rules.h"
#include "model/configuration/pool_spending.h"
#include "scheduler/policy/placement/cheapest.h"
#include "scheduler/policy/round/idle_cluster.h"
#include "scheduler/policy/round/schedule.h"
#include "scheduler/pools/starting_order.h"
#include "scheduler/pools/trial.h"
#include "scheduler/pools/unused_hosts.h"

namespace xce::sched {
namespace {

constexpr int64_t kLongestHostWaitMs = 3'600'000;

bool is_name_taken(const View& view, const std::string& name) {
  const auto slot = view.hosts().hosts().find(name);
  return view.pool_hosts().find(name) != nullptr ||
         (slot != view.hosts().hosts().end() && (slot->second.joined || !slot->second.idle()));
}

bool needs_several_hosts(const ClassKey& key) { return key.nodes > 1 || key.shape() != nullptr; }

class DemandFinder {
 public:
  DemandFinder(View* view, const std::vector<PoolRoom>& rooms, int64_t now_ms,
               const PlanOptions& options)
      : view_(*view), rooms_(rooms), now_ms_(now_ms), trial_(view, now_ms, options) {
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
      if (dispatch.allocs.size() == 1 || awaited->count(dispatch.job) == 0) continue;
      Booking& booking = demand_.bookings[dispatch.job];
      const JobRecord& job = *view_.find(dispatch.job);
      booking.queue = job.key.queue;
      for (size_t i = 0; job.key.racks.exclusive && i < job.footprint().size(); ++i)
        booking.vacated.push_back(job.footprint()[i].host);
      for (const Alloc& alloc : dispatch.allocs)
        booking.hosts.emplace_back(alloc.host, job.key.tasks_of(alloc));
    }
    demand_.complete = !trial_.is_full();
    for (const NewHost& host : demand_.new_hosts)
      if (surprised_.count(host.owner) != 0) demand_.thwarted.insert(host.owner);
    if (has_wide_jobs()) serve_wide_jobs(started_for, awaited);
    find_excess_hosts();
    return std::move(demand_);
  }

 private:
  // A new host's fault may pass, or be that of an image with which all further hosts would start.
  bool is_getting_ready(const Host& host) const {
    const Instance& instance = host.instance_of_pool;
    if (host.drained) return false;
    if (!instance.running() || host.state != HostState::kDrained || host.attrs.fault.empty())
      return instance.starting();
    return std::any_of(rooms_.begin(), rooms_.end(), [&](const PoolRoom& room) {
      return room.pool.name == instance.pool &&
             std::abs(now_ms_ - instance.requested_ms) < int64_t{room.pool.join_timeout_s} * 1000;
    });
  }

  // They are added in stages, as when they were chosen. Otherwise a job could move to a later job's
  // host, and that job would get another one.
  void use_starting_hosts() {
    const std::vector<StartingHost> hosts = starting_hosts();
    if (hosts.empty()) trial_.run();
    for (const std::vector<const Host*>& stage : stages_of(hosts)) {
      for (const Host* const host : stage) trial_.imagine(*host);
      trial_.run();
    }
  }

  // A worker may report its rack only when it joins. Until then, a host that is starting for a job
  // is taken to be beside those that have joined for that job.
  std::vector<StartingHost> starting_hosts() const {
    std::vector<StartingHost> hosts;
    std::map<JobId, std::string> locations;
    for (const auto& [name, entry] : view_.pool_hosts().all()) {
      const Instance& instance = entry.host.instance_of_pool;
      if (instance.for_job != 0 && instance.running())
        locations.try_emplace(instance.for_job, entry.host.location);
    }
    for (const auto& [name, entry] : view_.pool_hosts().all()) {
      if (!is_getting_ready(entry.host)) continue;
      Host host = entry.host;
      const auto location = locations.find(host.instance_of_pool->for_job);
      if (host.location.empty() && location != locations.end()) host.location = location->second;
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
           (where.binds_racks(job->key) && host.location != trial_.location_of(host.attrs.name));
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

  // Imagines the first names of the pool that have not been chosen.
  void offer(size_t pool, size_t count) {
    for (const std::string& name : rooms_[pool].names) {
      if (count == 0) return;
      if (trial_.is_imagined(name)) continue;
      imagine(pool, name);
      offered_.emplace(name, pool);
      --count;
    }
  }

  void imagine(size_t pool, const std::string& name) {
    trial_.imagine(rooms_[pool].pool, name);
    if (weighs_prices_) view_.set_price_rank(name, static_cast<uint32_t>(pool) + 1);
  }

  // If the pools have no room for all offered hosts that the placements from `first` on use, places
  // the jobs again on the first ones.
  void keep_within_room(size_t first) {
    std::vector<size_t> left = left_;
    std::vector<std::string> used;
    std::set<std::string> seen;
    for (size_t i = first; i < trial_.placed().size(); ++i) {
      for (const Alloc& alloc : trial_.placed()[i].allocs) {
        const auto offered = offered_.find(alloc.host);
        if (offered == offered_.end() || !seen.insert(alloc.host).second) continue;
        if (left[offered->second] == 0) continue;
        --left[offered->second];
        used.push_back(alloc.host);
      }
    }
    if (used.size() == seen.size()) return;
    trial_.undo_to(first);
    for (const auto& [name, pool] : offered_) trial_.forget(name);
    for (const std::string& name : used) imagine(offered_.at(name), name);
    trial_.run();
  }

  // Runs rounds with the offered hosts, chooses those that got a job, and withdraws the others.
  void place() {
    const size_t first = trial_.placed().size();
    trial_.run();
    keep_within_room(first);
    const std::vector<Dispatch>& placed = trial_.placed();
    for (size_t i = first; i < placed.size(); ++i)
      for (const Alloc& alloc : placed[i].allocs)
        choose(alloc, placed[i].job, view_.find(placed[i].job)->key,
               /*is_wide=*/placed[i].allocs.size() > 1);
    for (const auto& [name, pool] : offered_) trial_.forget(name);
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
    if (trial_.is_imagined(host)) (*awaited)[job].push_back(host);
  }

  bool is_held_back(const ClassKey& key) const {
    const Need* const licenses = key.licenses();
    return limit_of(view_, key) ||
           (licenses != nullptr && !view_.hosts().licenses().fits_now(*licenses));
  }

  // The hosts that the job would get if no other job ran, with as few new ones as possible.
  std::vector<Share> hosts_if_idle(const ClassKey& key,
                                   const std::set<std::string>* among = nullptr,
                                   bool has_reservations = true) const {
    if (trial_.is_cancelled() || is_held_back(key)) return {};
    IdleCluster idle;
    idle.gives_fewest_hosts = false;
    idle.has_reservations = has_reservations;
    idle.cost_of = [this](const HostSlot& host) -> int64_t {
      const auto offered = offered_.find(host.name);
      if (offered != offered_.end()) return 2 + static_cast<int64_t>(offered->second);
      return host.idle() ? 0 : 1;
    };
    const auto select = [&](const Where& where) {
      return fit_on(idle, view_, key, where, nullptr).hosts;
    };
    Where allowed = allowed_hosts(view_, key, nullptr);
    if (among != nullptr) {
      allowed =
          allowed.only([among](const HostSlot& host) { return among->count(host.name) != 0; });
    }
    return select(cheapest_hosts(key, allowed, select(allowed), select)).hosts;
  }

  // These hosts, and the existing ones in their racks.
  std::vector<std::string> names_in_racks_of(const std::vector<Share>& hosts) const {
    std::set<uint32_t> racks;
    std::set<const HostSlot*> own;
    for (const Share& share : hosts) {
      racks.insert(share.host->rack);
      own.insert(share.host);
    }
    std::vector<std::string> names;
    for (const auto& [name, host] : view_.hosts().hosts()) {
      const bool exists = host.usable() && !trial_.is_imagined(name);
      if (own.count(&host) != 0 || (exists && racks.count(host.rack) != 0)) names.push_back(name);
    }
    return names;
  }

  // A promise does not cover a job for which the cluster is too small, so its hosts would be refilled.
  void book(JobId id, const ClassKey& key, const std::vector<Share>& hosts,
            bool awaits_reservation = false) {
    const auto is_new = [this](const Share& share) { return trial_.is_imagined(share.host->name); };
    if (std::none_of(hosts.begin(), hosts.end(), is_new)) return;
    Booking booking = booking_of(key, {hosts});
    if (key.racks.exclusive) booking.vacated = names_in_racks_of(hosts);
    booking.waits_for_ends = true;
    booking.awaits_reservation = awaits_reservation;
    const auto earlier = view_.pool_bookings().find(id);
    if (earlier != view_.pool_bookings().end() && is_as_good(earlier->second, booking) &&
        still_suits(id, earlier->second)) {
      booking = earlier->second;
    }
    demand_.bookings.emplace(id, std::move(booking));
  }

  std::set<std::string> new_or_idle_hosts(const Booking& booking) const {
    std::set<std::string> names;
    for (const auto& [name, tasks] : booking.hosts) {
      const auto slot = view_.hosts().hosts().find(name);
      const bool is_idle = slot != view_.hosts().hosts().end() && slot->second.idle();
      if (is_idle || trial_.is_imagined(name)) names.insert(name);
    }
    return names;
  }

  // Whether two bookings differ only in busy hosts. The first must then stay, see keep_bookings().
  bool is_as_good(const Booking& earlier, const Booking& booking) const {
    return earlier.waits_for_ends && earlier.queue == booking.queue &&
           new_or_idle_hosts(earlier) == new_or_idle_hosts(booking);
  }

  bool awaits_boot(const Booking& booking) const {
    return std::any_of(booking.hosts.begin(), booking.hosts.end(), [this](const auto& host) {
      return trial_.is_imagined(host.first) && offered_.count(host.first) == 0;
    });
  }

  // A booking changes which other jobs the trial places, and so which hosts look busy and which job
  // is the first overdue one. If that ended the booking, two plans would alternate.
  void keep_bookings(bool of_starting_hosts) {
    const auto is_new = [this](const auto& host) { return trial_.is_imagined(host.first); };
    for (const auto& [id, booking] : view_.pool_bookings()) {
      if (!booking.waits_for_ends || demand_.bookings.count(id) != 0 ||
          !(of_starting_hosts ? awaits_boot(booking)
                              : std::any_of(booking.hosts.begin(), booking.hosts.end(), is_new)))
        continue;
      if (still_suits(id, booking)) demand_.bookings.emplace(id, booking);
    }
  }

  // The job may have been changed, moved or held since it was booked.
  bool still_suits(JobId id, const Booking& booking) const {
    const JobRecord* const job = view_.find(id);
    if (job == nullptr || job->place != Place::kReady) return false;
    std::set<std::string> names;
    uint64_t all_tasks = 0;
    for (const auto& [name, tasks] : booking.hosts) {
      names.insert(name);
      all_tasks += tasks;
    }
    bool suits = false;
    job->each_key([&](const ClassKey& key) {
      if (key.queue != booking.queue) return;
      const size_t needed = hosts_if_idle(key, &names, !booking.awaits_reservation).size();
      // Tasks that were dealt out beside running jobs need fewer idle hosts.
      const bool has_its_tasks =
          !booking.waits_for_ends && key.shape() != nullptr && key.shape()->tasks == all_tasks;
      suits = needed == names.size() || (needed != 0 && has_its_tasks);
    });
    return suits;
  }

  // Multi-host jobs that must wait for busy hosts as well as for new ones.
  void serve_wide_jobs(const std::set<JobId>& started_for,
                       std::map<JobId, std::vector<std::string>>* awaited) {
    for (size_t pool = 0; pool < rooms_.size(); ++pool) offer(pool, left_[pool]);
    for (const JobId id : started_for) {
      const JobRecord* const job = view_.find(id);
      if (job == nullptr || job->place != Place::kReady) continue;
      const std::vector<Share> hosts = hosts_if_idle(job->key);
      if (!hosts.empty())
        demand_.hopeful.insert(id);
      else if (surprised_.count(id) != 0 && !is_held_back(job->key))
        demand_.thwarted.insert(id);
      book(id, job->key, hosts);
      // Before the next plan, a limit may make way, or a job that has passed it may start elsewhere.
      const auto earlier = view_.pool_bookings().find(id);
      if (earlier != view_.pool_bookings().end() && earlier->second.queue == job->key.queue &&
          (limit_of(view_, job->key) ||
           (awaits_boot(earlier->second) && still_suits(id, earlier->second))))
        demand_.bookings.insert(*earlier);
    }
    serve_first_overdue_job(awaited);
    keep_bookings(/*of_starting_hosts=*/true);
    book_for_keepers();
    keep_bookings(/*of_starting_hosts=*/false);
  }

  // The promise itself depends on the last plan's bookings. So that two plans cannot alternate, it
  // replaces the job's booking only if it has more new hosts, or a further idle one.
  void book_promise(JobId id, const ClassKey& key, const std::set<std::string>& promised) {
    std::vector<Share> hosts = hosts_if_idle(key, &promised);
    const bool awaits_reservation = hosts.empty();
    if (awaits_reservation) hosts = hosts_if_idle(key, &promised, /*has_reservations=*/false);
    const auto new_and_idle = [this](const Booking& booking) {
      std::pair<size_t, std::set<std::string>> found;
      for (const std::string& name : new_or_idle_hosts(booking)) {
        if (trial_.is_imagined(name)) {
          ++found.first;
        } else {
          found.second.insert(name);
        }
      }
      return found;
    };
    const auto earlier = view_.pool_bookings().find(id);
    if (earlier != view_.pool_bookings().end() && earlier->second.waits_for_ends &&
        earlier->second.queue == key.queue) {
      const auto [had_new, had_idle] = new_and_idle(earlier->second);
      const auto [has_new, has_idle] = new_and_idle(booking_of(key, {hosts}));
      if (had_new != 0 && had_new >= has_new &&
          std::includes(had_idle.begin(), had_idle.end(), has_idle.begin(), has_idle.end()) &&
          still_suits(id, earlier->second)) {
        demand_.bookings.insert(*earlier);
        return;
      }
    }
    book(id, key, hosts, awaits_reservation);
  }

  // A promise in the trial has kept new hosts from other jobs. It must then hold in real rounds too.
  void book_for_keepers() {
    for (const auto& keeper : trial_.keepers()) {
      const JobId id = keeper.first;
      const JobRecord* const job = view_.find(id);
      if (job == nullptr || job->place != Place::kReady || !needs_several_hosts(job->key)) continue;
      job->each_key([&](const ClassKey& key) {
        if (demand_.bookings.count(id) == 0) book_promise(id, key, keeper.second);
        if (demand_.bookings.count(id) == 0) book(id, key, hosts_if_idle(key));
      });
    }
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
      const std::vector<Share> hosts = hosts_if_idle(*cls->key);
      book(walk.id(), *cls->key, hosts);
      if (hosts.empty() || !std::all_of(hosts.begin(), hosts.end(), may_be_free_soon)) continue;
      const size_t chosen_before = demand_.new_hosts.size();
      for (const Share& share : hosts) {
        choose(HostPool::likely_alloc_of(cls->key->of(share), *share.host), walk.id(), *cls->key,
               /*is_wide=*/true);
        claim(walk.id(), share.host->name, awaited);
      }
      // Some hosts may be busy only in the trial. The next plan finds out, with the new hosts.
      if (demand_.new_hosts.size() != chosen_before)
        demand_.bookings.at(walk.id()).waits_for_ends = false;
      return;
    }
  }

  View& view_;
  const std::vector<PoolRoom>& rooms_;
  const int64_t now_ms_;
  Trial trial_;
  std::vector<size_t> left_;               // of each pool's room
  std::map<std::string, size_t> offered_;  // imagined but not chosen, with the pool's position
  std::set<JobId> surprised_;              // jobs with a new host that is unlike the plan
  // Jobs on one host need no prices, because each stage offers them only the cheapest pool.
  bool weighs_prices_ = false;
  UnusedHosts unused_{&view_};
  HostDemand demand_;
};

}  // namespace

std::vector<PoolRoom> rooms_of_pools(const View& view, int64_t now_ms) {
  std::map<std::string, size_t> counts;
  for (const auto& [name, entry] : view.pool_hosts().all())
    ++counts[entry.host.instance_of_pool->pool];
  std::vector<PoolRoom> rooms;
  for (const Pool* const pool : view.rules().pools()) {
    PoolRoom& room = rooms.emplace_back();
    room.pool = with_defaults(*pool);
    const size_t count = counts[pool->name];
    const size_t most = std::min(pool->max_hosts, allowance_to_start(*pool, now_ms).hosts);
    if (count >= most || is_backing_off(pool->status, now_ms)) continue;
    const std::vector<std::string>& failed = pool->status.failed_hosts;
    std::set<std::string> is_failed(failed.begin(), failed.end());
    std::set<std::string> last;
    for (const std::string& name : view.rules().hosts_of_pool(pool->name)) {
      if (is_name_taken(view, name)) continue;
      if (is_failed.count(name) != 0)
        last.insert(name);
      else
        room.names.push_back(name);
    }
    room.sound_names = room.names.size();
    for (const std::string& name : failed)
      if (last.count(name) != 0) room.names.push_back(name);
    room.hosts = std::min(most - count, room.names.size());
  }
  std::stable_sort(rooms.begin(), rooms.end(), [](const PoolRoom& a, const PoolRoom& b) {
    return a.pool.price_micros < b.pool.price_micros;
  });
  return rooms;
}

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
