#include "controller/state/operations/jobs/admission/holds.h"

#include <string>
#include <utility>

#include "controller/state/operations/jobs/attempts/attempt_log.h"
#include "controller/state/operations/jobs/attempts/reasons.h"
#include "controller/state/operations/jobs/attempts/unfenced.h"
#include "controller/state/operations/site/reservations.h"
#include "model/codes/reasons.h"
#include "model/codes/unfenced.h"

namespace xce::state {
namespace {

CodedText wait_reason(const Job& job) {
  const JobId predecessor = job.attempts->predecessor;
  if (predecessor == 0 || awaits_lost_steps(job)) return code::kWaitingForEarlierSteps();
  if (predecessor == job.id) return code::kWaitingForOwnRun();
  return code::kWaitingForPredecessor(predecessor);
}

void end_wait(ApplyContext& context, Job& job) {
  job.awaits_earlier_run = false;
  if (job.attempts->predecessor != 0)
    edit_attempts(job, [](AttemptLog& log) { log.predecessor = 0; });
  apply_holds(context, job);
}

// The record that begins with this ID, if it waits for an earlier run.
Job* find_awaiting(JobTable& jobs, JobId id) {
  const Job* const job = jobs.find(id);
  const bool awaits = job != nullptr && is_waiting(job->state) && job->awaits_earlier_run;
  return awaits ? &jobs.at(job->id) : nullptr;
}

void convert_running_job(ApplyContext& context, Job& job) {
  if (job.attempts->unfenced) note_unfenced_of_04(context, job);
  const bool killed = job.desired == Desired::kKill && was_killed_by_root(job) &&
                      !context.tables.requeue_wanted.contains(job.id);
  job.admin_kill = killed;
  job.admin_suspend = job.admin_hold;
  job.admin_hold = job.why == Why::kHeldByAdmin;
  job.user_hold = is_hold(job.why) && !job.admin_hold;
}

}  // namespace

void apply_holds(ApplyContext& context, Job& job) {
  const bool pending = !is_held(job) && !job.awaits_earlier_run;
  context.tables.jobs.set_state(job, pending ? JobState::kPending : JobState::kHeld);
  job.eligible_ms = pending && job.spec.dependencies.empty() ? context.now_ms : 0;
  if (!is_held(job)) {
    job.why = pending ? why_waits(job.spec, context.now_ms) : Why::kNone;
    job.reason = pending ? CodedText() : wait_reason(job);
  } else if (job.why != Why::kRequeuedHeld) {
    job.why = job.admin_hold ? Why::kHeldByAdmin : Why::kHeld;
  }
  ++job.version;
  context.touch(job);
}

void apply_holds_after_attempt(ApplyContext& context, Job& job, CodedText reason) {
  if (std::exchange(job.admin_suspend, false)) {
    job.admin_hold = true;
    reason = extended(reason, code::kHeldAfterAdminSuspend());
  }
  job.admin_kill = false;
  job.awaits_earlier_run = !context.tables.jobs.steps_of(job.id).empty();
  if (job.attempts->predecessor != 0)
    edit_attempts(job, [](AttemptLog& log) { log.predecessor = 0; });
  apply_holds(context, job);
  if (is_held(job) || job.state == JobState::kPending) job.reason = std::move(reason);
  if (job.state != JobState::kPending) return;
  job.why = Why::kNone;
  job.eligible_ms = context.now_ms;
}

void await_predecessor(ApplyContext& context, Job& job, JobId predecessor) {
  job.awaits_earlier_run = true;
  edit_attempts(job, [predecessor](AttemptLog& log) { log.predecessor = predecessor; });
  context.tables.successors.insert({predecessor, job.id});
  apply_holds(context, job);
}

void end_waits(ApplyContext& context) {
  Tables& tables = context.tables;
  while (!context.awaited.empty()) {
    const JobId id = context.awaited.extract(context.awaited.begin()).value();
    if (!tables.jobs.steps_of(id).empty()) continue;
    if (Job* const job = find_awaiting(tables.jobs, id); job && job->attempts->predecessor == 0)
      end_wait(context, *job);
    if (may_still_run(tables, id)) continue;
    auto entry = tables.successors.lower_bound({id, 0});
    for (; entry != tables.successors.end() && entry->first == id;
         entry = tables.successors.erase(entry)) {
      Job* const job = find_awaiting(tables.jobs, entry->second);
      if (job != nullptr && job->attempts->predecessor == id) end_wait(context, *job);
    }
  }
}

// The jobs mean the same as before, so they keep their modify_index and cause no events.
void convert_holds_of_04(ApplyContext& context) {
  JobTable& jobs = context.tables.jobs;
  for (const JobId id : jobs.of_state(JobState::kHeld)) {
    Job& job = jobs.at(id);
    job.awaits_earlier_run = !jobs.steps_of(id).empty();
    job.user_hold = !job.admin_hold && (is_hold(job.why) || !job.awaits_earlier_run);
  }
  for (const JobState state : {JobState::kStarting, JobState::kRunning, JobState::kSuspended})
    for (const JobId id : jobs.of_state(state)) convert_running_job(context, jobs.at(id));
}

void hold_if_reservation_is_gone(ApplyContext& context, Job& job) {
  Tables& tables = context.tables;
  if (!tables.follows(rule::kReservationEnds) || job.spec.options->reservation.empty() ||
      !tables.follows_slurm(job) || named_reservation(tables, job.spec) != nullptr) {
    return;
  }
  JobSpec spec = job.spec;
  JobOptions options = spec.options;
  if (!is_held(job)) {
    job.user_hold = true;
    job.reason = code::kHeldReservationGone(options.reservation);
  }
  options.reservation.clear();
  spec.options = std::move(options);
  tables.jobs.set_spec(job, std::move(spec));
  apply_holds(context, job);
}

}  // namespace xce::state
