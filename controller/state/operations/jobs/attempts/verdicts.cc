#include "controller/state/operations/jobs/attempts/verdicts.h"

#include <csignal>  // pure: only for the numbers of signals
#include <string>

#include "controller/state/operations/jobs/attempts/attempt_log.h"
#include "controller/state/operations/jobs/attempts/notices.h"
#include "controller/state/operations/jobs/attempts/stopping.h"
#include "controller/state/operations/jobs/steps/steps.h"
#include "model/codes/reasons.h"
#include "model/types/verdicts.h"

namespace xce::state {
namespace {

void stop_at_time_limit(ApplyContext& context, Job& job) {
  job.desired = Desired::kKill;
  job.kill_signal = 0;
  job.reason = code::kBeingKilledTimeLimit();
  stop_attempt(context, job, StopCause::kTimeLimit);
}

// The step of a job's ssh logins gets no signal.
void begin_notice(ApplyContext& context, Job& job) {
  warn_steps(context, job, SIGTERM);
  if (!context.tables.follows(rule::kUndisturbedNotice)) return;
  for (const JobId id : context.tables.jobs.steps_of(job.id)) {
    const Job& step = *context.tables.jobs.find(id);
    if (has_hosts(step.state) && step.spec.options->launch != Launch::kHold)
      return edit_attempts(job, [](AttemptLog& log) { log.disturbed = true; });
  }
}

// See earliest_timeout_s(). A step may know of a raise that the script's host has missed.
void let_steps_time_out(ApplyContext& context, const Job& job) {
  for (const JobId id : context.tables.jobs.steps_of(job.id)) {
    Job& step = context.tables.jobs.at(id);
    edit_attempts(step, [&job](AttemptLog& log) { log.stopping_ms = job.attempts->stopping_ms; });
    if (is_out_of_time(job) && has_hosts(step.state)) end_time_of_step(context, step);
    context.touch(step);
  }
}

}  // namespace

void record_verdict(ApplyContext& context, Job& job, const Report& report, int64_t time_ms) {
  const bool is_first = job.attempts->stopping_ms == 0;
  if (!job.by_verdict || (!is_first && report.in_notice)) return;
  edit_attempts(job, [&](AttemptLog& log) {
    if (is_first) log.stopping_ms = time_ms;
    if (!report.in_notice) log.notice_s = 0;
  });
  context.touch(job);
  if (job.desired != Desired::kKill) {
    if (report.stop_cause == StopCause::kTimeLimit) stop_at_time_limit(context, job);
    if (report.stop_cause == StopCause::kHostLost) {
      const bool is_known = context.tables.hosts.find(report.stop_host) != nullptr;
      stop_for_host(job, is_known ? report.stop_host : job.allocs.front().host);
    }
  }
  if (job.attempts->notice_s != 0) return begin_notice(context, job);
  let_steps_time_out(context, job);
  if (job.desired == Desired::kKill)  // a restore may have lost the order
    stop_steps_with_script(context, job);
}

void stop_at_inherited_limit(ApplyContext& context, const Job& step) {
  Job* const job = running_owner(context.tables, step);
  if (job != nullptr && step.by_verdict && job->desired != Desired::kKill &&
      !script_has_ended(*job) && !has_own_time_limit(step.spec) &&
      !knows_verdicts(context.tables, step))
    stop_at_time_limit(context, *job);
}

}  // namespace xce::state
