// The orders of orders.h as they were before cluster version 0.5. Old logs are replayed with them, so
// nothing here may change, not even the length of a message.
#include "controller/state/operations/commands/orders.h"
#include "controller/state/operations/jobs/attempts/attempts.h"
#include "controller/state/operations/jobs/attempts/moves.h"
#include "model/codes/jobs.h"
#include "model/codes/reasons.h"

namespace xce::state::controls {
namespace release_0_4 {
namespace {

Verdict suspend(const Request& request, const Tasks& of) {
  if (is_waiting(of.job.state)) return refused(of, code::kCannotSuspendWaitingJob);
  if (is_ended(of.job.state)) return refused(of, code::kJobHasEnded);
  if (of.job.desired == Desired::kKill) return refused(of, code::kJobBeingKilled);
  const bool admin = is_administrator(request);
  if (of.job.desired == Desired::kSuspend && (!admin || of.job.admin_hold)) return unchanged();
  Job& job = own(request, of);
  job.desired = Desired::kSuspend;
  job.admin_hold = admin;
  job.reason = request.reason(code::kSuspendedByUser);
  request.context.touch(job);
  return changed();
}

// What an administrator holds or has suspended, its owner cannot let go.
Verdict check_admin_hold(const Request& request, const Tasks& of) {
  if (!of.job.admin_hold || is_privileged(request.command.who)) return {};
  return refused(of.job.state == JobState::kHeld ? code::kJobHeldByAdmin(label(of))
                                                 : code::kJobSuspendedByAdmin(label(of)));
}

Verdict resume(const Request& request, const Tasks& of) {
  if (is_waiting(of.job.state)) return refused(of, code::kCannotResumeWaitingJob);
  if (is_ended(of.job.state)) return refused(of, code::kCannotResumeEndedJob);
  if (of.job.desired == Desired::kKill) return refused(of, code::kJobBeingKilled);
  if (of.job.desired == Desired::kRun && of.job.state != JobState::kSuspended) return unchanged();
  if (Verdict no = check_admin_hold(request, of); no.status) return no;
  Job& job = own(request, of);
  job.desired = Desired::kRun;
  job.admin_hold = false;
  job.reason.clear();
  request.context.touch(job);
  return changed();
}

Verdict hold(const Request& request, const Tasks& of) {
  const bool admin = is_administrator(request);
  if (of.job.state == JobState::kHeld && (!admin || of.job.admin_hold)) return unchanged();
  if (is_ended(of.job.state)) return refused(of, code::kJobHasEnded);
  const Why why = request.control.action == JobAction::kRequeueHold ? Why::kRequeuedHeld
                  : admin                                           ? Why::kHeldByAdmin
                                                                    : Why::kHeld;
  if (!is_waiting(of.job.state)) {
    if (!request.follows(rule::kHoldWhileRunning) || of.job.spec.step)
      return refused(of, code::kCannotHoldStartedJob);
    if (!of.job.spec.options->calendar.empty())
      return refused(of, code::kCannotHoldRunningRecurringJob);
    if (of.job.why == why) return unchanged();
    Job& job = own(request, of);
    job.why = why;
    request.context.touch(job);
    return {true, 0, code::kHoldTakesEffectLater(label(of))};
  }
  if (of.job.spec.step) return refused(of, code::kCannotHoldStep);
  Job& job = own(request, of);
  request.context.tables.jobs.set_state(job, JobState::kHeld);
  job.why = why;
  job.admin_hold = admin;
  job.reason = request.reason(code::kHeldByUser);
  job.eligible_ms = 0;
  request.context.touch(job);
  return changed();
}

Verdict release(const Request& request, const Tasks& of) {
  if (of.job.state == JobState::kPending) return unchanged();
  if (has_hosts(of.job.state) && is_hold(of.job.why)) {  // for later
    if (of.job.why == Why::kHeldByAdmin && !is_privileged(request.command.who))
      return refused(code::kReleaseNeedsAdmin(label(of)));
    Job& job = own(request, of);
    job.why = Why::kNone;
    request.context.touch(job);
    return changed();
  }
  if (of.job.state != JobState::kHeld) return refused(of, code::kJobNotHeld);
  if (Verdict no = check_admin_hold(request, of); no.status) return no;
  if (!request.context.tables.jobs.steps_of(of.first).empty())
    return refused(of, code::kEarlierStepsStillEnding);
  Job& job = own(request, of);
  request.context.tables.jobs.set_state(job, JobState::kPending);
  job.why = why_waits(job.spec, request.context.now_ms);
  job.admin_hold = false;
  job.reason.clear();
  job.eligible_ms = job.spec.dependencies.empty() ? request.context.now_ms : 0;
  request.context.touch(job);
  return changed();
}

Verdict requeue(const Request& request, const Tasks& of) {
  if (of.job.spec.step) {
    const JobId inside = of.job.spec.step->job;
    return refused(of, code::kCannotRequeueStep, inside);
  }
  const bool held = request.control.action == JobAction::kRequeueHold;
  if (is_waiting(of.job.state))
    return held ? hold(request, of) : refused(of, code::kCannotRequeueWaitingJob);
  if (of.job.spec.options->never_again) return refused(of, code::kRequeueProhibited);
  if (is_ended(of.job.state)) {
    if (!of.job.spec.options->calendar.empty())
      return refused(of, code::kCannotRequeueRecurringJob);
    if (!request.context.tables.queues.count(of.job.spec.queue))
      return refused(of, code::kRequeueQueueDeleted, of.job.spec.queue);
    Job& job = own(request, of);
    record_attempt(request.context.tables, job);
    job.why = held ? Why::kRequeuedHeld : Why::kNone;
    wait_again(request.context, job, request.reason(code::kRequeuedByUser));
    return changed();
  }
  if (!request.context.tables.requeue_wanted.insert(of.first).second) return unchanged();
  Job& job = own(request, of);
  if (held) job.why = Why::kRequeuedHeld;
  job.desired = Desired::kKill;
  job.kill_signal = 0;
  job.reason = request.reason(code::kBeingRequeuedByUser);
  request.context.touch(job);
  stop_attempt(request.context, job, StopCause::kRequeued);
  return changed();
}

}  // namespace
}  // namespace release_0_4

const Orders kOrdersOf04 = {release_0_4::suspend, release_0_4::resume, release_0_4::hold,
                            release_0_4::release, release_0_4::requeue};

}  // namespace xce::state::controls
