#include "controller/state/operations/commands/reports.h"

#include <algorithm>
#include <csignal>  // pure: only for the numbers of signals
#include <iterator>
#include <utility>

#include "controller/state/compat/default_grace.h"
#include "controller/state/operations/commands/hosts.h"
#include "controller/state/operations/jobs/attempts/attempt_log.h"
#include "controller/state/operations/jobs/attempts/attempts.h"
#include "controller/state/operations/jobs/attempts/drains.h"
#include "controller/state/operations/jobs/attempts/early_mail.h"
#include "controller/state/operations/jobs/attempts/epilogs.h"
#include "controller/state/operations/jobs/attempts/failed_launches.h"
#include "controller/state/operations/jobs/attempts/gpu_faults.h"
#include "controller/state/operations/jobs/attempts/gpu_usage.h"
#include "controller/state/operations/jobs/attempts/late_results.h"
#include "controller/state/operations/jobs/attempts/moves.h"
#include "controller/state/operations/jobs/attempts/pausing.h"
#include "controller/state/operations/jobs/attempts/reasons.h"
#include "controller/state/operations/jobs/attempts/restored_attempts.h"
#include "controller/state/operations/jobs/attempts/signals.h"
#include "controller/state/operations/jobs/attempts/unfenced.h"
#include "controller/state/operations/jobs/attempts/verdicts.h"
#include "controller/state/operations/jobs/steps/failed_tasks.h"
#include "controller/state/operations/jobs/steps/steps.h"
#include "controller/state/operations/site/charges.h"
#include "model/codes/jobs.h"
#include "model/codes/pools.h"
#include "model/codes/reasons.h"
#include "model/codes/restores.h"
#include "model/codes/worker.h"

namespace xce::state {
namespace {

// When it happened: as the worker says, since a report may come late, but not before floor_ms nor
// in the future.
int64_t time_of(const ApplyContext& context, const Report& report, int64_t floor_ms) {
  if (report.time_ms <= 0) return context.now_ms;
  return std::min(context.now_ms, std::max(report.time_ms, floor_ms));
}

// What began while a clock that was ahead led has not begun later than this.
void began_by(Job& job, int64_t latest_ms) {
  for (int64_t* const time_ms : {&job.submit_ms, &job.eligible_ms, &job.start_ms})
    *time_ms = std::min(*time_ms, latest_ms);
}

// Returns when the script or step ended. If the timestamps disagree with the run time that the worker
// has measured, a clock was set in between, and the measured time holds.
int64_t settle_run_time(ApplyContext& context, Job& job, const Report& report) {
  constexpr int64_t kSlackMs = 2000;
  Tables& tables = context.tables;
  const int64_t told_ms =
      time_of(context, report, std::max({job.submit_ms, job.placed_ms, job.start_ms}));
  if (!tables.follows(rule::kChargeKnownTime) || job.start_ms == 0 || report.usage.wall_ms == 0 ||
      report.usage.wall_ms >= static_cast<uint64_t>(context.now_ms))
    return told_ms;
  const auto ran_ms = static_cast<int64_t>(report.usage.wall_ms);
  // What a stopped script has left running may use the rest of the grace period.
  const bool stopped = report.outcome == JobState::kKilled || report.outcome == JobState::kTimeout;
  const uint32_t grace_s = std::max(job.spec.recovery->grace_s, default_grace_s(tables.version));
  const int64_t grace_ms = stopped ? int64_t{grace_s} * 1000 : 0;
  const int64_t excess_ms = told_ms - job.start_ms - ran_ms;
  // A restore dates an unreported start at the placement. A prolog may lie in between.
  const bool start_is_guessed = is_restored(job) && job.start_ms == job.placed_ms;
  const bool fits_outage =
      excess_ms > kSlackMs &&
      (start_is_guessed || excess_ms <= int64_t{unseen_seconds(tables, job)} * 1000 + kSlackMs);
  // A host's clock may run up to 10% fast, which must not lengthen the charge.
  if (!fits_outage && excess_ms >= -kSlackMs - ran_ms / 10 && excess_ms <= kSlackMs + grace_ms)
    return told_ms;
  if (fits_outage) {
    // A part of an outage was a step forward. The job's steps have times from after it.
    const int64_t step_s = excess_ms / 1000;
    tables.ledger.move_meter(job.id, step_s);
    job.start_ms += step_s * 1000;
    if (job.placed_ms != 0) job.placed_ms += step_s * 1000;
  }
  if (job.start_ms + ran_ms <= context.now_ms + kSlackMs)
    return std::min(job.start_ms + ran_ms, context.now_ms);
  // The clock was set back while no controller could notice it.
  began_by(job, context.now_ms - ran_ms);
  if (job.placed_ms > job.start_ms) {
    if (tables.ledger.meters().count(job.id) != 0)
      tables.ledger.move_meter(job.id, job.start_ms / 1000 - job.placed_ms / 1000);
    job.placed_ms = job.start_ms;
  }
  return context.now_ms;
}

// A worker's words, at the length that everybody keeps.
std::string cut(const ApplyContext& context, const std::string& text, size_t max_bytes) {
  if (!context.tables.follows(rule::kBoundedSizes)) return text;
  return cut_text(context.tables.version, text, max_bytes);
}
CodedText message_of(const ApplyContext& context, const Report& report) {
  return context.tables.follows(rule::kBoundedSizes)
             ? bounded_reason(context.tables, report.message)
             : report.message;
}

// Of a job that a worker says has ended.
Why why_ended(const Report& report, JobState outcome, Why before) {
  if (report.why != Why::kNone) return report.why;
  switch (outcome) {
    case JobState::kTimeout: return Why::kTimeLimit;
    case JobState::kKilled: return before == Why::kPreempted ? before : Why::kNone;
    case JobState::kFailed:
      return report.exit_signal != 0 ? Why::kSignal
             : report.exit_code != 0 ? Why::kExitCode
                                     : Why::kLaunch;
    default: return Why::kNone;
  }
}

void started(ApplyContext& context, Job& job, const Report& report) {
  if (job.state != JobState::kStarting) return;
  context.tables.jobs.set_state(job, JobState::kRunning);
  job.start_ms = time_of(context, report, std::max(job.submit_ms, job.placed_ms));
  if (context.tables.follows(rule::kOrderedTimes)) began_by(job, job.start_ms);
  ++job.starts;
  note_start(context, job);
  note_mail_event(context.tables.jobs, job, kMailAtStart | kTimedMail);
  note_launch(context, job);
  if (job.admin_suspend) begin_pause(context, job);
  if (report.port != 0 && job.spec.options->free_port)
    edit_attempts(job, [&report](AttemptLog& log) { log.port = report.port; });
  if (!report.output_start.empty())
    edit_attempts(job, [&report](AttemptLog& log) { log.output_start = report.output_start; });
  if (!job.reason.is(code::kPreemptedByNotice, code::kPoolLimitReached))
    job.reason = message_of(context, report);
  job.stdout_file = cut(context, report.stdout_file, kMaxTextBytes);
  job.stderr_file = cut(context, report.stderr_file, kMaxTextBytes);
  context.touch(job);
  check_gpus_at_start(context, job);
}

// Whether the worker has forgotten the step because it reported its end before a restore.
// join_host() detects a reboot, and a new data directory if the worker has an ID for it.
bool ended_after_backup(Tables& tables, const Job& step, const ScriptEnd& end) {
  const bool restored = tables.jobs.next_id() - step.id > kRestoreJobIds;
  return restored && end.reason.is(code::kAttemptUnknownToWorker) &&
         tables.hosts.find(step.allocs.front().host)->attrs.data_dir_id != 0;
}

// Whether a step failed only because it was being stopped. srun passes the script's SIGTERM to the
// tasks, so they can end before their worker has an order to stop them.
bool ended_by_stop(const Tables& tables, const Job& step, const ScriptEnd& end) {
  const bool terminated =
      (end.why == Why::kSignal && (step.exit_signal == SIGTERM || step.exit_signal == SIGKILL)) ||
      (end.why == Why::kExitCode && step.exit_code == 128 + SIGTERM);
  if (!tables.follows(rule::kStoppedSteps) || end.outcome != JobState::kFailed || !terminated)
    return false;
  const Job* const job = tables.jobs.find(step.spec.step->job);
  if (job != nullptr && job->attempt == step.spec.step->attempt) {
    // srun also terminates the remaining tasks when one has failed.
    const TaskFailure& failure = job->attempts->first_failure;
    if (!failure.empty() && failure.step == step.spec.step->number) return false;
    if (job->attempts->stop != StopCause::kNone) return true;
  }
  return step.attempts->stop != StopCause::kNone;
}

void end_reported(ApplyContext& context, Job& job, ScriptEnd end) {
  if (!job.spec.step) {
    if (is_restored(job) && end.reason.is(code::kAttemptUnknownToWorker))
      end.reason = code::kEndedAfterBackup(job.allocs.front().host);
    return end_script(context, job, std::move(end));
  }
  Job* const owner = running_owner(context.tables, job);
  const bool lost = end.outcome == JobState::kLost;
  const bool forgotten = lost && ended_after_backup(context.tables, job, end);
  if (forgotten && !job.reason.empty()) end.reason = job.reason;
  if (lost && !forgotten && owner != nullptr && !owner->spec.recovery->no_kill)
    fail_attempt(context, *owner, job.allocs.front().host);
  if ((lost && job.attempts->stop == StopCause::kCancelled) ||
      ended_by_stop(context.tables, job, end))
    end = {JobState::kKilled, Why::kNone, end.time_ms, end.reason};
  else if (lost)
    end.why = forgotten ? Why::kNone : Why::kHostLost;
  end_job(context, job, end.outcome, end.time_ms, std::move(end.reason));
  job.why = end.why;
  add_step_usage(context, job);
  note_step_failure(context, job);
  if (end.outcome == JobState::kTimeout) stop_at_inherited_limit(context, job);
}

// Whether a failed prolog on any but the job's first host stops it.
bool needs_every_prolog(const Job& job) {
  return job.desired != Desired::kKill && !script_has_ended(job) && !job.spec.recovery->no_kill;
}

void fail_prolog_of_step(ApplyContext& context, const Job& step, const Report& report) {
  Job* const job = running_owner(context.tables, step);
  if (job != nullptr && needs_every_prolog(*job))
    fail_prolog(context, *job, message_of(context, report));
}

// The first host may be starting the script at this moment, so the attempt waits for its report.
void fail_prolog_on_other_host(ApplyContext& context, const Host& host, const Report& report) {
  if (report.site_event != SiteEvent::kPrologFailed || report.why != Why::kLaunch ||
      report.inherited || !context.tables.follows(rule::kPrologsOnEveryHost))
    return;
  const Job* const job = context.tables.jobs.find(report.site_job);
  if (job == nullptr || !has_hosts(job->state) || job->attempt != report.attempt ||
      !needs_every_prolog(*job))
    return;
  if (std::any_of(std::next(job->allocs.begin()), job->allocs.end(),
                  [&host](const Alloc& alloc) { return alloc.host == host.attrs.name; }))
    stop_for_prolog(context, context.tables.jobs.at(job->id), message_of(context, report));
}

void ended(ApplyContext& context, Job& job, const Report& report) {
  // The host could not start it, through no fault of the job's.
  const bool never_started = report.kind == NotifyKind::kFail &&
                             report.outcome == JobState::kPending &&
                             job.state == JobState::kStarting;
  const bool killed = job.desired == Desired::kKill;
  if (never_started && !killed && report.why == Why::kLaunch &&
      context.tables.follows(rule::kSitePrograms)) {
    if (!job.spec.step) return fail_prolog(context, job, message_of(context, report));
    fail_prolog_of_step(context, job, report);
  }
  if (never_started && !killed && !job.spec.step)
    return give_back(context, job, message_of(context, report));
  JobState outcome = !never_started ? report.outcome
                     : killed       ? JobState::kKilled
                                    : JobState::kFailed;
  const bool failed = report.kind == NotifyKind::kFail;
  if (!is_ended(outcome) || (failed && outcome == JobState::kCompleted)) {
    outcome = failed || report.exit_code != 0 || report.exit_signal != 0 ? JobState::kFailed
                                                                         : JobState::kCompleted;
  }
  job.exit_code = report.exit_code;
  job.exit_signal = report.exit_signal;
  if (context.tables.follows(rule::kAttempts))
    add_script_usage(context.tables, job, report.usage);
  else
    job.usage = report.usage;
  if (!report.stdout_file.empty())
    job.stdout_file = cut(context, report.stdout_file, kMaxTextBytes);
  if (!report.stderr_file.empty())
    job.stderr_file = cut(context, report.stderr_file, kMaxTextBytes);
  context.tables.jobs.add_cpu(job, report.usage.cpu_ms);
  // Before settle_run_time(), which can move the end to the present.
  if (may_have_run_again(job, outcome, time_of(context, report, 0)))
    edit_attempts(job, [](AttemptLog& log) { log.restored_ms = kEndedBeforeRestoreMs; });
  const int64_t end_ms = settle_run_time(context, job, report);
  if (job.start_ms > end_ms)
    began_by(job, end_ms - static_cast<int64_t>(std::min<uint64_t>(report.usage.wall_ms, end_ms)));
  if (context.tables.follows(rule::kAttempts))
    return end_reported(context, job,
                        {outcome, why_ended(report, outcome, job.why), end_ms,
                         message_of(context, report), report.before_stop});
  if (outcome == JobState::kLost)
    return lose_job(context, job, end_ms, message_of(context, report));
  end_job(context, job, outcome, end_ms, message_of(context, report));
  if (context.tables.requeue_wanted.erase(job.id))
    return wait_again(context, job, code::kRequeued());
  job.why = why_ended(report, outcome, job.why);
}

void ended_or_moved(ApplyContext& context, Job& job, Report report) {
  if (report.outcome == JobState::kFailed && report.why == Why::kLaunch &&
      job.state == JobState::kStarting && job.desired != Desired::kKill) {
    report.message = message_of(context, report);
    if (try_another_host(context, job, &report.message)) return;
  }
  ended(context, job, report);
}

void apply_report(ApplyContext& context, const std::string& host, const Report& report) {
  const Job* about = context.tables.jobs.find(report.job);
  if (!about || !has_hosts(about->state) || report.attempt != about->attempt ||
      about->allocs.front().host != host || script_has_ended(*about))
    return;
  // A restore leaves no attempt STARTING, so this is another attempt with the same number.
  if (report.inherited && about->state == JobState::kStarting) return;
  Job& job = context.tables.jobs.at(report.job);
  switch (report.kind) {
    case NotifyKind::kStart: return started(context, job, report);
    case NotifyKind::kFinish: return ended(context, job, report);
    case NotifyKind::kFail: return ended_or_moved(context, job, report);
    case NotifyKind::kStop:
    case NotifyKind::kResumed: {
      const bool stopped = report.kind == NotifyKind::kStop;
      const JobState from = stopped ? JobState::kRunning : JobState::kSuspended;
      if (job.state != from) return;
      context.tables.jobs.set_state(job, stopped ? JobState::kSuspended : JobState::kRunning);
      if (!job.attempts->may_be_replaced) job.reason = message_of(context, report);
      context.touch(job);
      return start_steps(context, job);
    }
    case NotifyKind::kStopping:
      return record_verdict(context, job, report, time_of(context, report, job.start_ms));
    case NotifyKind::kLeasePause: return note_lease_pauses(context, job, report.lease_paused_s);
    case NotifyKind::kChkpt: job.usage = report.usage; return context.touch(job);
    case NotifyKind::kSignalled: return confirm_signals(job, report);
  }
}

void apply_site_event(ApplyContext& context, Host& host, const Report& report) {
  if (report.site_event == SiteEvent::kGpuUsage)
    return add_gpu_usage(context, host.attrs.name, report);
  if (report.site_event == SiteEvent::kLaunchesRepaired)
    return forgive_failed_launches(context, host);
  if (report.site_event == SiteEvent::kNone || !context.tables.follows(rule::kSitePrograms)) return;
  if (report.site_event == SiteEvent::kEpilogEnded)
    end_epilog(context, host, report.site_job, report.attempt);
  else
    drain_automatically(context, host, report.message);
  fail_prolog_on_other_host(context, host, report);
}

}  // namespace

Result notify(ApplyContext& context, const Command& command, const Notify& notify) {
  if (command.who.role == Role::kController && notify.host.empty() &&
      context.tables.follows(rule::kGpuUsage)) {
    for (const Report& report : notify.items) judge_idle_gpus(context, report);
    return {};
  }
  if (command.who.role != Role::kWorker || command.who.name != notify.host)
    return refuse(code::kReportNeedsHostWorker(notify.host));
  Host* host = context.tables.hosts.find(notify.host);
  if (!host || host->is_changing_power()) return refuse(code::kReportBeforeJoin(notify.host));
  if (notify.instance != 0 && notify.instance != host->instance)
    return refuse(code::kWorkerSuperseded(notify.host));
  hear_from(context, *host);
  for (const Report& report : notify.items) {
    if (report.outbox_seq <= host->outbox_applied) continue;
    if (report.outbox_seq != host->outbox_applied + 1) break;
    host->outbox_applied = report.outbox_seq;
    if (report.kind == NotifyKind::kFinish || report.kind == NotifyKind::kFail)
      fence_run(context, *host, report.job, report.attempt);
    correct_assumed_end(context, notify.host, report);
    apply_report(context, notify.host, report);
    apply_site_event(context, *host, report);
  }
  context.outboxes[notify.host] = host->outbox_applied;
  Result result;
  result.outbox_applied = host->outbox_applied;
  return result;
}

}  // namespace xce::state
