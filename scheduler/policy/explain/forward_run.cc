#include "scheduler/policy/explain/forward_run.h"

#include <algorithm>
#include <iterator>
#include <memory>
#include <string>
#include <utility>

#include "scheduler/policy/pass/expedite.h"
#include "scheduler/policy/pass/pass.h"
#include "scheduler/policy/preempt/rights.h"
#include "scheduler/policy/view/restart_delay.h"

namespace xce::sched {
namespace {

// In looks at a host.
constexpr size_t kLooksOfRound = 50, kLooksOfChange = 30;
// The order, claims and plans change with time. While that could start a job, a round follows this
// soon. After kEvenSteps rounds without a change, the pauses double.
constexpr int64_t kReorderingMs = 10'000;
constexpr int kEvenSteps = 64, kMostDoublings = 20;
// Repeating reservations never stop causing rounds.
constexpr int kMostQuietSteps = 400;

void lose_place(JobRecord* job, JobId behind_job) {
  job->key.requeued = {behind_job, 0};
  if (!job->queue_keys) return;
  auto keys = std::make_shared<std::vector<ClassKey>>(*job->queue_keys);
  for (ClassKey& key : *keys) key.requeued = job->key.requeued;
  job->queue_keys = std::move(keys);
}

}  // namespace

ForwardRun::ForwardRun(View* copy, const Horizon& horizon, const EstimateLimits& limits)
    : view_(*copy),
      horizon_(horizon),
      limits_(limits),
      first_ms_(copy->now_ms()),
      now_ms_(first_ms_) {
  std::vector<JobId> unconfirmed;
  for (const auto& [id, job] : view_.jobs().records()) {
    if (job.place != Place::kHolding)
      timers_ms_.insert(job.key.racks.max_racks_until_ms);
    else if (job.planned || (is_evicted(job) && !job.preempted))
      unconfirmed.push_back(id);
    else
      expect_end(job);
  }
  for (const JobId id : unconfirmed) {
    if (view_.find(id)->planned)
      confirm_start(id);
    else
      confirm_eviction(id);
  }
  for (const auto& [id, expedited] : view_.expedited())
    timers_ms_.insert(expedited.since_ms + kKeepHostsMs);
  work_ = 0;
}

int64_t ForwardRun::own_end_ms(const JobRecord& job) const {
  if (job.in_epilog) return now_ms_;
  if (job.stopping && !job.preempted) return view_.jobs().latest_end_ms(job);
  const int64_t start_ms = job.start_ms != 0 ? std::min(job.start_ms, now_ms_) : now_ms_;
  const int64_t latest_ms = view_.latest_end_ms(job.key, start_ms);
  if (latest_ms != 0 && !job.paused) return latest_ms + int64_t{job.suspended_s} * 1000;
  const int64_t usual_ms = view_.usual_run_ms(job.key.user);
  const int64_t end_ms =
      latest_ms != 0 ? latest_ms : start_ms + (usual_ms > 0 ? usual_ms : limits_.unknown_run_ms);
  // One that has outlived what was expected will run as long again, as far as anybody can tell.
  return end_ms > now_ms_ ? end_ms : 2 * now_ms_ - start_ms + 1;
}

void ForwardRun::expect_end(const JobRecord& job) {
  const auto [own, is_new] = own_ends_ms_.try_emplace(job.id);
  if (is_new) own->second = own_end_ms(job);
  ends_.erase({own->second, job.id});
  ends_.emplace(
      job.preempted ? std::min(own->second, view_.jobs().latest_end_ms(job)) : own->second, job.id);
  if (view_.rules().has_min_run_times()) timers_ms_.insert(preemptible_ms(view_, job));
  timers_ms_.insert(job.spared_until_ms);
}

PlannedStart ForwardRun::confirm_start(JobId id) {
  view_.jobs().rewrite(id, [](JobRecord* job) {
    job->state = JobState::kRunning;
    job->attempt = job->planned->attempt;
    job->allocs = job->planned->allocs;
    if (job->planned->time_limit_s != 0) job->key.time_limit_s = job->planned->time_limit_s;
    job->planned.reset();
    job->key.other_queue = false;
    job->running_ms = job->start_ms;
    ++job->starts;
  });
  const JobRecord& job = *view_.find(id);
  expect_end(job);
  work_ += kLooksOfChange * (2 + job.allocs.size());
  PlannedStart start{id, now_ms_, own_ends_ms_.at(id), {}, view_.name(job.key.queue)};
  for (const Alloc& alloc : job.allocs) start.hosts.push_back(alloc.host);
  return start;
}

void ForwardRun::confirm_eviction(JobId id) {
  view_.jobs().rewrite(id, [](JobRecord* job) { job->stopping = job->preempted = true; });
  expect_end(*view_.find(id));
}

void ForwardRun::charge_budgets(const JobRecord& job) {
  std::vector<Policy> charged;
  view_.each_holder(job.key, [&](const Holder& holder, const Quota&) {
    if (!view_.budgets(holder)) return;
    Policy named;
    named.kind = holder.kind == Holder::kQos ? PolicyKind::kQos : PolicyKind::kAssociation;
    named.qos.name = named.association.account = view_.name(static_cast<NameId>(holder.name));
    named.association.user = view_.name(holder.user);
    if (const Policy* const policy = view_.rules().policy(key_of(named)))
      charged.push_back(*policy);
  });
  const int64_t held_s = std::max<int64_t>((now_ms_ - job.placed_ms) / 1000 - job.suspended_s, 0);
  for (Policy& policy : charged) {
    add_used(view_.usage().use_of(job).rates, held_s, &used_of(policy));
    view_.put_policy(policy);
  }
}

void ForwardRun::requeue(JobId id) {
  view_.jobs().rewrite(id, [this](JobRecord* job) {
    const bool is_victim = job->preempted;  // otherwise it has lost a host
    const bool in_vain =
        is_victim && (job->running_ms == 0 || is_in_vain(now_ms_ - job->running_ms));
    job->vain_preemptions = in_vain ? std::min(job->vain_preemptions + 1, int{UINT8_MAX}) : 0;
    job->preemptions = std::min<uint8_t>(job->preemptions + (is_victim ? 1 : 0), kManyPreemptions);
    job->retry_ms = restart_time_ms(job->vain_preemptions, now_ms_, now_ms_);
    job->state = JobState::kPending;
    job->stopping = job->preempted = job->paused = job->in_epilog = false;
    job->start_ms = job->running_ms = job->checkpoint_ms = 0;
    job->held_s = job->suspended_s = job->evicted = 0;
    job->allocs.clear();
    job->placed_weights.clear();
    if (job->queue_keys) job->key = job->queue_keys->front();
    if (!is_victim || !job->loses_place) return;
    lose_place(job, view_.jobs().last_id());
    job->eligible_ms = now_ms_;
  });
  const ClassKey& key = view_.find(id)->key;
  if (key.need.owner.reservation != 0 && view_.reservation(key) == nullptr)
    view_.jobs().hold_back(id);
}

void ForwardRun::end_due_jobs() {
  while (!ends_.empty() && ends_.begin()->first <= now_ms_) {
    const auto [end_ms, id] = ends_.extract(ends_.begin()).value();
    const bool is_cut_short = end_ms < own_ends_ms_.extract(id).mapped();
    const JobRecord& job = *view_.find(id);
    work_ += kLooksOfChange * job.allocs.size();
    quiet_steps_ = 0;
    charge_budgets(job);
    const bool is_ordered = is_cut_short || (job.stopping && !job.preempted);
    const bool is_stopped = is_ordered || end_ms < view_.jobs().latest_end_ms(job);
    if (is_ordered && job.restarts)
      requeue(id);
    else
      view_.jobs().end(id, is_stopped ? JobState::kKilled : JobState::kCompleted);
  }
}

void ForwardRun::end_past_reservations() {
  std::vector<std::string> past;
  for (const auto& [name, reservation] : view_.rules().reservations()) {
    if (reservation->times.is_over(now_ms_)) past.push_back(name);
  }
  if (past.empty()) return;
  std::vector<JobId> ids;
  for (const auto& [id, job] : view_.jobs().records()) {
    const HostReservation* const named = view_.reservation(job.key);
    if (named != nullptr && named->times.is_over(now_ms_)) ids.push_back(id);
  }
  for (const JobId id : ids) {
    const JobRecord& job = *view_.find(id);
    if (job.place != Place::kHolding) {
      view_.jobs().hold_back(id);
    } else if (!is_leaving(job)) {
      view_.jobs().rewrite(id, [this](JobRecord* stopped) {
        stopped->stopping = true;
        stopped->restarts = false;
        stopped->preempted_ms = now_ms_;
      });
    }
  }
  for (const std::string& name : past) view_.remove_reservation(name, 0);
}

// Groups enough ends into one round that the work covers all running jobs.
int64_t ForwardRun::next_end_ms(size_t round_work) const {
  if (ends_.empty()) return kNever;
  const size_t skipped = std::min(ends_.size() * round_work / limits_.max_work, ends_.size() - 1);
  return std::next(ends_.begin(), static_cast<std::ptrdiff_t>(skipped))->first;
}

int64_t ForwardRun::next_timer_ms() {
  timers_ms_.erase(timers_ms_.begin(), timers_ms_.upper_bound(now_ms_));
  int64_t next_ms = timers_ms_.empty() ? kNever : *timers_ms_.begin();
  const auto& parked = view_.jobs().waiting().parked();
  if (!parked.empty()) next_ms = std::min(next_ms, parked.begin()->first);
  if (view_.ready().size() == 0) return next_ms;
  for (const auto& [name, reservation] : view_.rules().reservations()) {
    const Occurrence next = reservation->times.next(now_ms_);
    const int64_t change_ms = next.start_ms > now_ms_ ? next.start_ms : next.end_ms;
    if (change_ms > now_ms_) next_ms = std::min(next_ms, change_ms);
    ++work_;
  }
  return next_ms;
}

int64_t ForwardRun::next_reordering_ms() {
  const int doublings = std::max(quiet_steps_ - kEvenSteps, 0);
  return doublings > kMostDoublings ? kNever : now_ms_ + (kReorderingMs << doublings);
}

void ForwardRun::run(int64_t until_ms, const std::function<bool(PlannedStart)>& each) {
  size_t reordering_work = 0;
  bool has_settled = true;
  while (now_ms_ < until_ms && work_ < limits_.max_work && view_.waiting() != 0) {
    view_.set_now(now_ms_);
    // Rounds follow each other faster than victims can leave.
    if (has_settled) end_due_jobs();
    end_past_reservations();
    const Plan round = run_pass(&view_, now_ms_, limits_.round);
    work_ += round.work + kLooksOfRound;
    for (const Dispatch& dispatch : round.dispatches) {
      quiet_steps_ = 0;
      PlannedStart start = confirm_start(dispatch.job);
      // Nobody knows when the hosts join that a pool is starting for the job.
      const bool is_known = now_ms_ == first_ms_ || view_.starting_hosts(dispatch.job) == 0;
      if ((is_known && !each(std::move(start))) || horizon_.last_jobs.count(dispatch.job) != 0)
        return;
    }
    for (const Eviction& eviction : round.evictions) confirm_eviction(eviction.job);
    has_settled = !round.more && !round.has_decisions();
    if (!has_settled) continue;
    if (!ends_.empty() && ends_.begin()->first <= now_ms_) continue;
    if (quiet_steps_ != 0) reordering_work += round.work;
    if (++quiet_steps_ > kMostQuietSteps && ends_.empty()) return;
    int64_t next_ms = std::min(next_end_ms(round.work), next_timer_ms());
    // The ends matter more, and keep most of the work.
    if ((round.held_back || view_.rules().has_guarantees()) &&
        reordering_work < limits_.max_work / 8)
      next_ms = std::min(next_ms, next_reordering_ms());
    if (next_ms >= until_ms) return;
    const int64_t ticks = (std::max(next_ms, now_ms_ + 1) - first_ms_ - 1) / limits_.tick_ms + 1;
    now_ms_ = first_ms_ + ticks * limits_.tick_ms;
  }
}

}  // namespace xce::sched
