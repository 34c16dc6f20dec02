#include "scheduler/policy/pass/trial.h"

#include <algorithm>
#include <utility>

#include "scheduler/policy/pass/expedite.h"

namespace xce::sched {
namespace {

// Whether the job may have a promise although a limit refuses it, because a later job has filled
// that limit. Only the active scheduler knows.
bool may_have_promise(const View& view, const Plan::Refused& job) {
  if (!job.refusal.limit.passes_with_time()) return false;
  const auto& running = view.running().jobs_of(job.refusal.limit.holder);
  return running.upper_bound(job.job) != running.end();
}

}  // namespace

Trial::Trial(View* view, int64_t now_ms) : view_(*view) {
  view_.set_now(now_ms);
  view_.release_parked(now_ms);
  view_.set_trial(true);
  first_ = mark();
}

Trial::~Trial() {
  undo_to(std::move(first_));
  view_.set_trial(false);
}

void Trial::undo_to(Mark mark) {
  for (; all_.dispatches.size() > mark.starts; all_.dispatches.pop_back()) view_.undo_trial_start();
  for (; all_.evictions.size() > mark.evictions; all_.evictions.pop_back()) {
    view_.undo_eviction(all_.evictions.back().job, all_.evictions.back().attempt);
  }
  view_.claims() = std::move(mark.claims);
}

Refusals find_refusals(View* view, int64_t now_ms, PassOptions options, size_t count) {
  options.max_refusals = count;
  Trial trial(view, now_ms);
  Pass pass(view, now_ms, options);
  // A pass with that many starts has not settled the order, and the real one is about to follow.
  const Plan& plan = trial.noted();
  while (!pass.has_ended() && plan.refusals.size() < count && plan.dispatches.size() < count) {
    trial.note(pass.step());
  }
  Refusals found{plan.refusals};
  if (PassState* const state = pass.state()) {
    Promises& promises = state->schedule.promises();
    promises.settle();
    for (const Claim* const claim : state->claims.of_kind(Claim::kPromise)) {
      found.latest_starts_ms[claim->job] = promises.latest_start_ms(claim->job);
    }
  }
  return found;
}

JobId first_startable(View* view, int64_t now_ms) {
  Trial trial(view, now_ms);
  // The active scheduler may keep free hosts for a job that this one knows nothing of.
  const std::vector<JobId> expedited = ready_expedited(*view);
  const auto keeps_hosts = [view](JobId id) { return still_keeps_hosts(*view, id); };
  if (!has_free_cpus(*view) || std::any_of(expedited.begin(), expedited.end(), keeps_hosts) ||
      (view->jobs().leaving() != 0 && PreemptionRights(*view, Guarantees(*view)).any())) {
    return 0;
  }
  PassOptions options;
  options.backfill = Backfill::kNone;
  options.max_refusals = 100;
  options.max_dispatches = options.max_evictors = 1;
  Pass pass(view, now_ms, options);
  trial.note(pass.step());
  const Plan& plan = trial.noted();
  if (plan.dispatches.empty()) return 0;
  const JobId first = plan.dispatches.front().job;
  const std::vector<Plan::Refused>& passed = plan.refusals;
  const auto may_keep_hosts = [view](const Plan::Refused& job) {
    return may_have_promise(*view, job);
  };
  return std::any_of(passed.begin(), passed.end(), may_keep_hosts) ? 0 : first;
}

}  // namespace xce::sched
