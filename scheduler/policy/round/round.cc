#include "scheduler/policy/round/round.h"

#include <algorithm>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>

#include "model/codes/order.h"
#include "scheduler/policy/placement/cheapest.h"
#include "scheduler/policy/round/expedite.h"
#include "scheduler/policy/round/idle_cluster.h"
#include "scheduler/policy/round/limit_room.h"
#include "scheduler/policy/round/preempt.h"
#include "scheduler/policy/round/schedule.h"
#include "scheduler/policy/round/sieve.h"
#include "scheduler/policy/round/sweep_part.h"

namespace xce::sched {
namespace {

// What other work costs, in looks at a host.
constexpr size_t kLooksOfTry = 8, kLooksOfEntry = 4, kLooksOfOffer = 16, kLooksOfStanding = 2;
// The shortest go first only among the first classes: this many times RoundLimits::max_candidates.
constexpr size_t kClassesPerCandidate = 10;

bool has_free_cpus(const View& view) {
  return view.hosts().most_free_cpus() >= std::max<uint32_t>(view.ready().least_cpus(), 1);
}

bool is_due_earlier(const Candidate& a, const Candidate& b) {
  return std::tie(a.room_due_ms, a.id) < std::tie(b.room_due_ms, b.id);
}

// One round's work.
class Round {
 public:
  // With `each`, nothing starts or stops.
  Round(View* view, int64_t now_ms, const RoundLimits& limits, const EachRefusal* each,
        SeesClaims before_start = {})
      : view_(*view),
        now_ms_(now_ms),
        limits_(limits),
        each_(each),
        before_start_(std::move(before_start)),
        sweep_(*view, limits, each == nullptr ? &view->sweep() : nullptr),
        walk_(*view, now_ms, sweep_.past().charges),
        guarantees_(walk_.ranking().guarantees()),
        rights_(*view, guarantees_),
        schedule_(*view, now_ms, limits, &sweep_,
                  [this](const Candidate& job, const Where& where, int64_t before_ms,
                         size_t* looks) {
                    return find_later_victims(job, where, before_ms, looks);
                  }),
        room_maker_(*view, rights_, guarantees_, &schedule_, now_ms),
        limit_room_(view, &rights_, &guarantees_, &schedule_),
        sieve_(view, limits, rights_, guarantees_, &schedule_) {}

  RoundResult run() {
    if (each_ == nullptr) result_.evictions = std::exchange(view_.sweep().held_evictions, {});
    if (!keeps_bookings() && !sweep_.past().is_open) view_.past_refusals().begin_sweep();
    if (sweep_.is_undisturbed()) walk_.repeat_turns(sweep_.past());
    read_bookings();
    for (const JobRecord* const job : jobs_keeping_hosts(view_, now_ms_)) {
      if (pauses_for_decisions()) break;
      wait_first(*job);
    }
    has_freed_guarantee_ = false;  // no job has had its turn yet
    while (goes_on() && !pauses_for_decisions()) {
      if (walk_.deferred() >= limits_.max_candidates || is_past_candidates()) walk_.resume();
      if (sweep_.skips()) walk_.skip_passed(sweep_.past());
      const JobClass* const cls = walk_.next();
      if (cls == nullptr) break;
      if (serve_bookings(walk_.candidate())) {
        walk_.again();
      } else if (!sweep_.is_paused() && sweep_.begin_turn(walk_.candidate(), walk_.is_deferred())) {
        give_turn(*cls);
      }
      begin_again_for_new_claims();
    }
    return finish();
  }

  int64_t promised_start_ms(JobId id) { return schedule_.promised_start_ms(id); }

 private:
  enum class Outcome : uint8_t { kStarted, kDeferred, kWaits };

  void give_turn(const JobClass& cls) {
    const Candidate job = walk_.candidate();
    const bool is_follower = walk_.is_follower();
    ++result_.tries;
    const size_t before = schedule_.looks();
    const Outcome outcome = consider(cls);
    const size_t looks = schedule_.looks() - before;
    if (outcome == Outcome::kStarted) {
      looks_of_starts_ += looks;
      begin_again_after_start(job);
    } else if (outcome == Outcome::kDeferred) {
      sweep_.end_turn(job, Sweep::Outcome::kDeferred, looks);
    } else {
      Sweep::Outcome result = Sweep::Outcome::kPassed;
      if (claimed_.count(job.id) != 0) {
        result = Sweep::Outcome::kKeeps;
        schedule_.note_turn_of_claimant(job.id);
      }
      if (is_follower) result = Sweep::Outcome::kFollows;  // it may become the first of its class
      sweep_.end_turn(job, result, looks);
      if (may_sift() && sieve_.note_futile_turn(*job.key) && schedule_.settle_promises()) {
        sieve_.measure();
        walk_.sift(&sieve_);
      }
    }
  }

  // A victim has left room in a guarantee, so jobs that were passed or sifted out may be first now.
  void begin_again_for_new_claims() {
    if (!std::exchange(has_freed_guarantee_, false) || sweep_.is_paused()) return;
    result_.more = is_stopped_ = true;
    const auto may_be_spared = [this](const Eviction& each) { return can_spare(each); };
    const std::vector<Eviction>& all = result_.evictions;
    if (std::any_of(all.begin(), all.end(), may_be_spared) || !sweep_.restart()) sweep_.pause();
  }

  // A start can change what an earlier job may keep.
  void begin_again_after_start(const Candidate& started) {
    const auto is_affected = [&](const auto& passed) {
      return passed.first == started.id || loses_claim(passed.second, started);
    };
    if (!sweep_.is_paused() &&
        (std::any_of(passed_keepers_.begin(), passed_keepers_.end(), is_affected) ||
         schedule_.kept_quotas().has(started.id) || has_voided_promise(started) ||
         (started.room_due_ms != 0 && outlasts_promise(started))) &&
        sweep_.restart()) {
      result_.more = is_stopped_ = true;
    }
  }

  // A job gets its booked room whatever has been promised there.
  bool outlasts_promise(const Candidate& started) const {
    const int64_t ends_ms = view_.latest_end_ms(*started.key, now_ms_);
    const auto is_outlasted = [ends_ms](const RoomClaim& claim) {
      return !claim.is_firm && (ends_ms == 0 || claim.from_ms < ends_ms);
    };
    const std::vector<Alloc>& allocs = result_.dispatches.back().allocs;
    return std::any_of(allocs.begin(), allocs.end(), [&](const Alloc& alloc) {
      const auto& claims = schedule_.claims().on(view_.hosts().hosts().at(alloc.host));
      return std::any_of(claims.begin(), claims.end(), is_outlasted);
    });
  }

  // Whether the start has used up the guarantee that put the job in its place.
  bool loses_claim(const Candidate& job, const Candidate& started) {
    if (job.claim.account == 0 || !guarantees_.is_within(started.key->account, job.claim.account) ||
        guarantees_.is_booked_now(job.id)) {
      return false;
    }
    Claim claim;
    walk_.ranking().standing(*job.key, job.id, job.eligible_ms, &claim);
    return claim.depth < job.claim.depth;
  }

  // Whether the start has cost a job its promise. Another job may then be the first on its hosts.
  bool has_voided_promise(const Candidate& started) {
    const bool uses_limit = is_under_limits(view_, *started.key);
    const auto is_void = [&](const Candidate& job) {
      return job.id == started.id || (uses_limit && exceeds_limits(job, *started.key)) ||
             loses_claim(job, started);
    };
    const std::vector<Candidate>& jobs = schedule_.promised_jobs();
    return std::any_of(jobs.begin(), jobs.end(), is_void);
  }

  // Whether they refuse a job with a promise on any hosts, or after that start on the promised ones.
  bool exceeds_limits(const Candidate& job, const ClassKey& started) {
    if (schedule_.check_limits(job)) return true;
    bool shares_a_limit = false;
    view_.each_holder(started, [&](const Holder& holder, const Quota& quota) {
      if (!is_limited(view_, holder, quota)) return;
      view_.each_holder(*job.key, [&](const Holder& own, const Quota& /*quota*/) {
        shares_a_limit = shares_a_limit || !(own < holder || holder < own);
      });
    });
    if (!shares_a_limit || !may_exceed_limits_on_hosts(view_, *job.key)) return false;
    const std::vector<KeptPromise>& promises = sweep_.keep(job).promises;
    return std::any_of(promises.begin(), promises.end(), [&](const KeptPromise& promise) {
      std::vector<Share> hosts = promise.hosts;
      looks_of_starts_ += hosts.size();
      return static_cast<bool>(limit_on(view_, *job.key, &hosts));
    });
  }

  bool is_past_candidates() const {
    return sweep_.position() >= kClassesPerCandidate * limits_.max_candidates;
  }

  // Any turn can also serve a booking, count towards the candidates, or close the schedule.
  bool may_sift() const {
    return each_ == nullptr && !sweep_.is_paused() && unserved_.empty() &&
           limits_.backfill != Backfill::kNone &&
           (limits_.backfill != Backfill::kShortest || is_past_candidates());
  }

  RoundResult finish() {
    // The next round must know which jobs have a promise.
    if (sweep_.is_paused() && each_ == nullptr) schedule_.settle_promises();
    note_keeper(schedule_.closed_by());
    for (auto& [id, hosts] : result_.keepers) hosts = schedule_.claims().promised_hosts_of(id);
    result_.held_back = result_.held_back || sweep_.past().has_held_back;
    const bool has_decisions = !result_.dispatches.empty() || !result_.evictions.empty();
    std::vector<JobId> started;
    started.reserve(result_.dispatches.size());
    for (const Dispatch& dispatch : result_.dispatches) started.push_back(dispatch.job);
    result_.is_unfinished = sweep_.finish({has_decisions, result_.backfilled != 0,
                                           result_.held_back, walk_.ranking().charges(),
                                           std::move(started), walk_.ranking().backlog_ms(),
                                           rights_.lowest_queue()});
    if (each_ == nullptr && sweep_.is_paused() && !limits_.starts_preemptors) hold_evictions();
    result_.work = schedule_.work() + kLooksOfTry * result_.tries + kLooksOfEntry * walk_.work() +
                   kLooksOfOffer * (room_maker_.offers() + offers_of_promises_);
    return std::move(result_);
  }

  // Whether its job may still find free room in another queue.
  bool can_spare(const Eviction& eviction) const {
    const JobRecord* const job = view_.find(eviction.for_job);
    return job != nullptr && job->queue_keys && job->place == Place::kReady;
  }

  // A bound must not cost a victim that the rest of the sweep would spare (spare_victims_of()).
  void hold_evictions() {
    std::vector<Eviction> due;
    for (Eviction& eviction : result_.evictions) {
      (can_spare(eviction) ? view_.sweep().held_evictions : due).push_back(std::move(eviction));
    }
    result_.evictions = std::move(due);
  }

  // They should reach the controllers without waiting for the rest of the sweep.
  bool has_enough_decisions() const {
    constexpr size_t kShareOfStarts = 8;
    const bool has_worked_long =
        looks_of_starts_ > limits_.max_looks / kShareOfStarts ||
        ((!result_.dispatches.empty() || preemptors_ != 0) &&
         walk_.reordering_work() > limits_.max_looks / kLooksOfStanding);
    return each_ == nullptr &&
           (result_.dispatches.size() >= limits_.max_dispatches ||
            preemptors_ >= limits_.max_evictors || (has_worked_long && !limits_.starts_preemptors));
  }

  bool pauses_for_decisions() {
    if (!has_enough_decisions()) return false;
    result_.more = true;
    sweep_.pause();
    return true;
  }

  bool may_preempt() const {
    return limits_.preempt && rights_.any() && !no_more_rights_ && !judges_no_more_preemptors();
  }

  bool judges_no_more_preemptors() const {
    return each_ != nullptr && preemptors_ >= limits_.max_evictors;
  }

  bool goes_on() const {
    if (is_stopped_ || sweep_.is_paused()) return false;
    if (each_ != nullptr || !unserved_.empty()) return true;
    return !schedule_.is_closed() && (has_free_cpus(view_) || may_preempt());
  }

  // The view's classes and records change during a round, so such a job gets a key of its own.
  Candidate out_of_turn(JobId id, const ClassKey& key) {
    Candidate job{id, &keys_.emplace_back(key)};
    job.eligible_ms = view_.find(id)->eligible_ms;
    walk_.ranking().standing(key, id, job.eligible_ms, &job.claim);
    return job;
  }

  // Turns the claim that has put the job in its place into the one with which it may preempt.
  void limit_claim(Candidate* job) {
    if (job->claim.account != 0 && guarantees_.has_later_bookings())
      job->claim = walk_.ranking().claim_to_preempt(*job->key, job->id, job->eligible_ms);
  }

  // ---- jobs that do not wait for their turn

  // An expedited job that found too few hosts: no other job may delay it.
  void wait_first(const JobRecord& record) {
    const Candidate job = out_of_turn(record.id, record.key);
    const Where where = schedule_.where_of(job);
    if (make_room(job, &where).rule != Refusal::kRoomIsMade) schedule_.promise(job, where);
    if (claimed_.count(job.id) != 0) schedule_.note_turn_of_claimant(job.id);
  }

  void read_bookings() {
    for (auto it = view_.bookings().begin(); it != view_.bookings().end();) {
      const auto& [id, booking] = *it++;
      const JobRecord* const record = view_.find(id);
      const size_t before = unserved_.size();
      if (record != nullptr && record->place == Place::kReady && !view_.keeps_hosts(id)) {
        record->each_key([&, id = id, own = &booking](const ClassKey& key) {
          if (key.queue == own->queue)
            unserved_.emplace_back(out_of_turn(id, key)).room_due_ms = own->due_ms;
        });
      }
      if (unserved_.size() == before) drop_booking(id);
    }
    std::stable_sort(unserved_.begin(), unserved_.end(), is_due_earlier);
  }

  bool keeps_bookings() const { return each_ != nullptr || limits_.starts_preemptors; }
  void drop_booking(JobId id) {
    if (!keeps_bookings()) view_.bookings().erase(id);
  }

  // The room that was made for a job goes to that job before any that could not preempt it. True:
  // the view has changed.
  bool serve_bookings(Candidate next) {
    if (unserved_.empty()) return false;
    limit_claim(&next);
    const size_t starts = result_.dispatches.size();
    const auto waits = [&](const Candidate& job) {
      if (const std::optional<bool> is_due = sweep_.was_served_before(job, next)) {
        return !*is_due && !walk_.is_deferred();
      }
      const bool is_protected =
          job.claim.account != 0 && !guarantees_.is_within(next.key->account, job.claim.account);
      return !is_protected && rights_.right_of(next, *job.key) != PreemptionRights::kNone;
    };
    const auto served = std::stable_partition(unserved_.begin(), unserved_.end(), waits);
    if (served == unserved_.end()) return false;
    std::deque<Candidate> jobs(served, unserved_.end());
    unserved_.erase(served, unserved_.end());
    while (!jobs.empty()) {
      Candidate job = jobs.front();
      jobs.pop_front();
      job.turn = next.turn;
      serve_booking(job, &jobs);
      if (claimed_.count(job.id) != 0) sweep_.note_served(job, next);
      if (result_.dispatches.size() == starts) continue;
      // The start can change which job is next, and which bookings are protected from it.
      const auto returned = unserved_.insert(unserved_.end(), jobs.begin(), jobs.end());
      std::inplace_merge(unserved_.begin(), returned, unserved_.end(), is_due_earlier);
      update_claims_of_bookings(job.key->account);
      begin_again_after_start(job);
      return true;
    }
    return view_.rules().has_guarantees();
  }

  // A start in this account may have used up the guarantee that protects a booking.
  void update_claims_of_bookings(NameId account) {
    for (Candidate& booked : unserved_) {
      if (booked.claim.account == 0 || !guarantees_.is_within(account, booked.claim.account)) continue;
      booked.claim = {};
      walk_.ranking().standing(*booked.key, booked.id, booked.eligible_ms, &booked.claim);
    }
  }

  // A task that gets another task's booking instead returns to `due`, at the place of that booking.
  void serve_booking(Candidate job, std::deque<Candidate>* due) {
    const auto booking = view_.bookings().find(job.id);
    if (booking == view_.bookings().end() || view_.find(job.id)->place != Place::kReady) return;
    bool all = true;
    const Selection hosts = hosts_of(view_, *job.key, booking->second, &all);
    std::optional<Proposal> way;
    const bool is_allowed = all && !schedule_.check_limits(job);
    // Once the victims have left, their hosts may look best for an earlier job's promise.
    job.turn = kBeforeAll;
    if (is_allowed) way = room_maker_.confirm(job, schedule_.where_of(job), {hosts, {}, now_ms_});
    const bool is_within_limits = way.has_value();
    if (all && !way) way = limit_room_.confirm(job, hosts);
    if (sweep_.is_paused()) return;
    if (!way) return drop_booking(job.id);
    const bool may_start = is_within_limits && !sweep_.repeats(job);
    if (each_ != nullptr || !(limits_.starts_preemptors || (may_start && is_free(job, way->hosts))))
      return claim(job, *way);
    // The tasks of a record start in their order, so the first one takes this task's room.
    Candidate first = job;
    first.id = view_.find(job.id)->id;
    if (first.id == job.id || keeps_bookings() || view_.bookings().count(first.id) == 0) {
      drop_booking(job.id);
      return start(first, way->hosts);
    }
    std::swap(view_.bookings()[first.id], booking->second);
    job.room_due_ms = booking->second.due_ms;
    result_.more = true;
    const NameId queue = booking->second.queue;
    start(first, way->hosts);
    view_.find(job.id)->each_key([&](const ClassKey& key) {
      if (key.queue == queue) job.key = &keys_.emplace_back(key);
    });
    due->insert(std::upper_bound(due->begin(), due->end(), job, is_due_earlier), job);
  }

  // Whether the job can start there now, without delaying one whose room is due earlier.
  bool is_free(const Candidate& job, const Selection& hosts) const {
    const int64_t ends_ms = view_.latest_end_ms(*job.key, now_ms_);
    const int64_t until_ms = later(now_ms_, view_.duration_ms(*job.key));
    const auto has_room = [&](const Share& share) {
      const Need need = job.key->of(share);
      return share.host->fits_now(need) && !share.host->excludes_now(need, now_ms_, until_ms) &&
             schedule_.claims().blocker_on(*share.host, need, {job, now_ms_, ends_ms, true, {}}) ==
                 0;
    };
    return view_.awaited_host(hosts.hosts) == nullptr &&
           std::all_of(hosts.vacated.begin(), hosts.vacated.end(), std::mem_fn(&HostSlot::idle)) &&
           std::all_of(hosts.hosts.begin(), hosts.hosts.end(), has_room);
  }

  // ---- a job's turn

  Outcome consider(const JobClass& cls) {
    const Candidate job = walk_.candidate();
    if (view_.keeps_hosts(job.id)) return waits(cls, {Refusal::kHosts});  // it has had its turn
    if (!walk_.is_deferred() && sweep_.was_deferred(job)) return defer();
    if (job.claim.account != 0) keep_limits_of_passed_jobs(job);
    const auto claimed = claimed_.find(job.id);
    Refusal refusal = schedule_.check_limits(job);
    if (refusal && claimed == claimed_.end()) return waits_for_limit(cls, job, refusal);
    const Where where = schedule_.where_of(job);
    const bool is_early = awaits_later_pool(job.id);
    if (!refusal) {
      const bool tries = !walk_.is_follower() && !is_early &&
                         (claimed == claimed_.end() || !sweep_.repeats(job));
      const std::optional<Where> other = tries ? schedule_.where_now(job, where) : std::nullopt;
      const Where& now = other ? *other : where;
      const auto fit_on = [&](const Where& some) { return fit_now(job, some); };
      Fit fit = tries ? fit_on_joined_hosts(view_, now, fit_on) : Fit{{}, {Refusal::kHosts}};
      // Room that a later job's victims have opened is given out by the next sweep.
      if (!fit.refusal && sweep_.has_refused(job) &&
          view_.awaited_host(fit.selection.hosts) == nullptr) {
        fit = {{}, {Refusal::kHosts}};
      }
      if (const Refusal* const past = fit.refusal ? nullptr : refusal_beyond_bounds(job)) {
        return waits(cls, *past);
      }
      if (!fit.refusal) return take_turn(cls, job, where, fit.selection);
      if (sweep_.is_paused()) return Outcome::kWaits;
      refusal = std::move(fit.refusal);
      if (each_ != nullptr) refusal = schedule_.with_true_keeper(job, now, refusal);
    }
    if (claimed != claimed_.end()) {
      if (!walk_.is_deferred()) walk_.follow();
      return waits(cls, clearer_of(claimed->second, refusal));
    }
    if (refusal.rule == Refusal::kKeptLimit ||
        (refusal.rule == Refusal::kLimit && !is_covered_elsewhere(job, where)))
      return waits_for_limit(cls, job, refusal);
    if (walk_.is_deferred()) return waits(cls, refusal);
    const size_t starts = result_.dispatches.size();
    const Refusal room = is_early ? Refusal() : make_room(job, &where);
    if (result_.dispatches.size() != starts) return Outcome::kStarted;
    if (sweep_.is_paused()) return Outcome::kWaits;
    bool follows = static_cast<bool>(room);
    if (room.rule != Refusal::kRoomIsMade) {
      const auto booking = view_.pool_bookings().find(job.id);
      if (!room && booking != view_.pool_bookings().end() &&
          booking->second.queue == job.key->queue) {
        schedule_.claim_with_pool(job, where, booking->second);
        follows = true;
      }
      const bool is_booked = follows;
      follows = schedule_.promise(job, where) || follows;
      if (!is_booked) schedule_.keep_limits(job, {});
    }
    if (follows && (!room || ++claims_of_[job.key] < limits_.max_claims)) walk_.follow();
    return waits(cls, clearer_of(room, refusal));
  }

  // For a job that may have room only because this round has left out claims. Otherwise null.
  const Refusal* refusal_beyond_bounds(const Candidate& job) {
    if (!sweep_.has_left_out_work() && !judges_no_more_preemptors()) return nullptr;
    const Refusal* const past = view_.past_refusals().of({job.id, job.key->queue});
    if (past == nullptr) return nullptr;
    const JobRecord* const keeper = view_.find(past->job != 0 ? past->job : job.id);
    return keeper != nullptr && keeper->place == Place::kReady ? past : nullptr;
  }

  // A guarantee puts a job ahead of its account's larger jobs, but not of their part of a limit.
  void keep_limits_of_passed_jobs(const Candidate& job) {
    const Ranking::Overdue passed = walk_.ranking().take_overdue_before(job);
    if (passed.is_complete) schedule_.release_limits_kept_from(job.claim.account);
    for (const Candidate& each : passed.jobs) schedule_.keep_limits(each, {}, job.claim.account);
  }

  Outcome defer() {
    walk_.defer();
    return Outcome::kDeferred;
  }

  // Whether the job's limits cover other hosts than the free ones. It then waits for those.
  bool is_covered_elsewhere(const Candidate& job, const Where& where) {
    if (where.allowance() == nullptr) return false;
    schedule_.looks() += view_.hosts().hosts().size();
    return !limit_if_idle(view_, *job.key, where);
  }

  // If free hosts are kept for another job, that says more than when this one could preempt.
  const Refusal& clearer_of(const Refusal& of_room, const Refusal& of_hosts) const {
    if (of_hosts.rule == Refusal::kLimit && view_.order().preempt_for_limits) return of_hosts;
    return of_room.rule == Refusal::kRoomIsMade || (of_room && of_hosts.job == 0) ? of_room : of_hosts;
  }

  // A plan for pools adds the starting hosts pool by pool. Whether some of the job's are to come.
  bool awaits_later_pool(JobId id) const {
    if (!limits_.starts_preemptors) return false;
    const auto booking = view_.pool_bookings().find(id);
    return booking != view_.pool_bookings().end() && starting_hosts_in(view_, booking->second) != 0;
  }

  // The users of a reservation leave its hosts to the jobs that wait for it, if they can.
  Fit fit_beside_reservations(const Candidate& job, const Where& where) {
    const int64_t until_ms = later(now_ms_, view_.duration_ms(*job.key));
    std::set<const HostReservation*> avoided;
    for (const HostReservation* const kept : awaited_reservations_)
      if (kept->times.overlaps(now_ms_, until_ms) &&
          is_reservation_member(*kept, job.key->need.owner))
        avoided.insert(kept);
    if (avoided.empty()) return schedule_.fit_now(job, where);
    const auto is_avoided = [&avoided](const HostSlot& host) {
      return std::any_of(host.kept.begin(), host.kept.end(),
                         [&](const auto& kept) { return avoided.count(kept.get()) != 0; });
    };
    std::set<uint32_t> racks;  // in which the job would block such a host
    if (job.key->racks.exclusive) {
      schedule_.looks() += view_.hosts().hosts().size();
      for (const auto& [name, host] : view_.hosts().hosts()) {
        if (host.usable() && is_avoided(host)) racks.insert(host.rack);
      }
    }
    Fit fit = schedule_.fit_now(job, where.only([&](const HostSlot& host) {
      return !is_avoided(host) && racks.count(host.rack) == 0;
    }));
    return fit.refusal ? schedule_.fit_now(job, where) : fit;
  }

  // A job stays with the hosts that a pool has started for it. It replaces one that it has lost with
  // a host that is up, if it can.
  Fit fit_now(const Candidate& job, const Where& where) {
    const auto booking = view_.pool_bookings().find(job.id);
    if (booking == view_.pool_bookings().end()) return fit_beside_reservations(job, where);
    std::set<std::string> names(booking->second.vacated.begin(), booking->second.vacated.end());
    for (const auto& [name, tasks] : booking->second.hosts) names.insert(name);
    const auto is_booked = [&names](const HostSlot& host) { return names.count(host.name) != 0; };
    const auto is_booked_or_up = [&](const HostSlot& host) {
      const Host* const of_pool = view_.pool_hosts().find(host.name);
      return is_booked(host) || of_pool == nullptr || !of_pool->instance_of_pool->starting();
    };
    const auto is_of_pool = [this](const Share& share) {
      return view_.pool_hosts().find(share.host->name) != nullptr;
    };
    Fit fit = schedule_.fit_now(job, where.only(is_booked));
    if (highest_price_rank(fit.selection) == 0 &&  // none is still to be started
        std::any_of(fit.selection.hosts.begin(), fit.selection.hosts.end(), is_of_pool)) {
      return fit;
    }
    fit = fit_beside_reservations(job, where.only(is_booked_or_up));
    return fit.refusal ? fit_beside_reservations(job, where) : fit;
  }

  // The job keeps its room until those hosts have joined or are unreachable.
  Outcome waits_for_joins(const JobClass& cls, const Candidate& job, const Selection& hosts) {
    if (claimed_.count(job.id) == 0) {
      claim(job, {hosts, {}, now_ms_, now_ms_});
      claimed_[job.id] = {Refusal::kHosts};
    }
    if (!walk_.is_deferred()) walk_.follow();
    return waits(cls, {Refusal::kHosts});
  }

  Outcome waits_for_limit(const JobClass& cls, const Candidate& job, const Refusal& refusal) {
    const Limit& limit = refusal.limit;
    if (view_.order().preempt_for_limits && limit.passes_with_time() && !walk_.is_deferred()) {
      const size_t starts = result_.dispatches.size();
      const Refusal room = make_room(job, nullptr);
      if (result_.dispatches.size() != starts) return Outcome::kStarted;
      if (room && ++claims_of_[job.key] < limits_.max_claims) walk_.follow();
      if (room) return waits(cls, refusal);
    }
    if (limit.passes_with_time()) sweep_.note_limit(limit.holder);
    note_passed_keeper(job, refusal);
    if (refusal.rule == Refusal::kKeptLimit) {
      // The keepers of a trial must not depend on whether the sieve has left out such a job.
      const bool is_moot = limits_.starts_preemptors && lacks_free_room(view_.hosts(), *job.key);
      return waits(cls, is_moot ? Refusal{Refusal::kHosts} : refusal);
    }
    const HostReservation* const named = view_.reservation(*job.key);
    if (named != nullptr && limit.why == Why::kReservation &&
        awaited_reservations_.insert(named).second) {
      sweep_.keep(job);
    }
    const bool of_queue = limit.holder.kind == Holder::kQueue && limit.holder.user == 0;
    // Only the first job of a full queue keeps limits, also while the others get their reasons.
    if (full_queues_.count(job.key->queue) == 0) schedule_.keep_limits(job, limit);
    const bool is_stopped = limit.why == Why::kQueueStopped && limit.holder.name == job.key->queue;
    if (is_stopped || (of_queue && limit.of == Limit::kJobs)) {
      full_queues_.insert(job.key->queue);
      sweep_.keep(job);
      if (each_ == nullptr) walk_.drop_queue();
    } else if (limit.of == Limit::kJobs && limit.holder.kind != Holder::kArray) {
      drop_jobs_under(limit.holder);
    }
    return waits(cls, refusal);
  }

  // A repeated turn has the keeper of the first one, even if starts have since filled another limit.
  void note_passed_keeper(const Candidate& job, const Refusal& refusal) {
    JobId keeper = refusal.rule == Refusal::kKeptLimit && job.claim.account != 0 ? refusal.job : 0;
    if (sweep_.has_refused(job)) keeper = sweep_.recall(job, SweepPart::kLooks)->limit_keeper;
    if (keeper == 0 || passed_keepers_.count(keeper) != 0) return;
    passed_keepers_.emplace(keeper, job).first->second.key = &keys_.emplace_back(*job.key);
    sweep_.keep(job).limit_keeper = keeper;
  }

  // The holder runs as many jobs as it may, so its other classes need no turn.
  void drop_jobs_under(const Holder& holder) {
    if (each_ != nullptr || view_.order().preempt_for_limits) return;
    if (holder.kind == Holder::kAccount && holder.user == 0 && holder.queue == 0) {
      walk_.drop_account();
    } else {
      walk_.drop_line();
    }
  }

  void note_keeper(JobId id) {
    result_.held_back = result_.held_back || id != 0;
    if (id != 0 && limits_.starts_preemptors) result_.keepers.try_emplace(id);
  }

  Outcome waits(const JobClass& cls, const Refusal& refusal) {
    note_keeper(refusal.job);
    if (!keeps_bookings() && (refusal.job != 0 || refusal.rule == Refusal::kRoomIsMade)) {
      view_.past_refusals().note({walk_.id(), cls.key->queue},
                                 std::make_shared<const Refusal>(refusal));
    }
    if (each_ != nullptr && !walk_.is_follower()) is_stopped_ = !(*each_)(cls, walk_.id(), refusal);
    return Outcome::kWaits;
  }

  Outcome take_turn(const JobClass& cls, const Candidate& job, const Where& where,
                    const Selection& hosts) {
    // Shorter jobs must not take an overdue job's part of a limit.
    if (limits_.backfill == Backfill::kShortest && !walk_.is_deferred() &&
        schedule_.is_behind(job, where) &&
        !schedule_.kept_quotas().may_add(*job.key, job.eligible_ms)) {
      return defer();
    }
    if (view_.awaited_host(hosts.hosts) != nullptr) return waits_for_joins(cls, job, hosts);
    if (each_ != nullptr) return waits(cls, {});
    start(job, hosts);
    return Outcome::kStarted;
  }

  // ---- changes

  // Says what the job then waits for, or nothing if preemption does not help. `where` is null if a
  // limit refuses the job on any hosts.
  Refusal make_room(Candidate job, const Where* where) {
    if (!may_preempt()) return {};
    if (!rights_.can_preempt(job)) {
      // The order begins with the guarantees, and continues with the priorities of the queues.
      no_more_rights_ = job.turn != kBeforeAll && !view_.rules().has_preempting_qos() &&
                        job.key->need.owner.reservation == 0;
      return {};
    }
    limit_claim(&job);
    if (!rights_.can_preempt(job)) return {};
    const std::optional<Proposal> way = find_victims(job, where);
    if (!way) return {};
    const bool preempts = !way->victims.empty() && way->time_ms <= now_ms_;
    if (way->time_ms > now_ms_ || each_ != nullptr) {
      preemptors_ += preempts ? 1 : 0;
      claim(job, *way);
      return claimed_.at(job.id);
    }
    // A start behind a waiting job may have used up that job's limit. Its promise is then void, and
    // the next round may need no victims.
    if (!way->victims.empty() && (result_.backfilled != 0 || sweep_.past().has_backfilled) &&
        !limits_.starts_preemptors) {
      result_.more = is_stopped_ = true;
      return {Refusal::kRoomIsMade};
    }
    if (!way->victims.empty()) job.turn = kBeforeAll;
    evict(job, *way);
    if (limits_.starts_preemptors && view_.find(job.id)->id == job.id && !view_.keeps_hosts(job.id)) {
      start(job, way->hosts);
    } else {
      if (!way->victims.empty() && !keeps_bookings()) {
        view_.bookings()[job.id] = booking_with_victims(*job.key, *way);
        job.room_due_ms = way->start_ms;
        sweep_.note_served(job, job);
      }
      preemptors_ += preempts ? 1 : 0;
      claim(job, {way->hosts, {}, way->time_ms, way->start_ms});
    }
    return {Refusal::kRoomIsMade};
  }

  std::optional<Proposal> search_victims(const Candidate& job, const Where* where) {
    const bool may_be_limited =
        view_.order().preempt_for_limits &&
        (where == nullptr || where->is_filtered() || where->allowance() != nullptr);
    const bool has_hope = may_be_limited || (where != nullptr && !room_maker_.is_hopeless(job));
    if (!has_hope || !sweep_.allows(job, SweepPart::kOffers)) return std::nullopt;
    const size_t offers = room_maker_.offers();
    std::optional<Proposal> way;
    if (where != nullptr) way = room_maker_.propose(job, *where, &result_.held_back);
    sweep_.spend(SweepPart::kOffers, room_maker_.offers() - offers);
    if (!way && may_be_limited) way = limit_room_.propose(job);
    return way;
  }

  // An earlier job that has waited for its turn to backfill may have taken the claimed room. Within
  // one round the claim then remains, and the job searches again in the next sweep.
  std::optional<Proposal> renew_unchecked(const Candidate& job, const KeptClaims& kept) const {
    const std::optional<int64_t> start_ms = sweep_.claimed_start_ms(job);
    if (!start_ms || !kept.victims.empty() || limits_.starts_preemptors) return std::nullopt;
    bool all = true;
    Selection hosts = hosts_of(view_, *job.key, kept.room, &all);
    if (!all) return std::nullopt;
    const int64_t time_ms = std::max(kept.time_ms, now_ms_);
    return Proposal{std::move(hosts), {}, time_ms, std::max(*start_ms, time_ms)};
  }

  // A job that has had its search in this sweep keeps the result. If the sweep is outdated, that
  // must still fit.
  std::optional<Proposal> find_victims(const Candidate& job, const Where* where) {
    std::optional<Proposal> way;
    if (const KeptClaims* const kept = sweep_.recall(job, SweepPart::kOffers)) {
      if (kept->room.hosts.empty()) return std::nullopt;
      if (where != nullptr) way = room_maker_.recall(job, *where, *kept);
      if (!way) way = limit_room_.recall(job, *kept);
      if (!way) way = renew_unchecked(job, *kept);
    }
    if (!way) way = search_victims(job, where);
    if (!way || sweep_.is_paused()) return std::nullopt;
    KeptClaims& kept = sweep_.keep(job);
    kept.room = booking_of(*job.key, way->hosts);
    kept.time_ms = way->time_ms;
    for (const JobRecord* const victim : way->victims) kept.victims.push_back(victim->id);
    return way;
  }

  // For a promise, which can be made in the middle of another job's search.
  std::optional<Proposal> find_later_victims(Candidate job, const Where& where, int64_t before_ms,
                                            size_t* looks) {
    if (!limits_.preempt || limits_.backfill == Backfill::kNone || !rights_.any() ||
        claimed_.count(job.id) != 0)
      return std::nullopt;
    limit_claim(&job);
    if (!rights_.can_preempt(job)) return std::nullopt;
    RoomMaker room_maker(view_, rights_, guarantees_, &schedule_, now_ms_);
    std::optional<Proposal> way = room_maker.propose_before(job, where, before_ms);
    *looks += view_.hosts().hosts().size() + kLooksOfOffer * room_maker.offers();
    offers_of_promises_ += room_maker.offers();
    return way;
  }

  void evict(const Candidate& job, const Proposal& way) {
    std::set<JobId> on_its_hosts;
    const auto add_holders = [&on_its_hosts](const HostSlot* host) {
      for (const auto& [id, hold] : host->holds) on_its_hosts.insert(id);
    };
    for (const Share& share : way.hosts.hosts) add_holders(share.host);
    std::for_each(way.hosts.vacated.begin(), way.hosts.vacated.end(), add_holders);
    for (const JobRecord* const victim : way.victims) {
      const CodedText reason = on_its_hosts.count(victim->id) == 0
                                   ? code::kPreemptedForLimit(job.id)
                                   : rights_.reason(job, rights_.right_of(job, victim->key));
      result_.evictions.push_back(Eviction{victim->id, victim->attempt, reason, job.id});
      has_freed_guarantee_ = has_freed_guarantee_ || guarantees_.falls_short_without(*victim);
      view_.evict_locally(victim->id, now_ms_ + limits_.eviction_ms);
    }
    if (way.victims.empty()) return;
    walk_.note_release();
    schedule_.later_room().note_new_ends();
  }

  // The job has found room in another of its queues.
  void spare_victims_of(JobId id) {
    std::vector<Eviction>& all = result_.evictions;
    const auto own = std::stable_partition(all.begin(), all.end(),
                                           [id](const Eviction& each) { return each.for_job != id; });
    for (auto it = own; it != all.end(); ++it) view_.undo_eviction(it->job, it->attempt);
    all.erase(own, all.end());
  }

  void claim(const Candidate& job, const Proposal& way) {
    schedule_.claim(job, way);
    guarantees_.book(job.id, *job.key, /*later=*/way.time_ms > now_ms_);
    walk_.note_booking(*job.key);
    claimed_[job.id] = {way.time_ms > now_ms_ ? Refusal::kMinRunTime : Refusal::kRoomIsMade, 0, {},
                        way.time_ms};
  }

  void start(const Candidate& job, const Selection& hosts) {
    const ClassKey& key = *job.key;
    const NameId account = key.account;  // the start may remove its class
    std::vector<Alloc> allocs;
    allocs.reserve(hosts.hosts.size());
    for (const Share& share : hosts.hosts)
      allocs.push_back(HostPool::likely_alloc_of(key.of(share), *share.host));
    if (schedule_.has_waiting_jobs()) ++result_.backfilled;
    if (before_start_) before_start_(schedule_.claims());
    schedule_.start(job, hosts);
    guarantees_.cancel(job.id, key);
    if (claimed_.erase(job.id) != 0) {
      spare_victims_of(job.id);
      walk_.note_release();
    }
    drop_booking(job.id);
    walk_.charge(key, allocs);
    view_.start_locally(job.id, std::move(allocs), now_ms_, key.queue);
    result_.dispatches.push_back(*view_.find(job.id)->planned);
    update_claims_of_bookings(account);
  }

  View& view_;
  const int64_t now_ms_;
  const RoundLimits& limits_;
  const EachRefusal* const each_;
  const SeesClaims before_start_;
  SweepPart sweep_;
  ClassWalk walk_;
  Guarantees& guarantees_;
  const PreemptionRights rights_;
  Schedule schedule_;
  RoomMaker room_maker_;
  LimitRoomMaker limit_room_;
  Sieve sieve_;
  std::deque<ClassKey> keys_;
  std::vector<Candidate> unserved_;   // the jobs of the view's bookings
  std::map<JobId, Refusal> claimed_;  // the jobs that have room in this round
  std::set<NameId> full_queues_;
  // They keep a part of a limit from a job within a guarantee, which keeps its own once they run.
  std::map<JobId, Candidate> passed_keepers_;  // with the first such job
  std::set<const HostReservation*> awaited_reservations_;  // whose start a job waits for
  std::map<const ClassKey*, size_t> claims_of_;
  size_t preemptors_ = 0;             // for which it has preempted jobs
  size_t offers_of_promises_ = 0, looks_of_starts_ = 0;
  bool no_more_rights_ = false, is_stopped_ = false, has_freed_guarantee_ = false;
  RoundResult result_;
};

bool has_rights(const View& view) { return PreemptionRights(view, Guarantees(view)).any(); }

// Only a round drops a booking that has lost its hosts or its job.
bool has_work(View& view, const RoundLimits& limits) {
  if (!view.bookings().empty()) return true;
  return view.ready().size() != 0 && (has_free_cpus(view) || (limits.preempt && has_rights(view)));
}

}  // namespace

RoundResult run_round(View* view, int64_t now_ms, const RoundLimits& limits,
                      const SeesClaims& before_start) {
  view->set_now(now_ms);
  view->release_parked(now_ms);
  ExpeditedStarts expedited(view, now_ms);
  const std::vector<Dispatch> first = expedited.take_dispatches();
  RoundLimits rest = limits;
  rest.max_dispatches -= std::min(rest.max_dispatches, first.size());
  RoundResult result;
  if (expedited.has_more()) {
    result.more = true;
  } else if (has_work(*view, limits)) {
    result = Round(view, now_ms, rest, nullptr, before_start).run();
  } else {
    result.evictions = std::exchange(view->sweep(), {}).held_evictions;
  }
  result.dispatches.insert(result.dispatches.begin(), first.begin(), first.end());
  return result;
}

size_t judge_waiting(View* view, int64_t now_ms, const RoundLimits& limits, const EachRefusal& each,
                     PromisedStart* promised_ms) {
  view->set_now(now_ms);
  const ExpeditedStarts expedited(view, now_ms, /*starts=*/false);
  Round round(view, now_ms, limits, &each);
  if (promised_ms != nullptr) {
    *promised_ms = [&round](JobId id) { return round.promised_start_ms(id); };
  }
  const size_t work = round.run().work;
  if (promised_ms != nullptr) *promised_ms = nullptr;
  return work;
}

JobId first_startable(View& view, int64_t now_ms) {
  // The active scheduler may keep free hosts for a job that this one knows nothing of.
  if (!has_free_cpus(view) || (view.jobs().leaving() != 0 && has_rights(view)) ||
      !jobs_keeping_hosts(view, now_ms).empty())
    return 0;
  constexpr size_t kMostTries = 100;
  RoundLimits limits;
  limits.backfill = Backfill::kNone;
  limits.preempt = false;
  JobId first = 0;
  size_t tries = 0;
  judge_waiting(&view, now_ms, limits, [&](const JobClass&, JobId id, const Refusal& refusal) {
    if (!refusal) first = id;
    const bool may_wait_for_pool = refusal.rule == Refusal::kHosts && view.rules().has_pools();
    return first == 0 && !may_wait_for_pool && ++tries < kMostTries;
  });
  return first;
}

}  // namespace xce::sched
