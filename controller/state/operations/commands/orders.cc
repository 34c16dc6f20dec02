#include "controller/state/operations/commands/orders.h"

#include <algorithm>
#include <utility>

#include "controller/state/operations/jobs/admission/admission.h"
#include "controller/state/operations/jobs/admission/base_release_0_4.h"
#include "controller/state/operations/jobs/admission/holds.h"
#include "controller/state/operations/jobs/admission/several_queues.h"
#include "controller/state/operations/jobs/attempts/attempt_log.h"
#include "controller/state/operations/jobs/attempts/attempts.h"
#include "controller/state/operations/jobs/attempts/lent_cpus.h"
#include "controller/state/operations/jobs/attempts/moves.h"
#include "controller/state/operations/jobs/attempts/pausing.h"
#include "controller/state/operations/jobs/attempts/recovery.h"
#include "model/codes/jobs.h"
#include "model/codes/reasons.h"
#include "model/codes/site.h"
#include "model/codes/unfenced.h"

namespace xce::state::controls {
namespace {

Verdict suspend(const Request& request, const Tasks& of) {
  if (is_waiting(of.job.state)) return refused(of, code::kCannotSuspendWaitingJob);
  if (is_ended(of.job.state)) return refused(of, code::kJobHasEnded);
  if (of.job.desired == Desired::kKill) return refused(of, code::kJobBeingKilled);
  const bool admin = is_administrator(request);
  if (of.job.desired == Desired::kSuspend && !admin) return unchanged();
  if (request.is_dry()) return changed();
  Job& job = own(request, of);
  const bool paused = admin && begin_pause(request.context, job);
  const bool lent = admin && request.control.lend_cpus && lend_cpus(request.context, job);
  if (job.admin_suspend && !paused && !lent) return unchanged();
  job.desired = Desired::kSuspend;
  job.admin_suspend = admin;
  job.reason = request.reason(code::kSuspendedByUser);
  request.context.touch(job);
  return changed();
}

Verdict resume(const Request& request, const Tasks& of) {
  if (is_waiting(of.job.state)) return refused(of, code::kCannotResumeWaitingJob);
  if (is_ended(of.job.state)) return refused(of, code::kCannotResumeEndedJob);
  if (of.job.desired == Desired::kKill) return refused(of, code::kJobBeingKilled);
  if (of.job.desired == Desired::kRun && of.job.state != JobState::kSuspended) return unchanged();
  if (Verdict no = check_admin_suspend(request, of); no.status) return no;
  if (request.is_dry()) return changed();
  Job& job = own(request, of);
  if (job.attempts->may_be_replaced) {
    end_pause(request.context, job, request.context.now_ms);
    edit_attempts(job, [](AttemptLog& log) { log.may_be_replaced = false; });
  }
  if (job.admin_suspend) {
    const int64_t now_ms = request.context.now_ms;
    end_pause(request.context, job, now_ms);
    edit_attempts(job, [now_ms](AttemptLog& log) { log.resumed_at_ms = now_ms; });
    take_back_free_cpus(request.context, job);
  }
  job.desired = Desired::kRun;
  job.admin_suspend = false;
  job.reason.clear();
  request.context.touch(job);
  return changed();
}

bool is_held_by_caller(const Request& request, const Job& job) {
  if (is_administrator(request)) return job.admin_hold;
  // The owner takes over a restore's hold, so that `xce release --restored` leaves it.
  const bool by_restore = request.follows(rule::kOwnerTakesOverHold) && !job.admin_hold &&
                          job.reason.is(code::kRestoredHeld);
  return is_held(job) && !by_restore;
}

void set_hold(const Request& request, Job& job) {
  (is_administrator(request) ? job.admin_hold : job.user_hold) = true;
  job.why = request.control.action == JobAction::kRequeueHold ? Why::kRequeuedHeld
            : job.admin_hold                                  ? Why::kHeldByAdmin
                                                              : Why::kHeld;
}

Verdict hold(const Request& request, const Tasks& of) {
  if (is_ended(of.job.state)) return refused(of, code::kJobHasEnded);
  const bool waits = is_waiting(of.job.state);
  if (of.job.spec.step)
    return refused(of, waits ? code::kCannotHoldStep : code::kCannotHoldStartedJob);
  if (!waits && !of.job.spec.options->calendar.empty())
    return refused(of, code::kCannotHoldRunningRecurringJob);
  if (is_held_by_caller(request, of.job)) return unchanged();
  if (request.is_dry()) return changed();
  Job& job = own(request, of);
  set_hold(request, job);
  if (!waits) {
    request.context.touch(job);
    return {true, 0, code::kHoldTakesEffectLater(label(of))};
  }
  job.reason = request.reason(code::kHeldByUser);
  apply_holds(request.context, job);
  return changed();
}

// An administrator's release also lifts the owner's hold. A job without a hold is released from the
// wait for its predecessor, but never from the wait for its own steps or its own earlier run.
Verdict release(const Request& request, const Tasks& of) {
  const Tables& tables = request.context.tables;
  if (of.job.state == JobState::kPending) return unchanged();
  const bool held = is_held(of.job), waits = is_waiting(of.job.state);
  if (is_ended(of.job.state) || (!waits && !held)) return refused(of, code::kJobNotHeld);
  if (of.job.admin_hold && !is_administrator(request))
    return refused(code::kJobHeldByAdmin(label(of)));
  if (!held && (awaits_lost_steps(of.job) || !tables.jobs.steps_of(of.first).empty()))
    return refused(of, code::kEarlierStepsStillEnding);
  if (!held && of.job.attempts->predecessor == of.job.id)
    return refused(of, code::kEarlierRunMayContinue);
  JobSpec spec = of.job.spec;
  if (waits)
    if (Result r = admit_next(request, of, {Route::kRelease, request.command.who}, spec); r.status)
      return refused(r);
  if (request.is_dry()) return changed();
  Job& job = own(request, of);
  job.user_hold = job.admin_hold = false;
  if (!waits) {
    if (is_hold(job.why)) job.why = Why::kNone;
    request.context.touch(job);
    return changed();
  }
  if (!held) job.awaits_earlier_run = false;
  request.context.tables.jobs.set_spec(job, std::move(spec));
  apply_holds(request.context, job);
  if (job.state == JobState::kPending) return changed();
  return {true, 0, code::kJobStaysHeld(job.id, job.reason)};
}

// The spec with which an ended job waits again. If the clock was set back after its end, the begin
// time of its last retry has not followed that step.
JobSpec spec_for_requeue(const ApplyContext& context, const Job& job) {
  JobSpec spec = job.spec;
  const int64_t delay_ms = last_retry_delay_ms(job), begin_ms = spec.options->begin_ms;
  if (!context.tables.follows(rule::kClockSteps) || delay_ms == 0 || job.end_ms <= context.now_ms ||
      begin_ms <= context.now_ms || begin_ms - job.end_ms > delay_ms)
    return spec;
  JobOptions options = spec.options;
  options.begin_ms = context.now_ms + std::max<int64_t>(begin_ms - job.end_ms, 0);
  spec.options = std::move(options);
  return spec;
}

// A requeue is new work, for which the caller could not have asked for a priority above 0.
void drop_raised_priority(const Request& request, JobSpec& spec) {
  if (request.follows(rule::kRequeueIsNewWork) && !may_exceed_limits(request))
    spec.priority = std::min(spec.priority, 0);
}

Verdict requeue_ended(const Request& request, const Tasks& of) {
  Tables& tables = request.context.tables;
  if (!of.job.spec.options->calendar.empty()) return refused(of, code::kCannotRequeueRecurringJob);
  if (tables.queues.count(of.job.spec.queue) == 0 && of.job.spec.options->queues.empty())
    return refused(of, code::kRequeueQueueDeleted, of.job.spec.queue);
  JobSpec spec = spec_for_requeue(request.context, of.job);
  drop_raised_priority(request, spec);
  if (Result r = admit_next(request, of, {Route::kRequeue, request.command.who, of.count}, spec);
      r.status)
    return refused(r);
  if (request.is_dry()) return changed();
  Job& job = own(request, of);
  record_attempt(tables, job);
  job.why = Why::kNone;
  job.user_hold = false;
  if (is_administrator(request)) job.admin_hold = job.admin_suspend = false;
  if (request.control.action == JobAction::kRequeueHold) set_hold(request, job);
  wait_again(request.context, job, request.reason(code::kRequeuedByUser));
  lose_place(tables, job, /*on_request=*/!tables.keeps(job, KeptMeaning::kPlaceAfterEnd));
  tables.jobs.set_spec(job, std::move(spec));
  if (request.follows(rule::kLateResults) && tables.unfenced.has(job.id))
    await_predecessor(request.context, job, job.id);
  return changed();
}

// For a user's requeue of a running job. Changes in `spec` only what the restart cannot decide.
Result admit_next_run(const Request& request, const Tasks& of, JobSpec& spec) {
  const Identity& who = request.command.who;
  const bool is_new_work = request.follows(rule::kRequeueIsNewWork);
  Admission admission{Route::kRepeat, who};
  admission.automatic = !is_new_work && !spec.options->queues.empty();
  JobSpec admitted = spec;
  if (Result r = admit_next(request, of, admission, admitted); r.status) return r;
  drop_raised_priority(request, spec);
  if (!is_new_work || who.user != spec.user) return {};
  return leave_queues_of_lost_groups(request.context.tables, who, spec);
}

// The job is admitted now so that a refusal leaves it running, and again when it has stopped.
Verdict requeue_running(const Request& request, const Tasks& of) {
  Tables& tables = request.context.tables;
  if (Verdict no = check_admin_suspend(request, of); no.status) return no;
  const bool admin = is_administrator(request);
  const bool holds = request.control.action == JobAction::kRequeueHold;
  const bool stopping = tables.requeue_wanted.contains(of.first);
  if (stopping && of.job.attempts->stop != StopCause::kPreempted && !of.job.admin_suspend &&
      (!holds || is_held_by_caller(request, of.job)))
    return unchanged();
  JobSpec spec = of.job.spec;
  if (!admin)
    if (Result r = admit_next_run(request, of, spec); r.status) return refused(r);
  if (request.is_dry()) return changed();
  tables.requeue_wanted.insert(of.first);
  Job& job = own(request, of);
  if (!admin && request.follows(rule::kRequeueIsNewWork))
    tables.jobs.set_spec(job, std::move(spec));
  job.admin_suspend = job.admin_kill = false;
  if (job.why == Why::kPreempted) job.why = Why::kNone;
  if (holds) set_hold(request, job);
  job.desired = Desired::kKill;
  if (!stopping) job.kill_signal = 0;
  job.reason = request.reason(code::kBeingRequeuedByUser);
  stop_attempt(request.context, job, StopCause::kRequeued);
  return changed();
}

Verdict requeue(const Request& request, const Tasks& of) {
  const Job& job = of.job;
  if (job.spec.step) {
    const JobId inside = job.spec.step->job;
    return refused(of, code::kCannotRequeueStep, inside);
  }
  if (is_waiting(job.state))
    return request.control.action == JobAction::kRequeueHold
               ? hold(request, of)
               : refused(of, code::kCannotRequeueWaitingJob);
  if (job.spec.options->never_again) return refused(of, code::kRequeueProhibited);
  // The record of a job that ended before 0.5 only says who killed it.
  const bool killed = job.admin_kill || (is_ended(job.state) && was_killed_by_root(job));
  const bool is_allowed = is_administrator(request) ||
                          (is_ended(job.state) && owners_have_rights_of_04(request.context.tables));
  if (killed && !is_allowed) return refused(code::kJobKilledByAdmin(label(of)));
  return is_ended(job.state) ? requeue_ended(request, of) : requeue_running(request, of);
}

}  // namespace

const Orders kOrders = {suspend, resume, hold, release, requeue};

Verdict check_admin_suspend(const Request& request, const Tasks& of) {
  if (!of.job.admin_suspend || is_administrator(request)) return {};
  return refused(code::kJobSuspendedByAdmin(label(of)));
}

}  // namespace xce::state::controls
