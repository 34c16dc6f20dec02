#include "controller/state/operations/jobs/attempts/attempt_log.h"

#include <algorithm>
#include <cstdint>
#include <string>

#include "model/codes/reasons.h"
#include "model/types/precedence.h"

namespace xce::state {

Job* running_owner(Tables& tables, const Job& step) {
  const Job* const job = tables.jobs.find(step.spec.step->job);
  if (job == nullptr || !has_hosts(job->state) || job->attempt != step.spec.step->attempt)
    return nullptr;
  return &tables.jobs.at(job->id);
}

bool knows_verdicts(const Tables& tables, const Job& job) {
  const auto* const first = tables.hosts.find(job.allocs.front().host);
  return first != nullptr && rule::kVerdicts.holds_at(version_of(first->attrs.version));
}

bool is_out_of_time(const Job& job) {
  return job.attempts->stop == StopCause::kTimeLimit && job.kill_signal == 0 &&
         job.reason.is(code::kBeingKilledTimeLimit);
}

void skip_attempt_ids(const Tables& tables, Job& job, uint32_t count) {
  if (count != 0 && tables.follows(rule::kFailedLaunches))
    edit_attempts(job, [count](AttemptLog& log) { log.skipped_ids += count; });
}

void begin_attempt(ApplyContext& context, Job& job) {
  // An older worker would give the job its attempt's ID in XCE_ATTEMPT.
  const auto has_older_worker = [&context](const Alloc& alloc) {
    const std::string& release = context.tables.hosts.find(alloc.host)->attrs.version;
    return !rule::kFailedLaunches.holds_at(version_of(release));
  };
  if (job.attempts->skipped_ids != 0 &&
      std::any_of(job.allocs.begin(), job.allocs.end(), has_older_worker))
    edit_attempts(job, [](AttemptLog& log) { log.skipped_ids = 0; });
  if (!job.attempts->avoided.empty()) context.tables.jobs.set_avoided(job, {});
  if (job.attempts->assumed_ms != 0) clear_attempt(job);
  job.by_verdict = context.tables.follows(rule::kVerdicts) && knows_verdicts(context.tables, job);
  if (!is_expedited(job.spec)) return;
  uint32_t lease_ms = 0;
  for (const Alloc& alloc : job.allocs) {
    const uint32_t offered_ms = context.tables.hosts.find(alloc.host)->short_lease_ms;
    lease_ms = offered_ms == 0 ? 0 : std::max(lease_ms, offered_ms);
    if (lease_ms == 0) break;
  }
  const bool waited_for_turn = has_used_up_precedence(job);
  edit_attempts(job, [lease_ms, waited_for_turn](AttemptLog& log) {
    if (waited_for_turn) log.expedited_ms = 0;
    log.lease_ms = lease_ms;
    log.kept_hosts.clear();
  });
}

void lose_place(const Tables& tables, Job& job, bool on_request) {
  const bool as_in_slurm = tables.follows(rule::kRequeueToBack) && job.spec.options->slurm &&
                           !job.spec.recovery->expedite;
  if (!as_in_slurm && !(on_request && tables.follows(rule::kRequeueIsNewWork))) return;
  edit_attempts(job, [&tables](AttemptLog& log) { log.behind_job = tables.jobs.next_id() - 1; });
}

void inherit_attempt(const Job& job, Job& step) {
  if (job.attempts.empty()) return;
  edit_attempts(step, [&job](AttemptLog& log) {
    log.lease_ms = job.attempts->lease_ms;
    log.checkpoint = job.attempts->checkpoint;
    log.port = job.attempts->port;
  });
}

void clear_attempt(Job& job) {
  job.by_verdict = false;
  if (job.attempts.empty()) return;
  edit_attempts(job, [](AttemptLog& log) {
    log.progress_ms = log.outcome_ms = log.stopping_ms = 0;
    log.lease_ms = log.notice_s = 0;
    log.restored_ms = 0;
    log.restored_signals = 0;
    log.may_be_replaced = false;
    log.pending_signals.clear();
    log.assumed_ms = 0;
    log.assumed_allocs.clear();
    log.disturbed = false;
    log.paused_at_ms = log.resumed_at_ms = log.lent_at_ms = 0;
    log.suspended_ms = log.lease_paused_s = 0;
    log.lent_cpus.clear();
    log.dropped_allocs.clear();
    log.dropped_places.clear();
    log.stop = StopCause::kNone;
    log.lost_host.clear();
    log.unfenced = log.unconfirmed = log.usage_has_steps = false;
    log.script_usage = {};
    log.first_failure.clear();
    log.output_start.clear();
    log.port = 0;
    log.placed_weights.clear();
    log.gpu_usage.clear();
    log.outcome = JobState::kPending;
    log.outcome_why = Why::kNone;
    log.outcome_reason.clear();
  });
}

}  // namespace xce::state
