// If the script exited first, its result counts, and the controllers withdraw their order to
// preempt the job or to restart it as hung. An order that was caused by a lost host or a failed
// prolog is withdrawn only if the script succeeded.
//
// `srun` passes SIGTERM on to its tasks. So if a step dies from SIGTERM or SIGKILL, or exits with
// 143, after an order to stop the job, its state is `KILLED`. The exception is a step that was the
// first to fail in its attempt.
//
// To stop a job, the worker sends the signal in the job's field `kill_signal`, which the
// controllers can later change to SIGKILL. If the script ends early, its steps may use the rest of
// the grace period. The shepherd runs the timer for a notice of preemption.
//
// The state machine stores the contents of a job's `/etc/hosts` with the job's attempt and steps,
// so a worker does not need the records of other hosts.
#include "controller/state/operations/jobs/attempts/attempts.h"

#include <algorithm>
#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "common/base/check.h"
#include "controller/state/operations/jobs/admission/admission.h"
#include "controller/state/operations/jobs/admission/holds.h"
#include "controller/state/operations/jobs/attempts/assumed_ends.h"
#include "controller/state/operations/jobs/attempts/attempt_log.h"
#include "controller/state/operations/jobs/attempts/epilogs.h"
#include "controller/state/operations/jobs/attempts/gpu_faults.h"
#include "controller/state/operations/jobs/attempts/gpu_usage.h"
#include "controller/state/operations/jobs/attempts/moves.h"
#include "controller/state/operations/jobs/attempts/notices.h"
#include "controller/state/operations/jobs/attempts/outages.h"
#include "controller/state/operations/jobs/attempts/reasons.h"
#include "controller/state/operations/jobs/attempts/recovery.h"
#include "controller/state/operations/jobs/attempts/restored_attempts.h"
#include "controller/state/operations/jobs/steps/failed_tasks.h"
#include "controller/state/operations/jobs/steps/lost_steps_0_6.h"
#include "controller/state/operations/site/attempt_tallies.h"
#include "controller/state/tables/roles.h"
#include "model/codes/devices.h"
#include "model/codes/jobs.h"
#include "model/codes/pools.h"
#include "model/codes/reasons.h"
#include "model/codes/restores.h"
#include "model/codes/steps.h"
#include "model/codes/worker.h"
#include "model/types/attempt_numbers.h"
#include "model/types/attempts.h"
#include "model/types/cpu_time.h"
#include "model/types/gpu_devices.h"
#include "model/types/gpu_series.h"
#include "model/types/host_names.h"
#include "model/types/precedence.h"

namespace xce::state {
namespace {

bool grants_grace(const Tables& tables, const Job& job) {
  return steps_have_grace(tables, job) && job.desired == Desired::kKill && job.kill_signal == 0;
}

// Whether the attempt is being stopped for a GPU (gpu_faults.h), before its script has ended.
bool has_failed_gpu(const Job& job) {
  return job.attempts->stop == StopCause::kHostLost && job.attempts->outcome_why == Why::kHostLost;
}

// Whether a failed GPU could have made the script end like this.
bool may_hide_gpu_fault(const Job& job, const ScriptEnd& end) {
  return end.outcome == JobState::kFailed && has_known_gpus(job.allocs) &&
         (end.why == Why::kExitCode || end.why == Why::kSignal);
}

// Whether a lost host could have caused this end of a script.
bool may_hide_lost_host(const Job& job, const ScriptEnd& end) {
  return end.outcome == JobState::kFailed && job.allocs.size() > 1 && !job.spec.recovery->no_kill &&
         (end.why == Why::kExitCode || end.why == Why::kSignal);
}

bool waits_for_steps(const Tables& tables, const Job& job) {
  const IdSet& steps = tables.jobs.steps_of(job.id);
  if (steps.empty()) return false;
  if (keeps_hosts(job)) return true;
  return grants_grace(tables, job) && std::any_of(steps.begin(), steps.end(), [&tables](JobId id) {
           const Job& step = *tables.jobs.find(id);
           return has_hosts(step.state) && is_reachable(tables, step.allocs.front().host);
         });
}

// Whether the order to stop the job may have killed one of its steps.
bool stop_reached_a_step(const JobTable& jobs, const Job& job) {
  const IdSet& steps = jobs.all_steps_of(job.id);
  return std::any_of(steps.begin(), steps.end(), [&](JobId id) {
    const Job& step = *jobs.find(id);
    return step.spec.step->attempt == job.attempt && step.attempts->stop == job.attempts->stop &&
           (step.state == JobState::kKilled || has_hosts(step.state));
  });
}

// Whether the script has exited after a verdict, but without a signal from its shepherd. Only a
// notice of preemption allows that.
bool exited_in_notice(const Tables& tables, const Job& job, const ScriptEnd& end) {
  return tables.follows(rule::kUndisturbedNotice) && job.attempts->stopping_ms != 0 &&
         (end.outcome == JobState::kCompleted || end.outcome == JobState::kFailed);
}

// Such a script keeps its result, unless it may have exited because of what its steps got. They get
// SIGTERM when the notice begins, and are stopped as soon as the controllers end it.
void settle_exit_in_notice(Job& job, ScriptEnd* end) {
  const AttemptLog& log = job.attempts;
  if (log.notice_s != 0 && !log.disturbed)
    edit_attempts(job, [](AttemptLog& edited) { edited.stopping_ms = 0; });
  else if (end->why != Why::kMemory && end->why != Why::kProcesses)
    *end = {JobState::kKilled, Why::kNone, end->time_ms, {}};
}

// Whether the script ended on its own before the controllers' order to stop it arrived. A worker
// reports a script that it has stopped as KILLED.
bool ended_before_stop(const Tables& tables, const Job& job, JobState outcome) {
  const StopCause stop = job.attempts->stop;
  // A lost host makes scripts fail, so only a success is certainly the script's own.
  if (stop == StopCause::kHostLost) return outcome == JobState::kCompleted;
  if (stop == StopCause::kTimeLimit) return job.by_verdict && outcome == JobState::kCompleted;
  if (stop != StopCause::kPreempted && stop != StopCause::kHung) return false;
  if (job.attempts->stopping_ms != 0) return outcome == JobState::kTimeout;
  return outcome == JobState::kCompleted || outcome == JobState::kTimeout ||
         (outcome == JobState::kFailed && !stop_reached_a_step(tables.jobs, job));
}

// Takes back the controllers' own order to stop a job. A user's request to requeue it stays.
void withdraw_stop(Tables& tables, Job& job) {
  if (job.attempts->stop == StopCause::kPreempted) tables.requeue_wanted.erase(job.id);
  const bool requested = tables.requeue_wanted.contains(job.id);
  edit_attempts(job, [requested](AttemptLog& log) {
    log.stop = requested ? StopCause::kRequeued : StopCause::kNone;
  });
  if (job.why == Why::kPreempted) job.why = Why::kNone;
  if (requested) return;
  job.desired = Desired::kRun;
  job.kill_signal = 0;
}

// Whether the attempt is being stopped for a failed prolog, and its script has not ended yet.
bool awaits_prolog_verdict(const Tables& tables, const Job& job) {
  return tables.follows(rule::kPrologsOnEveryHost) && job.attempts->outcome_why == Why::kLaunch &&
         !script_has_ended(job);
}

void requeue_held(Tables& tables, Job& job) {
  job.user_hold = true;
  tables.requeue_wanted.insert(job.id);
}

// A failed prolog fails the attempt, unless the script has completed before it could be stopped.
// Until that is known, any hold or request to requeue the job is a user's.
void apply_prolog_failure(Tables& tables, Job& job, ScriptEnd* end) {
  if (awaits_prolog_verdict(tables, job)) {
    if (end->outcome == JobState::kCompleted) {
      if (job.ended_by == 0 && !job.admin_kill) withdraw_stop(tables, job);
      return;
    }
    if (job.attempts->stop != StopCause::kCancelled) requeue_held(tables, job);
  }
  *end = {JobState::kFailed, Why::kLaunch, end->time_ms, job.attempts->outcome_reason};
}

// The job's AttemptLog::expedited_ms once the current attempt is over.
uint64_t expedited_ms_after(const ApplyContext& context, const Job& job) {
  if (!context.tables.follows(rule::kBoundedPrecedence) || !keeps_hosts(job)) return 0;
  const int64_t since_ms = job.placed_ms != 0 ? job.placed_ms : job.start_ms;
  const int64_t held_ms = since_ms == 0 ? 0 : std::max<int64_t>(context.now_ms - since_ms, 0);
  return job.attempts->expedited_ms + static_cast<uint64_t>(held_ms);
}

// How the attempt ends: as its script did, unless the controllers stopped it for a fault.
ScriptEnd verdict_on(const Job& job) {
  const AttemptLog& log = job.attempts;
  ScriptEnd end{log.outcome, log.outcome_why, log.outcome_ms, log.outcome_reason};
  if (log.stop == StopCause::kHostLost && end.outcome != JobState::kLost) {
    end.outcome = JobState::kLost;
    end.reason = code::kHostLost(log.lost_host);
  } else if (log.stop == StopCause::kHung && end.outcome != JobState::kCompleted) {
    end.outcome = JobState::kTimeout;
    end.why = Why::kHung;
    end.reason = code::kNoProgress(job.spec.recovery->progress_timeout_s);
  } else if (log.stop == StopCause::kCancelled && end.outcome == JobState::kLost) {
    end.outcome = JobState::kKilled;
    end.why = Why::kNone;
  } else if (log.stop == StopCause::kPreempted &&
             (end.outcome == JobState::kKilled || end.outcome == JobState::kLost)) {
    end.outcome = JobState::kKilled;
    end.why = Why::kPreempted;
  }
  if (end.outcome == JobState::kLost) end.why = Why::kHostLost;
  return end;
}

// Such a job ends with `desired` as before 0.7, when only its worker enforced its time limit.
// Recovery options, an epilog and the end of a reservation led to an order even then.
bool only_ran_out_of_time(const Job& job, const ScriptEnd& end) {
  return job.by_verdict && job.attempts->stop == StopCause::kTimeLimit &&
         job.spec.recovery.empty() && !is_completing(job) &&
         !end.reason.is(code::kStoppedAtReservationEnd);
}

// Listings show the stored result during the epilogs, so this cannot wait for verdict_on().
void note_time_limit(const Job& job, ScriptEnd* end) {
  const std::string& reservation = job.spec.options->reservation;
  if (job.attempts->stop != StopCause::kTimeLimit || (reservation.empty() && !job.by_verdict) ||
      end->outcome == JobState::kCompleted || end->outcome == JobState::kTimeout)
    return;
  end->outcome = JobState::kTimeout;
  end->why = Why::kTimeLimit;
  end->reason = reservation.empty() || job.reason.is(code::kBeingKilledTimeLimit)
                    ? code::kEndedAtTimeLimit(job.spec.time_limit_s)
                    : code::kStoppedAtReservationEnd(reservation);
}

void coarsen_gpu_usage(size_t intervals, Attempt* attempt) {
  GpuUsage usage = attempt->gpu_usage;
  coarsen(intervals, &usage);
  attempt->gpu_usage = std::move(usage);
}

std::string healthy_hosts(const Job& job) {
  std::vector<std::string> hosts;
  for (const Alloc& alloc : job.allocs)
    if (alloc.host != job.attempts->lost_host) hosts.push_back(alloc.host);
  return fold(hosts);
}

// They were met when the job started. A later requeue of the other jobs must not stop its restart.
void drop_met_dependencies(JobTable& jobs, Job& job) {
  if (job.spec.dependencies.empty()) return;
  std::vector<Dependency> kept;
  for (const Dependency& dependency : job.spec.dependencies)
    if (dependency.kind == DependencyKind::kSingleton) kept.push_back(dependency);
  JobSpec spec = job.spec;
  spec.dependencies = std::move(kept);
  jobs.set_spec(job, std::move(spec));
}

// The peak memory of a step on all its hosts, once the last of its records has ended.
uint64_t peak_memory_of_step_kb(const JobTable& jobs, const Job& step) {
  if (step.array_id == 0) return step.usage->peak_memory_kb;
  const IdSet& alive = jobs.steps_of(step.spec.step->job);
  const auto next = alive.lower_bound(step.array_id);
  if (next != alive.end() && jobs.find(*next)->array_id == step.array_id)
    return step.usage->peak_memory_kb;
  uint64_t sum_kb = 0;
  for (const JobId id : jobs.of_array(step.array_id))
    sum_kb += jobs.find(id)->usage->peak_memory_kb;
  return sum_kb;
}

// Release 0.3 did not add the usage of steps to their job. If one of an attempt's steps ended under
// it, the job's usage stays that of its script, and clients add up the steps as they did then.
bool lacks_earlier_steps(const Tables& tables, const Job& job, const Job* just_ended) {
  if (!tables.follows(rule::kKeepUsageOf03) || job.placed_ms != 0 || job.attempts->usage_has_steps)
    return false;
  std::set<uint32_t> numbers;
  if (just_ended != nullptr) numbers.insert(just_ended->spec.step->number);
  for (const JobId id : tables.jobs.steps_of(job.id))
    numbers.insert(tables.jobs.find(id)->spec.step->number);
  return numbers.size() < job.steps;
}

Result store_checkpoint(ApplyContext& context, Job& job, const std::string& path) {
  if (path.empty() || path.size() > kMaxCheckpointBytes || path.find('\0') != std::string::npos)
    return refuse(code::kInvalidCheckpointPath(kMaxCheckpointBytes));
  edit_attempts(job, [&](AttemptLog& log) {
    log.checkpoint = path;
    log.checkpoint_attempt = job.attempt;
    log.checkpoint_ms = log.progress_ms = context.now_ms;
  });
  context.touch(job);
  return {};
}

}  // namespace

void record_attempt(const Tables& tables, Job& job) {
  if (!tables.follows(rule::kAttempts) || job.allocs.empty()) return;
  Attempt attempt = current_attempt(job);
  coarsen_gpu_usage(kMaxEarlierGpuIntervals, &attempt);
  const size_t most =
      tables.follows(rule::kLongAttemptLog) ? kMaxEarlierAttempts : kMaxDetailedAttempts;
  edit_attempts(job, [&attempt, most](AttemptLog& log) {
    // An attempt that is recorded twice is also counted twice.
    XCE_CHECK(log.earlier.empty() || log.earlier.back().number < attempt.number);
    if (log.first_start_ms == 0) log.first_start_ms = attempt.start_ms;
    log.useful_ms += useful_ms(attempt);
    log.earlier_cpu_ms += attempt.usage.cpu_ms;
    if (log.earlier.size() >= most) log.earlier.erase(log.earlier.begin());
    if (log.earlier.size() >= kMaxDetailedAttempts) {
      Attempt& old = log.earlier[log.earlier.size() - kMaxDetailedAttempts];
      old.reason.clear();
      old.devices.clear();
      coarsen_gpu_usage(1, &old);
    }
    log.earlier.push_back(std::move(attempt));
  });
}

void end_script(ApplyContext& context, Job& job, ScriptEnd end) {
  note_assumed_end(context, job);
  if (exited_in_notice(context.tables, job, end)) settle_exit_in_notice(job, &end);
  const bool lost_step =
      ended_after_lost_step(context.tables.jobs, job, end.time_ms, end.before_stop);
  // Its worker would have reported the same if the order had arrived in time.
  if (lost_step && end.outcome == JobState::kCompleted) end.outcome = JobState::kKilled;
  if (job.attempts->outcome_why == Why::kLaunch && context.tables.follows(rule::kSitePrograms))
    apply_prolog_failure(context.tables, job, &end);
  if (end.outcome != JobState::kCompleted && is_stopped_for_idle_gpus(job))
    end.reason = job.attempts->outcome_reason;
  if (end.outcome == JobState::kLost) fail_attempt(context, job, job.allocs.front().host);
  if (context.tables.follows(rule::kOwnEndWins) &&
      !(lost_step && end.outcome == JobState::kFailed) &&
      ended_before_stop(context.tables, job, end.outcome)) {
    withdraw_stop(context.tables, job);
    // A GPU fault is ignored while the job is being stopped.
    if (end.outcome == JobState::kFailed) check_gpus_at_start(context, job);
  }
  if (end.outcome == JobState::kKilled && died_of_warning(context, job))
    end = {JobState::kFailed, Why::kSignal, end.time_ms,
           code::kEndedBySignal(uint32_t{job.exit_signal},
                                "the warning that a host is about to go away")};
  const bool by_its_own_exit = end.why == Why::kExitCode || end.why == Why::kSignal;
  if (end.outcome == JobState::kFailed && by_its_own_exit && preempt_if_warned(context, job))
    end = {JobState::kKilled, Why::kPreempted, end.time_ms, job.reason};
  if (end.outcome == JobState::kKilled &&
      job.reason.is(code::kPreemptedByNotice, code::kPoolLimitReached))
    end.reason = job.reason;
  const StopCause stop = stop_cause(context.tables, job);
  if (has_failed_gpu(job))
    end = {JobState::kLost, Why::kHostLost, end.time_ms, job.attempts->outcome_reason};
  if (stop == StopCause::kPreempted && end.outcome == JobState::kKilled &&
      job.spec.options->never_again && context.tables.follows(rule::kKeepPreemptionReason))
    end.reason = job.reason;
  const bool may_blame_gpu = may_hide_gpu_fault(job, end);
  const bool unconfirmed =
      stop == StopCause::kNone && (may_blame_gpu || may_hide_lost_host(job, end));
  const bool timed_out = stop == StopCause::kNone && end.outcome == JobState::kTimeout;
  note_time_limit(job, &end);
  edit_attempts(job, [&](AttemptLog& log) {
    log.stop = timed_out ? StopCause::kTimeLimit : stop;
    log.unconfirmed = unconfirmed;
    log.notice_s = 0;
    log.outcome = end.outcome;
    const bool step_ran_out = log.outcome_why == Why::kMemory && end.outcome == JobState::kFailed;
    log.outcome_why = step_ran_out ? Why::kMemory : end.why;
    log.outcome_ms = end.time_ms;
    log.outcome_reason = std::move(end.reason);
    if (step_ran_out && log.outcome_reason.empty() &&
        context.tables.follows(rule::kStepMemoryFailures))
      log.outcome_reason = code::kStepOutOfMemory();
  });
  context.unsettled.insert(job.id);
  const bool stops_steps = context.tables.follows(rule::kOneGracePeriod) &&
                           job.attempts->stop != StopCause::kNone &&
                           !context.tables.jobs.steps_of(job.id).empty();
  if (!unconfirmed && !stops_steps && job.spec.recovery.empty())
    return;  // as with most: it is over
  if (stop == StopCause::kNone) {
    job.desired = Desired::kKill;
    job.kill_signal = timed_out ? 0 : kSigkill;
    job.reason = unconfirmed ? code::kCheckingForLostHost() : code::kWaitingForStepsToEnd();
    if (may_blame_gpu) job.reason = code::kCheckingForFailedGpu();
  }
  if (!grants_grace(context.tables, job)) job.kill_signal = kSigkill;
  context.touch(job);
  stop_steps(context, job);
  if (unconfirmed) blame_unreachable_host(context, job);
}

void stop_for_prolog(ApplyContext& context, Job& job, const CodedText& reason) {
  const bool restarts = !job.spec.options->never_again;
  if (restarts && !context.tables.follows(rule::kPrologsOnEveryHost))
    requeue_held(context.tables, job);
  job.desired = Desired::kKill;
  job.kill_signal = 0;
  job.reason = reason;
  edit_attempts(job, [&reason](AttemptLog& log) {  // end_script() keeps these
    log.outcome_why = Why::kLaunch;
    log.outcome_reason = reason;
  });
  stop_attempt(context, job, restarts ? StopCause::kRequeued : StopCause::kCancelled);
}

void fail_prolog(ApplyContext& context, Job& job, const CodedText& reason) {
  stop_for_prolog(context, job, reason);
  if (job.state != JobState::kStarting) return;
  // As in Slurm, the attempt counts as a start.
  job.start_ms = job.placed_ms != 0 ? std::min(job.placed_ms, context.now_ms) : context.now_ms;
  ++job.starts;
  job.exit_code = 1;
  end_script(context, job, {JobState::kFailed, Why::kLaunch, context.now_ms, reason});
}

void finish_attempt(ApplyContext& context, Job& job) {
  ScriptEnd end = verdict_on(job);
  const bool requested = context.tables.requeue_wanted.erase(job.id) != 0;
  // A requeue or preemption of a --no-kill job that has lost a host waits for that host's steps.
  const bool awaits_proof = requested && job.spec.recovery->no_kill && job.attempts->unfenced &&
                            context.tables.unfenced.has(job.id, job.attempt);
  if (awaits_proof) edit_attempts(job, [](AttemptLog& log) { log.unfenced = false; });
  Restart restart = decide_restart(context.tables, job, end.outcome, end.why, requested);
  if (restart.wanted && !is_held(job) && may_have_run_again(job, end.outcome, end.time_ms)) {
    job.user_hold = true;
    restart.reason = code::kRestoredAttemptHeld("");
  }
  const Why hold = is_hold(job.why) ? job.why : Why::kNone;
  const std::string kept_hosts = restart.wanted && keeps_hosts(job) ? healthy_hosts(job) : "";
  const uint64_t expedited_ms = expedited_ms_after(context, job);
  if (job.attempts->stop == StopCause::kNone || only_ran_out_of_time(job, end)) {
    job.desired = Desired::kRun;  // nobody asked to stop it
    job.kill_signal = 0;
  }
  edit_attempts(job, [](AttemptLog& log) {
    log.unconfirmed = false;
    log.outcome = JobState::kPending;
    log.outcome_why = Why::kNone;
    log.outcome_ms = 0;
    log.outcome_reason.clear();
  });
  if (!restart.refusal.empty()) end.reason = extended(end.reason, restart.refusal);
  end_job(context, job, end.outcome, end.time_ms, end.reason, restart.wanted);
  job.why = end.why;
  if (is_completing(job)) edit_attempts(job, [](AttemptLog& log) { log.completing_ms = 0; });
  if (!restart.wanted) return;
  record_attempt(context.tables, job);
  job.why = hold;
  const bool automatic = !requested || job.attempts->stop == StopCause::kPreempted;
  const Job ended = job;
  wait_again(context, job,
             restart.reason.empty() ? code::kRequeuedAfter(end.reason) : restart.reason);
  if (automatic) keep_assumption(ended, job);
  edit_attempts(job, [&](AttemptLog& log) {
    log.kept_hosts = kept_hosts;
    log.expedited_ms = expedited_ms;
  });
  if (requested && end.why == Why::kLaunch && is_held(job) &&
      context.tables.follows(rule::kSitePrograms))
    job.reason = end.reason;
  if (awaits_proof) await_predecessor(context, job, job.id);
  if (automatic && context.tables.follows(rule::kAdmitOnEveryRoute))
    drop_met_dependencies(context.tables.jobs, job);
  if (restart.retry) prepare_retry(context, job, end.why);
  if (restart.retry) avoid_failed_hosts(context, job);
  if (requested) {
    const bool on_request = !automatic && end.why != Why::kLaunch;
    lose_place(context.tables, job,
               on_request && !context.tables.keeps(job, KeptMeaning::kPlaceOnRequeue));
  }
  const bool repeats = restart.retry || end.why == Why::kHung;
  admit_or_hold(context, job, repeats && !requested ? Route::kRepeat : Route::kRestart);
}

void settle_attempts(ApplyContext& context) {
  while (!context.unsettled.empty()) {
    const JobId id = context.unsettled.extract(context.unsettled.begin()).value();
    Job& job = context.tables.jobs.at(id);
    if (has_hosts(job.state) && script_has_ended(job) && !job.attempts->unconfirmed &&
        (is_completing(job) || !waits_for_steps(context.tables, job)) &&
        !await_epilogs(context, job))
      finish_attempt(context, job);
  }
}

void add_script_usage(const Tables& tables, Job& job, const Usage& usage) {
  if (job.steps != 0 && !lacks_earlier_steps(tables, job, nullptr))
    edit_attempts(job, [&usage](AttemptLog& log) {
      log.usage_has_steps = true;
      log.script_usage = usage;
    });
  Usage sum = usage;
  add_cpu_time(job.usage, &sum);
  sum.peak_memory_kb = std::max(job.usage->peak_memory_kb, usage.peak_memory_kb);
  job.usage = sum;
}

// The job is not touched: an event for each step would go to all of its hosts.
void add_step_usage(ApplyContext& context, const Job& step) {
  JobTable& jobs = context.tables.jobs;
  const Job* const owner = jobs.find(step.spec.step->job);
  if (owner == nullptr || owner->attempt != step.spec.step->attempt) return;
  Job& job = jobs.at(owner->id);
  const uint64_t peak_kb = peak_memory_of_step_kb(jobs, step);
  const auto with_step = [&](Usage usage) {
    add_cpu_time(step.usage, &usage);
    usage.peak_memory_kb = std::max(usage.peak_memory_kb, peak_kb);
    return usage;
  };
  if (!job.allocs.empty()) {
    if (!lacks_earlier_steps(context.tables, job, &step)) {
      tally_late_step(context.tables, job, with_step(job.usage));
      job.usage = with_step(job.usage);
      if (!job.attempts->usage_has_steps)
        edit_attempts(job, [](AttemptLog& log) { log.usage_has_steps = true; });
    }
    if (step.why == Why::kMemory && has_hosts(job.state) && !has_failed_gpu(job) &&
        !awaits_prolog_verdict(context.tables, job) &&
        (job.spec.recovery->retry_memory_percent != 0 ||
         context.tables.follows(rule::kStepMemoryFailures)) &&
        (!script_has_ended(job) || job.attempts->unconfirmed))
      edit_attempts(job, [](AttemptLog& log) { log.outcome_why = Why::kMemory; });
  } else if (!job.attempts->earlier.empty()) {
    tally_late_step(context.tables, job, with_step(job.attempts->earlier.back().usage));
    edit_attempts(job, [&](AttemptLog& log) {
      log.earlier.back().usage = with_step(log.earlier.back().usage);
      log.earlier_cpu_ms += step.usage->cpu_ms;
    });
  }
}

bool is_about_attempt(JobAction action) {
  return action == JobAction::kCheckpoint || action == JobAction::kProgress ||
         action == JobAction::kConfirmHosts || action == JobAction::kHung;
}

Result control_attempt(ApplyContext& context, const Command& command, const JobControl& control) {
  const Identity& who = command.who;
  const bool internal =
      control.action == JobAction::kConfirmHosts || control.action == JobAction::kHung;
  if (!context.tables.follows(rule::kAttempts)) return refuse(code::kCheckpointsNeedRelease());
  if (internal && who.role != Role::kController) return refuse(code::kJobActionNeedsPrimary());
  if (control.ids.size() != 1 || control.attempt == 0)
    return refuse(code::kJobAndAttemptRequired());
  const JobId id = control.ids.front();
  const Job* const found = context.tables.jobs.find(id);
  if (found == nullptr)
    return id != 0 && id < context.tables.jobs.next_id() ? refuse(code::kAttemptJobArchived(id))
                                                         : refuse(code::kNoSuchJob(id));
  if (!has_right_for(context.tables, who, authz::Right::kJobContents, found->spec))
    return refuse(denial_for_job(context.tables, absl::StrCat(id),
                                 code::kCheckpointNeedsJobOwner(id, found->spec.user)));
  if (found->spec.step) return refuse(code::kCheckpointForStep(id, found->spec.step->job));
  const uint32_t current = internal ? found->attempt : attempt_number(*found);
  if (!has_hosts(found->state) || current != control.attempt)
    return refuse(code::kAttemptNotRunning(control.attempt, id, name_of(found->state), current));
  Job& job = context.tables.jobs.at(id);
  if (control.action == JobAction::kCheckpoint) {
    if (Result r = store_checkpoint(context, job, control.checkpoint); r.status) return r;
  } else if (control.action == JobAction::kProgress) {  // too frequent for an event
    edit_attempts(job, [&context](AttemptLog& log) { log.progress_ms = context.now_ms; });
  } else if (control.action == JobAction::kConfirmHosts) {
    edit_attempts(job, [](AttemptLog& log) { log.unconfirmed = false; });
    context.unsettled.insert(id);
  } else if (job.desired == Desired::kRun) {
    job.desired = Desired::kKill;
    job.kill_signal = 0;
    job.reason = code::kBeingKilledNoProgress();
    stop_attempt(context, job, StopCause::kHung);
  }
  Result result;
  result.count = 1;
  return result;
}

}  // namespace xce::state
