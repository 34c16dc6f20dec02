// The orders of orders.h as they were before cluster version 0.5. Old logs are replayed with them, so
// nothing here may change, not even the length of a message.
#include "absl/strings/str_cat.h"
#include "controller/state/operations/commands/orders.h"
#include "controller/state/operations/jobs/attempts.h"
#include "controller/state/operations/jobs/moves.h"

namespace xce::state::controls {
namespace release_0_4 {
namespace {

Verdict suspend(const Request& request, const Tasks& of) {
  if (is_waiting(of.job.state)) return refused(of, ": it has not started; hold it instead");
  if (is_ended(of.job.state)) return refused(of, ": it has ended");
  if (of.job.desired == Desired::kKill) return refused(of, " and is being killed");
  const bool admin = is_administrator(request);
  if (of.job.desired == Desired::kSuspend && (!admin || of.job.admin_hold)) return unchanged();
  Job& job = own(request, of);
  job.desired = Desired::kSuspend;
  job.admin_hold = admin;
  job.reason = absl::StrCat("suspended by ", request.who);
  request.context.touch(job);
  return changed();
}

// What an administrator holds or has suspended, its owner cannot let go.
Verdict check_admin_hold(const Request& request, const Tasks& of) {
  if (!of.job.admin_hold || is_privileged(request.command.who)) return {};
  return {false, E_XCE_PERM,
          absl::StrCat(label(of), " was ", of.job.state == JobState::kHeld ? "held" : "suspended",
                       " by an administrator, so only an administrator can undo that")};
}

Verdict resume(const Request& request, const Tasks& of) {
  if (is_waiting(of.job.state))
    return refused(of, ", so it cannot be resumed; if held, release it");
  if (is_ended(of.job.state)) return refused(of, ": it has ended; requeue it to run it again");
  if (of.job.desired == Desired::kKill) return refused(of, " and is being killed");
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
  if (is_ended(of.job.state)) return refused(of, ": it has ended");
  const Why why = request.control.action == JobAction::kRequeueHold ? Why::kRequeuedHeld
                  : admin                                           ? Why::kHeldByAdmin
                                                                    : Why::kHeld;
  if (!is_waiting(of.job.state)) {
    if (!request.follows(rule::kHoldWhileRunning) || of.job.spec.step)
      return refused(of, ": it has started; suspend it instead");
    if (!of.job.spec.options->calendar.empty())
      return refused(of, " and is a recurring job; hold it after this run has finished");
    if (of.job.why == why) return unchanged();
    Job& job = own(request, of);
    job.why = why;
    request.context.touch(job);
    return {true, 0,
            absl::StrCat(label(of), " keeps running and will be held only if requeued; suspend ",
                         "it instead")};
  }
  if (of.job.spec.step) return refused(of, ", but a job step cannot be held, only killed");
  Job& job = own(request, of);
  request.context.tables.jobs.set_state(job, JobState::kHeld);
  job.why = why;
  job.admin_hold = admin;
  job.reason = absl::StrCat("held by ", request.who);
  job.eligible_ms = 0;
  request.context.touch(job);
  return changed();
}

Verdict release(const Request& request, const Tasks& of) {
  if (of.job.state == JobState::kPending) return unchanged();
  if (has_hosts(of.job.state) && is_hold(of.job.why)) {  // for later
    if (of.job.why == Why::kHeldByAdmin && !is_privileged(request.command.who))
      return {false, E_XCE_PERM,
              absl::StrCat(label(of), " is held by an administrator, and you cannot release it")};
    Job& job = own(request, of);
    job.why = Why::kNone;
    request.context.touch(job);
    return changed();
  }
  if (of.job.state != JobState::kHeld) return refused(of, ": only a held job can be released");
  if (Verdict no = check_admin_hold(request, of); no.status) return no;
  if (!request.context.tables.jobs.steps_of(of.first).empty())
    return refused(of, ": the steps of its last attempt are still ending");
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
    return refused(of, absl::StrCat(" but is a step of job ", inside,
                                    "; to run the step again, use 'xce run --job ", inside, "'"));
  }
  const bool held = request.control.action == JobAction::kRequeueHold;
  if (is_waiting(of.job.state)) return held ? hold(request, of) : refused(of, " and still waiting");
  if (of.job.spec.options->never_again)
    return refused(of, " but was submitted with an option that prohibits requeueing; resubmit it");
  if (is_ended(of.job.state)) {
    if (!of.job.spec.options->calendar.empty())
      return refused(of, " and is a recurring job, which cannot be requeued; submit again");
    if (!request.context.tables.queues.count(of.job.spec.queue))
      return refused(of, absl::StrCat(" and its queue '", of.job.spec.queue,
                                      "' no longer exists; resubmit the job"));
    Job& job = own(request, of);
    record_attempt(request.context.tables, job);
    job.why = held ? Why::kRequeuedHeld : Why::kNone;
    wait_again(request.context, job, absl::StrCat("requeued by ", request.who));
    return changed();
  }
  if (!request.context.tables.requeue_wanted.insert(of.first).second) return unchanged();
  Job& job = own(request, of);
  if (held) job.why = Why::kRequeuedHeld;
  job.desired = Desired::kKill;
  job.kill_signal = 0;
  job.reason = absl::StrCat("being requeued by ", request.who);
  request.context.touch(job);
  stop_attempt(request.context, job, StopCause::kRequeued);
  return changed();
}

}  // namespace
}  // namespace release_0_4

const Orders kOrdersOf04 = {release_0_4::suspend, release_0_4::resume, release_0_4::hold,
                            release_0_4::release, release_0_4::requeue};

}  // namespace xce::state::controls
