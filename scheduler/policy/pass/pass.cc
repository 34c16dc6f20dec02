// A pass enters each decision in the view at once, and sends the decisions to the controllers while
// it continues. New events from the primary wait until the pass ends. A pass ends early when it has
// been starting jobs for half a second, or when a decision changes what an earlier job is entitled
// to.
//
// Between passes, the scheduler remembers only the promised start times, and the claims of jobs
// that have preempted others. A scheduler that has just taken over knows neither, and gives those
// resources to the waiting jobs in their order.
#include "scheduler/policy/pass/pass.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "scheduler/policy/claims/overdue.h"
#include "scheduler/policy/limits/idle_cluster.h"
#include "scheduler/policy/pass/expedite.h"
#include "scheduler/policy/pass/free_room.h"
#include "scheduler/policy/pass/preemptors.h"
#include "scheduler/policy/pass/sieve.h"

namespace xce::sched {
namespace {

constexpr size_t kWorkOfTurn = 8, kWorkOfEntry = 4, kWorkOfStanding = 2;
// Decisions should reach the controllers without waiting for the rest of the pass.
constexpr size_t kWorkPerStep = 400'000, kWorkPerStepWithDecisions = 50'000;
// The shortest go first only among the first classes: this many times PassOptions::max_candidates.
constexpr size_t kClassesPerCandidate = 10;

// Only a pass drops a claim that has lost its hosts or its job.
bool has_work(const View& view, const PassOptions& options) {
  const auto is_firm = [](const auto& entry) { return entry.second.is_firm(); };
  if (std::any_of(view.claims().begin(), view.claims().end(), is_firm)) return true;
  return view.ready().size() != 0 && (options.max_refusals != 0 || has_free_cpus(view) ||
                                      PreemptionRights(view, Guarantees(view)).any());
}

// If free hosts are kept for another job, that says more than when this one could preempt.
const Refusal& clearer_of(const Refusal& of_room, const Refusal& of_hosts) {
  if (of_hosts.rule == Refusal::kLimit || of_hosts.rule == Refusal::kLicenses) return of_hosts;
  const bool is_clearer = of_room.rule == Refusal::kRoomIsMade || (of_room && of_hosts.job == 0);
  return is_clearer ? of_room : of_hosts;
}

}  // namespace

// Gives each class of waiting jobs its turn.
class Pass::Turns {
 public:
  Turns(View* view, const PassOptions& options)
      : state_(view, options,
               [this](const Candidate& job, const Where& where, int64_t before_ms) {
                 return preemptors_.find_later_victims(job, where, before_ms);
               }),
        expedited_(ready_expedited(*view)) {}

  PassState& state() { return state_; }

  Plan step() {
    const size_t work_before = work();
    const bool wanted_refusals = wants_refusals();
    state_.evictors = 0;
    while (!state_.has_ended() && !ends_step(work() - work_before) &&
           wants_refusals() == wanted_refusals) {
      if (!advance()) state_.end();
    }
    state_.plan.work = work() - work_before;
    return std::exchange(state_.plan, {});
  }

 private:
  enum class Outcome : uint8_t { kStarted, kDeferred, kWaits };

  size_t work() {
    return schedule_.work() + schedule_.promises().work() + preemptors_.work() +
           kWorkOfTurn * turns_ + kWorkOfEntry * walk_.work() +
           kWorkOfStanding * walk_.reordering_work();
  }

  bool ends_step(size_t work) const {
    const Plan& plan = state_.plan;
    return plan.dispatches.size() >= options_.max_dispatches ||
           state_.evictors >= options_.max_evictors ||
           work > (plan.has_decisions() ? kWorkPerStepWithDecisions : kWorkPerStep);
  }

  bool wants_refusals() const { return refusals_ < options_.max_refusals; }
  bool is_near_front() const { return waiting_turns_ < options_.max_candidates; }
  bool is_past_candidates() const {
    return waiting_turns_ >= kClassesPerCandidate * options_.max_candidates;
  }
  bool is_too_deep() const {
    return waiting_turns_ >= options_.depth || work_of_waiting_ > options_.most_work();
  }

  // False: the pass is over.
  bool advance() {
    if (state_.must_end()) return false;
    if (next_expedited_ < expedited_.size()) {
      restart_expedited(&state_, expedited_[next_expedited_++]);
      return true;
    }
    if (next_restart_ < expedited_.size()) {
      wait_first(expedited_[next_restart_++]);
      return true;
    }
    if (!wants_refusals() && !preemptors_.has_unserved() &&
        (schedule_.is_closed() || !(has_free_cpus(view_) || preemptors_.may_preempt()))) {
      return false;
    }
    // The jobs that have room already are not beyond the depth.
    if (walk_.deferred() >= options_.max_candidates || is_past_candidates() || is_too_deep()) {
      walk_.resume();
    }
    const JobClass* const cls = walk_.next();
    if (cls == nullptr) return false;
    if (preemptors_.serve_before(walk_.candidate())) {
      walk_.again();
    } else if (!is_too_deep() || walk_.is_deferred()) {
      give_turn(*cls);
    } else {
      return preemptors_.has_unserved();
    }
    return true;
  }

  // An expedited job that found too few hosts: no other job may delay it.
  void wait_first(JobId id) {
    if (!still_keeps_hosts(view_, id)) return;
    const Candidate job = state_.out_of_turn(id, view_.find(id)->key);
    const Where where = schedule_.where_of(job);
    if (preemptors_.make_room(job, &where).rule != Refusal::kRoomIsMade) {
      schedule_.promise(job, where);
    }
    if (claims_.complete_claim_of(id) != nullptr) schedule_.note_turn_of_claimant(id);
  }

  void give_turn(const JobClass& cls) {
    const Candidate job = walk_.candidate();
    const size_t work_before = schedule_.work();
    ++turns_;
    ++state_.plan.tries;
    const Outcome outcome = consider(cls, job);
    if (outcome == Outcome::kStarted) return;
    // A deferred job has room, so only its second turn can be in vain.
    const bool has_room = claims_.complete_claim_of(job.id) != nullptr;
    if (outcome == Outcome::kDeferred || has_room) {
      if (outcome == Outcome::kWaits) schedule_.note_turn_of_claimant(job.id);
      return;
    }
    ++waiting_turns_;
    work_of_waiting_ += schedule_.work() - work_before;
    if (may_sift() && sieve_.note_futile_turn(*job.key)) {
      schedule_.promises().settle();
      sieve_.measure();
      walk_.sift(&sieve_);
    }
  }

  // Any turn can also serve a preemptor, count towards the candidates, or close the schedule.
  bool may_sift() const {
    return !wants_refusals() && !preemptors_.has_unserved() &&
           options_.backfill != Backfill::kNone &&
           (options_.backfill != Backfill::kShortest || is_past_candidates());
  }

  Outcome consider(const JobClass& cls, const Candidate& job) {
    if (claims_.has(job.id, Claim::kRestart)) return waits(cls, {Refusal::kHosts});
    if (job.entitlement.account != 0) claim_limits_of_passed_jobs(job);
    const Claim* const claim = claims_.complete_claim_of(job.id);
    Refusal refusal = schedule_.check_limits(job);
    if (refusal && claim == nullptr) return waits_for_limit(cls, job, refusal);

    const Where where = schedule_.where_of(job);
    if (!refusal && walk_.is_follower()) refusal = {Refusal::kHosts};
    if (!refusal) {
      const Where now = schedule_.where_now(job, where).value_or(where);
      FreeRoom::Found found = free_room_.find(job, now);
      if (!found.fit.refusal) return takes_room(cls, job, where, found);
      refusal = std::move(found.fit.refusal);
      if (wants_refusals()) refusal = schedule_.with_true_blocker(job, now, refusal);
    }

    if (claim != nullptr) {
      if (!walk_.is_deferred()) walk_.follow();
      return waits(cls, clearer_of(refusal_with(*claim, state_.now_ms), refusal));
    }
    if (refusal.rule == Refusal::kKeptLimit ||
        (refusal.rule == Refusal::kLimit && !is_covered_elsewhere(job, where))) {
      return waits_for_limit(cls, job, refusal);
    }
    if (walk_.is_deferred()) return waits(cls, refusal);
    return waits(cls, clearer_of(claim_room(job, where), refusal));
  }

  Outcome takes_room(const JobClass& cls, Candidate job, const Where& where,
                     const FreeRoom::Found& found) {
    // Shorter jobs must not take an overdue job's part of a limit.
    if (options_.backfill == Backfill::kShortest && !walk_.is_deferred() &&
        schedule_.promises().is_behind(*job.key, where) &&
        !may_claim_limits(view_, claims_, *job.key, job.eligible_ms)) {
      walk_.defer();
      return Outcome::kDeferred;
    }
    const Selection& hosts = found.fit.selection;
    if (found.lowered != nullptr) job.key = found.lowered;
    if (view_.awaited_host(hosts.hosts) == nullptr) {
      state_.start(job, hosts, found.lowered != nullptr ? job.key->time_limit_s : 0);
      return Outcome::kStarted;
    }
    // The job keeps its room until those hosts have joined or are unreachable.
    if (claims_.complete_claim_of(job.id) == nullptr) {
      state_.claim(Claim::kJoining, job, {hosts, {}, state_.now_ms, state_.now_ms});
    }
    if (!walk_.is_deferred()) walk_.follow();
    return waits(cls, {Refusal::kHosts});
  }

  // The job waits for hosts or licenses. Returns what preemption leaves it waiting for.
  Refusal claim_room(const Candidate& job, const Where& where) {
    Refusal room = preemptors_.make_room(job, &where);
    bool follows = static_cast<bool>(room);
    if (room.rule != Refusal::kRoomIsMade) {
      if (!room) follows = schedule_.claim_with_later_hosts(job);
      const bool has_limits = follows;
      if (is_covered_nowhere(job, where)) {
        schedule_.promise_beyond_limit(job);
      } else {
        follows = schedule_.promise(job, where) || follows;
      }
      if (!has_limits) schedule_.claim_limits(job);
    }
    if (follows && (!room || ++claims_of_[job.key] < options_.max_claims)) walk_.follow();
    return room;
  }

  // A guarantee puts a job ahead of its account's larger jobs, but not of their part of a limit.
  void claim_limits_of_passed_jobs(const Candidate& job) {
    const NameId account = job.entitlement.account;
    const Ranking::Overdue passed = walk_.ranking().take_overdue_before(job);
    if (passed.is_complete) schedule_.release_limits(account);
    for (const Candidate& each : passed.jobs) schedule_.claim_limits(each, account);
  }

  // Whether the job's limits cover other hosts than the free ones. It then waits for those.
  bool is_covered_elsewhere(const Candidate& job, const Where& where) {
    if (where.allowance() == nullptr) return false;
    schedule_.work() += view_.hosts().hosts().size();
    return !limit_if_idle(view_, *job.key, where);
  }

  // What a job counts can depend on its hosts, so a limit may hold it after check_limits().
  bool is_covered_nowhere(const Candidate& job, const Where& where) {
    const ClassKey& key = *job.key;
    return is_near_front() && where.is_filtered() && may_exceed_limits_on_hosts(view_, key) &&
           hosts_if_idle(view_, key, where, &schedule_.work()).hosts.empty() &&
           limit_if_idle(view_, key, view_.where(key)).passes_with_time();
  }

  Outcome waits_for_limit(const JobClass& cls, const Candidate& job, const Refusal& refusal) {
    const Limit& limit = refusal.limit;
    if (limit.passes_with_time() && !walk_.is_deferred()) {
      if (preemptors_.make_room(job, nullptr)) {
        if (++claims_of_[job.key] < options_.max_claims) walk_.follow();
        return waits(cls, refusal);
      }
      if (is_near_front() || view_.claims().count(job.id) != 0) schedule_.promise_beyond_limit(job);
    }
    if (refusal.rule == Refusal::kKeptLimit) return waits(cls, refusal);

    const HostReservation* const named = view_.reservation(*job.key);
    if (named != nullptr && limit.why == Why::kReservation) free_room_.avoid(named);
    // Only the first job of a full queue claims limits.
    const NameId queue = job.key->queue;
    if (full_queues_.count(queue) == 0) schedule_.claim_limits(job);
    const bool is_stopped = limit.why == Why::kQueueStopped && limit.holder.name == queue;
    const bool is_queue = limit.holder.kind == Holder::kQueue && limit.holder.user == 0;
    if (is_stopped || (is_queue && limit.of == Limit::kJobs)) full_queues_.insert(queue);
    if (is_stopped && !wants_refusals()) walk_.drop_queue();
    if (limit.of == Limit::kJobs) drop_jobs_under(limit.holder, job);
    return waits(cls, refusal);
  }

  // The holder runs as many jobs as it may. Its other classes need no turn, unless they may preempt
  // or get a promise.
  void drop_jobs_under(const Holder& holder, const Candidate& job) {
    if (wants_refusals() || is_near_front() || holder.kind == Holder::kArray ||
        state_.rights.can_preempt(job)) {
      return;
    }
    const bool are_all_alike = !preemptors_.may_preempt() || !view_.rules().has_preempting_qos();
    if (are_all_alike && holder.user == 0 && holder.kind == Holder::kQueue) {
      walk_.drop_queue();
    } else if (are_all_alike && holder.user == 0 && holder.kind == Holder::kAccount &&
               holder.queue == 0) {
      walk_.drop_account();
    } else {
      walk_.drop_line();
    }
  }

  Outcome waits(const JobClass& cls, const Refusal& refusal) {
    state_.plan.held_back = state_.plan.held_back || refusal.job != 0;
    if (wants_refusals() && !walk_.is_follower()) {
      ++refusals_;
      state_.plan.refusals.push_back({&cls, walk_.id(), refusal});
    }
    return Outcome::kWaits;
  }

  PassState state_;
  View& view_ = state_.view;
  const PassOptions& options_ = state_.options;
  const ClaimTable& claims_ = state_.claims;
  ClassWalk& walk_ = state_.walk;
  Schedule& schedule_ = state_.schedule;
  Preemptors preemptors_{&state_};
  FreeRoom free_room_{&state_};
  Sieve sieve_{&state_};

  const std::vector<JobId> expedited_;
  size_t next_expedited_ = 0, next_restart_ = 0;
  std::set<NameId> full_queues_;
  std::map<const ClassKey*, size_t> claims_of_;
  size_t turns_ = 0, waiting_turns_ = 0, work_of_waiting_ = 0, refusals_ = 0;
};

Pass::Pass(View* view, int64_t now_ms, const PassOptions& options) {
  view->set_now(now_ms);
  view->release_parked(now_ms);
  if (has_work(*view, options)) turns_ = std::make_unique<Turns>(view, options);
}

Pass::~Pass() { stop(); }

Plan Pass::step() { return turns_ == nullptr ? Plan() : turns_->step(); }

void Pass::stop() {
  if (!has_ended()) turns_->state().stop();
}

bool Pass::has_ended() const { return turns_ == nullptr || turns_->state().has_ended(); }

PassState* Pass::state() { return turns_ == nullptr ? nullptr : &turns_->state(); }

Plan run_pass(View* view, int64_t now_ms, const PassOptions& options) {
  Plan plan;
  for (Pass pass(view, now_ms, options); !pass.has_ended();) plan.append(pass.step());
  return plan;
}

bool has_free_cpus(const View& view) {
  return view.hosts().most_free_cpus() >= std::max<uint32_t>(view.ready().least_cpus(), 1);
}

}  // namespace xce::sched
