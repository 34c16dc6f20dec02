#include "controller/state/operations/jobs/attempts/moves.h"

#include <algorithm>
#include <utility>

#include "common/base/check.h"
#include "controller/state/compat/old_texts.h"
#include "controller/state/operations/jobs/admission/admission.h"
#include "controller/state/operations/jobs/admission/holds.h"
#include "controller/state/operations/jobs/admission/racks.h"
#include "controller/state/operations/jobs/attempts/attempt_log.h"
#include "controller/state/operations/jobs/attempts/early_mail.h"
#include "controller/state/operations/jobs/attempts/gpu_identities.h"
#include "controller/state/operations/jobs/attempts/lent_cpus.h"
#include "controller/state/operations/jobs/attempts/pausing.h"
#include "controller/state/operations/jobs/attempts/recovery.h"
#include "controller/state/operations/jobs/attempts/restored_attempts.h"
#include "controller/state/operations/jobs/attempts/site_hosts.h"
#include "controller/state/operations/jobs/attempts/unfenced.h"
#include "controller/state/operations/jobs/steps/lost_steps_0_6.h"
#include "controller/state/operations/jobs/steps/steps.h"
#include "controller/state/operations/site/charges.h"
#include "model/codes/reasons.h"
#include "model/codes/steps.h"
#include "model/fit/parts.h"
#include "model/types/attempt_numbers.h"

namespace xce::state {
namespace {

constexpr uint32_t kSignalKill = 9;

void apply_holds_of_04(ApplyContext& context, Job& job, CodedText reason) {
  JobTable& jobs = context.tables.jobs;
  const bool steps = !jobs.steps_of(job.id).empty(), held = is_hold(job.why);
  jobs.set_state(job, steps || held ? JobState::kHeld : JobState::kPending);
  job.admin_hold = job.why == Why::kHeldByAdmin;
  if (!held) job.why = Why::kNone;
  job.reason = steps ? code::kWaitingForEarlierSteps().with_text(old_text::kWaitsForSteps)
                     : std::move(reason);
  job.eligible_ms = steps || held ? 0 : context.now_ms;
}

// The record of an ended attempt has all its hosts. Call it after they have been released, and
// before set_end() counts the record's size.
void list_dropped_hosts_again(JobTable& jobs, Job& job) {
  if (job.attempts->dropped_places.empty()) return;
  jobs.set_allocs(job, fit::allocs_as_placed(job));
  edit_attempts(job, [](AttemptLog& log) {
    log.dropped_allocs.clear();
    log.dropped_places.clear();
  });
}

}  // namespace

void place(ApplyContext& context, Job& job, std::vector<Alloc> allocs) {
  // Placing a job that has an attempt would run it twice.
  XCE_CHECK(job.state == JobState::kPending && job.tasks == 1);
  JobTable& jobs = context.tables.jobs;
  for (Alloc& alloc : allocs) {
    context.count_progress();
    context.tables.hosts.choose_indices(&alloc, context.tables.version);
    alloc.location = context.tables.hosts.find(alloc.host)->location;
  }
  identify_gpus(context.tables, job, &allocs);
  context.tables.count_progress(allocs.size());
  jobs.set_allocs(job, std::move(allocs));
  context.tables.count_progress(job.allocs.size());
  hold_racks(context.tables, job);
  jobs.set_state(job, JobState::kStarting);
  const uint32_t skipped = kRestoreAttempts * std::exchange(job.restores, 0);
  job.attempt += 1 + skipped;
  skip_attempt_ids(context.tables, job, skipped);
  if (context.tables.follows(rule::kChargeFromPlacement)) job.placed_ms = context.now_ms;
  if (context.tables.follows(rule::kOneBehavior)) job.slurm_rules = true;  // see upgrade_0_8.h
  job.desired = Desired::kRun;
  job.kill_signal = 0;
  job.reason.clear();
  job.why = Why::kNone;
  job.ended_by = job.steps = 0;
  if (job.attempts->pending_signals.empty()) {  // otherwise see give_back()
    job.signals = job.signal = 0;
    job.signal_to = SignalTo::kAll;
  }
  begin_attempt(context, job);
  list_hosts_for_site(context.tables, job);
  start_charge(context, job);
  if (const std::string& first = job.allocs.front().host;
      context.tables.follows(rule::kSitePrograms) &&
      context.tables.hosts.find(first)->attrs.has_prolog)
    job.reason = code::kWaitingForProlog(first);
  context.tables.policies.use_licenses(job.spec, 1);
  for (const Alloc& alloc : job.allocs) {
    context.tables.hosts.allocate(alloc, job.id, job.spec.exclusive);
    context.touch(*context.tables.hosts.find(alloc.host));
  }
  context.touch(job);
}

void release_hosts(ApplyContext& context, Job& job) {
  if (job.spec.step) return;  // what it used is its job's
  context.tables.policies.use_licenses(job.spec, -1);
  release_racks(context.tables, job);
  size_t place = 0;
  for (const Alloc& alloc : job.allocs) {
    release_alloc(context, job, place++);
    if (Host* host = context.tables.hosts.find(alloc.host)) context.touch(*host);
  }
  if (!job.attempts->lent_cpus.empty())
    edit_attempts(job, [](AttemptLog& log) { log.lent_cpus.clear(); });
  if (!job.attempts->job_hosts.empty())
    edit_attempts(job, [](AttemptLog& log) { log.job_hosts.clear(); });
}

void end_job(ApplyContext& context, Job& job, JobState outcome, int64_t end_ms, CodedText reason,
             bool restarts) {
  end_pause(context, job, end_ms);
  if (has_hosts(job.state)) charge_attempt(context, job, outcome, end_ms, restarts);
  if (has_hosts(job.state)) release_hosts(context, job);
  context.tables.jobs.set_state(job, outcome);
  list_dropped_hosts_again(context.tables.jobs, job);
  context.touch(job);
  context.tables.jobs.set_end(job, end_ms);
  job.reason = std::move(reason);
  job.awaits_earlier_run = false;
  if (job.spec.step) return step_ended(context, job);
  kill_steps(context, job);
  if (!context.tables.jobs.steps_of(job.id).empty()) context.tables.ended_with_steps.insert(job.id);
  if (job.spec.options.empty()) return;  // as with most jobs
  if (job.spec.options->notifies() || !job.spec.options->calendar.empty())
    context.followed.insert(job.id);
}

void kill_steps(ApplyContext& context, const Job& job) {
  if (job.attempt == 0 || context.tables.jobs.steps_of(job.id).empty()) return;  // as with most
  const IdSet steps = context.tables.jobs.steps_of(job.id);  // a copy: some may end here
  for (const JobId id : steps) {
    Job& step = context.tables.jobs.at(id);
    if (is_waiting(step.state)) {
      end_job(context, step, JobState::kKilled, context.now_ms, code::kStepJobEndedFirst(job.id));
      continue;
    }
    step.desired = Desired::kKill;
    step.kill_signal = kSignalKill;
    step.reason = code::kStepBeingKilledJobGone(job.id);
    if (!is_reachable(context.tables, step.allocs.front().host)) note_unfenced(context, step);
    if (job.attempts->stop != StopCause::kNone && step.attempts->stop == StopCause::kNone)
      edit_attempts(step, [&job](AttemptLog& log) { log.stop = job.attempts->stop; });
    context.touch(step);
  }
}

void step_ended(ApplyContext& context, Job& step) {
  const Job* job = context.tables.jobs.find(step.spec.step->job);
  const bool alone =
      job == nullptr || !has_hosts(job->state) || job->attempt != step.spec.step->attempt;
  if (step.state == JobState::kKilled && alone && step.reason.empty())
    step.reason = code::kStepEndedWithJob(step.spec.step->job);
  if (!alone && job->attempts->stop != StopCause::kNone && step.state != JobState::kCompleted &&
      !was_cancelled_alone(step, *job))
    note_lost_step(context, step.spec, job->id);
  if (context.tables.jobs.steps_of(step.spec.step->job).empty())
    context.tables.ended_with_steps.erase(step.spec.step->job);
  if (!alone) settle_stopped_step(context, step);
  if (!alone && context.tables.follows(rule::kStepRecords))
    context.freed.insert(job->id);
  else if (!alone)
    start_steps(context, *job);
  if (!alone && script_has_ended(*job)) context.unsettled.insert(job->id);
  if (context.tables.follows(rule::kHoldFlags)) {
    if (alone) context.awaited.insert(step.spec.step->job);
    if (Host* host = step.allocs.empty() ? nullptr : context.tables.hosts.find(step.allocs[0].host))
      fence_run(context, *host, step.id, step.attempt);
    return;
  }
  if (job == nullptr || job->state != JobState::kHeld || job->reason != old_text::kWaitsForSteps ||
      !context.tables.jobs.steps_of(job->id).empty())
    return;
  Job& waits = context.tables.jobs.at(job->id);
  if (is_hold(waits.why)) {
    waits.reason = code::kHeldAfterAttempt();
    return context.touch(waits);
  }
  context.tables.jobs.set_state(waits, JobState::kPending);
  waits.reason.clear();
  waits.eligible_ms = context.now_ms;
  context.touch(waits);
}

void lose_job(ApplyContext& context, Job& job, int64_t end_ms, const CodedText& reason) {
  const bool wanted = context.tables.requeue_wanted.erase(job.id) != 0;  // by a person
  const bool killed = job.desired == Desired::kKill && !wanted;
  const bool again =
      !killed && (wanted || job.spec.requeue) && !job.spec.step && !job.spec.options->never_again;
  const bool too_often = again && !wanted && job.starts >= kMaxLostStarts;
  const bool preempted = job.why == Why::kPreempted;
  end_job(context, job, killed ? JobState::kKilled : JobState::kLost, end_ms,
          too_often ? reason.with_text(reason.text() + "; " +
                                       code::kNotRequeuedTooManyStarts(job.starts).text())
                    : reason);
  if (again && !too_often) return wait_again(context, job, code::kRequeuedAfter(reason));
  job.why = !killed ? Why::kHostLost : preempted ? Why::kPreempted : Why::kNone;
}

void give_back(ApplyContext& context, Job& job, CodedText reason) {
  const int64_t eligible_ms = job.eligible_ms;
  context.tables.requeue_wanted.erase(job.id);
  if (context.tables.follows(rule::kLedger))
    charge_attempt(context, job, JobState::kLost, context.now_ms, /*restarts=*/true);
  release_hosts(context, job);
  std::vector<uint32_t> signals = job.attempts->pending_signals;
  wait_again(context, job, std::move(reason));
  skip_attempt_ids(context.tables, job, 1);
  if (!signals.empty())
    edit_attempts(job, [&signals](AttemptLog& log) { log.pending_signals = std::move(signals); });
  admit_or_hold(context, job, Route::kRestart);
  if (job.state == JobState::kPending) job.eligible_ms = eligible_ms;  // it keeps its place
}

void wait_again(ApplyContext& context, Job& job, CodedText reason) {
  JobTable& jobs = context.tables.jobs;
  jobs.set_end(job, 0);
  if (context.tables.follows(rule::kHoldFlags))
    apply_holds_after_attempt(context, job, std::move(reason));
  else
    apply_holds_of_04(context, job, std::move(reason));
  set_end_notification(jobs, job, /*is_due=*/false);
  if (job.start_ms != 0) note_mail_event(jobs, job, kMailAtRequeue);
  if (context.tables.follows(rule::kEarlierOutput) && job.start_ms != 0 && !job.allocs.empty()) {
    const EarlierOutput output{job.allocs.front().host, job.stdout_file, job.stderr_file};
    edit_attempts(job, [&output](AttemptLog& log) { log.earlier_output = output; });
  }
  jobs.set_allocs(job, {});
  job.desired = Desired::kRun;
  job.kill_signal = 0;
  job.ended_by = 0;
  job.start_ms = job.placed_ms = 0;
  job.exit_code = 0;
  job.exit_signal = 0;
  job.usage = Usage{};
  job.stdout_file.clear();
  job.stderr_file.clear();
  // Before 0.8, a restore left it to this to skip the numbers that the lost cluster may have used.
  if (is_restored(job) && job.restores == 0) {
    job.attempt += kRestoreAttempts;
    skip_attempt_ids(context.tables, job, kRestoreAttempts);
  }
  clear_attempt(job);
  context.touch(job);
}

}  // namespace xce::state
