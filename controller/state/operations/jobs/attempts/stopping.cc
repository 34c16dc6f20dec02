#include "controller/state/operations/jobs/attempts/stopping.h"

#include <string>

#include "controller/state/operations/jobs/admission/holds.h"
#include "controller/state/operations/jobs/attempts/attempt_log.h"
#include "controller/state/operations/jobs/attempts/moves.h"
#include "controller/state/operations/jobs/steps/lost_steps_0_6.h"
#include "model/codes/reasons.h"
#include "model/codes/steps.h"
#include "model/types/verdicts.h"

namespace xce::state {

bool steps_have_grace(const Tables& tables, const Job& job) {
  return tables.follows(rule::kOneGracePeriod) || job.spec.recovery->grace_s != 0;
}

StopCause stop_cause(const Tables& tables, const Job& job) {
  if (job.attempts->stop != StopCause::kNone) return job.attempts->stop;
  if (job.desired != Desired::kKill || script_has_ended(job)) return StopCause::kNone;
  if (job.why == Why::kPreempted) return StopCause::kPreempted;
  return tables.requeue_wanted.contains(job.id) ? StopCause::kRequeued : StopCause::kCancelled;
}

void stop_steps(ApplyContext& context, const Job& job) {
  if (awaits_verdict(job)) return;
  const IdSet steps = context.tables.jobs.steps_of(job.id);  // a copy: some end here
  for (const JobId id : steps) {
    Job& step = context.tables.jobs.at(id);
    note_stopped_step(context, step);
    if (is_waiting(step.state)) {
      end_job(context, step, JobState::kKilled, context.now_ms, code::kStepJobEndedFirst(job.id));
      continue;
    }
    const bool stopping = step.desired == Desired::kKill;
    if (stopping && (step.kill_signal == kSigkill || job.kill_signal != kSigkill)) continue;
    step.desired = Desired::kKill;
    step.kill_signal = job.kill_signal;
    step.reason = code::kStepBeingKilledWithJob(job.id);
    if (job.by_verdict && !stopping) step.ended_by = job.ended_by;
    edit_attempts(step, [&job](AttemptLog& log) {
      if (log.stop == StopCause::kNone) log.stop = job.attempts->stop;
      log.lost_host = job.attempts->lost_host;
    });
    context.touch(step);
  }
}

void stop_steps_with_script(ApplyContext& context, const Job& job) {
  const bool at_once = job.kill_signal == kSigkill || job.attempts->stop == StopCause::kCancelled;
  if (job.attempts->notice_s == 0 && !is_out_of_time(job) &&
      (steps_have_grace(context.tables, job) || (at_once && job.attempts->stopping_ms != 0)))
    stop_steps(context, job);
}

void stop_attempt(ApplyContext& context, Job& job, StopCause cause, uint32_t notice_s) {
  if (!context.tables.follows(rule::kAttempts)) return;
  edit_attempts(job, [cause, notice_s](AttemptLog& log) {
    log.notice_s = notice_s;
    if (cause == StopCause::kCancelled || log.stop != StopCause::kHostLost) log.stop = cause;
    log.unconfirmed = false;
  });
  if (job.attempts->stop == StopCause::kHostLost) job.kill_signal = kSigkill;
  context.touch(job);
  if (job.spec.step) return;
  stop_steps_with_script(context, job);
  for (const JobId id : context.tables.jobs.steps_of(job.id)) {  // a kill stops the steps first
    Job& step = context.tables.jobs.at(id);
    if (step.desired == Desired::kKill) note_stopped_step(context, step);
  }
  context.unsettled.insert(job.id);
}

void preempt_attempt(ApplyContext& context, Job& job, const CodedText& reason, uint32_t notice_s) {
  if (!job.spec.options->never_again) context.tables.requeue_wanted.insert(job.id);
  if (!is_hold(job.why)) job.why = Why::kPreempted;
  job.desired = Desired::kKill;
  job.kill_signal = 0;
  job.reason = reason;
  context.touch(job);
  const bool can_notice = job.by_verdict && job.state == JobState::kRunning;
  stop_attempt(context, job, StopCause::kPreempted, can_notice ? notice_s : 0);
}

void end_notice(ApplyContext& context, Job& job) {
  if (job.attempts->notice_s != 0) stop_attempt(context, job, job.attempts->stop);
}

void kill_attempt(ApplyContext& context, Job& job) {
  if (job.kill_signal == kSigkill) return;
  job.kill_signal = kSigkill;
  end_notice(context, job);
  context.touch(job);
  stop_steps(context, job);
}

void fail_attempt(ApplyContext& context, Job& job, const std::string& host) {
  if (script_has_ended(job) && !job.attempts->unconfirmed) return;
  const StopCause before = stop_cause(context.tables, job);
  // The shepherd may have begun the stop, with SIGTERM.
  if (before == StopCause::kHostLost && job.by_verdict) kill_attempt(context, job);
  if (before == StopCause::kHostLost) return;
  edit_attempts(job, [&](AttemptLog& log) {
    log.stop = before == StopCause::kNone ? StopCause::kHostLost : before;
    if (before == StopCause::kNone || log.lost_host.empty()) log.lost_host = host;
    log.unconfirmed = false;
  });
  context.touch(job);
  context.unsettled.insert(job.id);
  if (before != StopCause::kNone) return end_notice(context, job);
  job.desired = Desired::kKill;
  job.kill_signal = kSigkill;
  job.reason = code::kBeingKilledHostLost(host);
  stop_steps(context, job);
}

void stop_for_host(Job& job, const std::string& host) {
  job.desired = Desired::kKill;
  job.kill_signal = 0;
  job.reason = code::kBeingKilledHostLost(host);
  edit_attempts(job, [&host](AttemptLog& log) {
    log.stop = StopCause::kHostLost;
    log.lost_host = host;
  });
}

}  // namespace xce::state
