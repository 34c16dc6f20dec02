#include "controller/state/operations/jobs/attempts/recovery.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "controller/state/operations/jobs/admission/fitting.h"
#include "controller/state/operations/jobs/attempts/attempt_log.h"
#include "controller/state/operations/jobs/attempts/restored_attempts.h"
#include "controller/state/operations/site/account_rules.h"
#include "model/accounting/budget.h"
#include "model/codes/jobs.h"
#include "model/codes/reasons.h"
#include "model/types/attempt_numbers.h"

namespace xce::state {
namespace {

Result check_recovery(const JobSpec& spec) {
  const Recovery& asked = spec.recovery;
  if (asked.retries > kMaxRetries) return refuse(code::kTooManyRetries(kMaxRetries, asked.retries));
  if (asked.retry_on.size() > kMaxExitCode ||
      std::any_of(asked.retry_on.begin(), asked.retry_on.end(),
                  [](uint32_t code) { return code == 0 || code > kMaxExitCode; }))
    return refuse(code::kInvalidRetryExitCodes(kMaxExitCode));
  if (asked.retry_delay_s > kMaxRetryDelayS)
    return refuse(code::kRetryDelayTooLong(kMaxRetryDelayS));
  if (asked.retry_memory_percent > kMaxRetryMemoryPercent)
    return refuse(code::kRetryMemoryIncreaseTooLarge(kMaxRetryMemoryPercent));
  if (asked.retries == 0 &&
      (!asked.retry_on.empty() || asked.retry_delay_s != 0 || asked.retry_memory_percent != 0))
    return refuse(code::kRetryOptionsWithoutRetries());
  if (spec.options->never_again && (asked.expedite || asked.retries != 0))
    return refuse(code::kRecoveryNeedsRequeue());
  return {};
}

bool asks_for_retry(const Job& job, Why why) {
  const Recovery& asked = job.spec.recovery;
  if (job.attempts->stop != StopCause::kNone || job.attempts->retried >= asked.retries)
    return false;
  if (why == Why::kMemory && asked.retry_memory_percent != 0) return true;
  return asked.retry_on.empty() || std::count(asked.retry_on.begin(), asked.retry_on.end(),
                                              static_cast<uint32_t>(job.exit_code)) != 0;
}

// What counted against kMaxLostStarts before version 0.8.
uint32_t fruitless_starts(const Job& job) {
  const AttemptLog& log = job.attempts;
  const uint32_t starts = job.starts - std::min<uint32_t>(job.starts, log.retried);
  return std::min(starts, job.attempt - log.checkpoint_attempt);
}

// The attempts since the last checkpoint that were lost or hung, including the current one.
uint32_t lost_attempts(const Job& job) {
  const AttemptLog& log = job.attempts;
  const auto counts = [&log](const Attempt& attempt) {
    return attempt_id(attempt) > log.checkpoint_attempt &&
           (attempt.state == JobState::kLost || attempt.why == Why::kHung);
  };
  return static_cast<uint32_t>(std::count_if(log.earlier.begin(), log.earlier.end(), counts)) +
         (job.attempt > log.checkpoint_attempt ? 1 : 0);
}

// Why a job whose attempt was lost or hung does not restart again, or "".
CodedText check_restart_limit(const Tables& tables, const Job& job) {
  const bool only_lost = tables.follows(rule::kCountLostAttempts);
  const uint32_t count = only_lost ? lost_attempts(job) : fruitless_starts(job);
  if (count < kMaxLostStarts) return {};
  return only_lost ? code::kNotRequeuedTooManyLosses(count)
                   : code::kNotRequeuedTooManyStarts(count);
}

bool is_batch_job(const JobSpec& spec) { return spec.options->launch == Launch::kProgram; }

// Slurm has one flag for both `requeue` and JobOptions::never_again.
bool has_one_flag(const Tables& tables, const JobSpec& spec) {
  return tables.follows(rule::kSlurmJobsRestart) && spec.options->slurm && is_batch_job(spec) &&
         spec.step == nullptr;
}

uint64_t largest_memory_mb(const Tables& tables) {
  uint64_t most_mb = 0;
  for (const auto& [name, host] : tables.hosts.all())
    most_mb = std::max(most_mb, host.attrs.memory_mb);
  for (const Pool* const pool : tables.policies.pools())
    if (pool->max_hosts != 0) most_mb = std::max(most_mb, pool->memory_mb);
  return most_mb;
}

uint64_t cpus_per_host(const JobSpec& spec) {
  return uint64_t{std::max(spec.cpus, 1U)} * std::max(spec.options->tasks_per_host, 1U);
}

// `mb` plus a percentage, rounded up, and at most `most_mb`. It never shrinks.
uint64_t raised_mb(uint64_t mb, uint32_t percent, uint64_t most_mb) {
  if (mb >= most_mb || mb > UINT64_MAX / (kMaxRetryMemoryPercent + 100)) return mb;
  return std::min(most_mb, mb + (mb * percent + 99) / 100);
}

JobSpec with_more_memory(JobSpec spec, uint64_t most_mb) {
  const uint32_t percent = spec.recovery->retry_memory_percent;
  if (const uint64_t limit_mb = spec.recovery->retry_memory_limit_mb; limit_mb != 0)
    most_mb = std::min(most_mb, limit_mb);
  JobOptions options = spec.options;
  const uint64_t cpus = cpus_per_host(spec);
  spec.memory_mb = raised_mb(spec.memory_mb, percent, most_mb);
  options.memory_per_cpu_mb = static_cast<uint32_t>(raised_mb(
      options.memory_per_cpu_mb, percent, std::min<uint64_t>(most_mb / cpus, UINT32_MAX)));
  spec.options = std::move(options);
  return spec;
}

// Whether the hosts of the job's queue and its quotas allow a job of this size.
bool could_start(const Tables& tables, JobSpec spec) {
  JobOptions options = spec.options;
  options.must_fit = true;
  spec.options = std::move(options);
  Identity controller;
  controller.role = Role::kController;
  return check_hosts(tables, spec, /*must_fit=*/true).status == 0 && !tables.work.is_spent() &&
         settle_account(tables, controller, /*tasks=*/0, spec).status == 0;
}

}  // namespace

bool keeps_hosts(const Job& job) {
  const StopCause stop = job.attempts->stop;
  return is_expedited(job.spec) && (stop == StopCause::kHostLost || stop == StopCause::kHung);
}

JobSpec with_largest_retry_memory(JobSpec spec, uint64_t most_mb) {
  const Recovery& asked = spec.recovery;
  if (asked.retry_memory_percent > kMaxRetryMemoryPercent) return spec;  // it will be refused
  for (uint32_t retries = std::min(asked.retries, kMaxRetries); retries > 0; --retries)
    spec = with_more_memory(std::move(spec), most_mb);
  return spec;
}

uint64_t retry_memory_mb(const JobSpec& spec) {
  return std::max(spec.memory_mb,
                  saturating_multiply(spec.options->memory_per_cpu_mb, cpus_per_host(spec)));
}

void set_retry_memory_limit(uint64_t limit_mb, JobSpec* spec) {
  if (spec->recovery->retry_memory_limit_mb == limit_mb) return;
  Recovery recovery = spec->recovery;
  recovery.retry_memory_limit_mb = limit_mb;
  spec->recovery = std::move(recovery);
}

// Slurm's GraceTime can stand for either setting, and jobs may ask for that much.
uint32_t max_grace_s(const Queue& queue) {
  return std::max(queue.grace_s != 0 ? queue.grace_s : kDefaultMaxGraceS, queue.preempt_notice_s);
}

// A job runs for its grace period beyond its time limit, and delays a preemption by it.
Result check_grace(const Queue& queue, const JobSpec& spec) {
  const uint32_t most_s = max_grace_s(queue);
  if (spec.recovery->grace_s <= most_s) return {};
  return refuse(code::kGraceOverQueueLimit(queue.name, most_s, spec.recovery->grace_s));
}

void settle_requeue_flag(const Tables& tables, JobSpec& spec) {
  if (!has_one_flag(tables, spec)) return;
  const Recovery& asked = spec.recovery;
  JobOptions options = spec.options;
  options.never_again =
      !spec.requeue && !asked.expedite && asked.retries == 0 && asked.progress_timeout_s == 0;
  spec.options = std::move(options);
}

Result settle_recovery(const Tables& tables, const Queue& queue, JobSpec& spec) {
  if (Result r = check_recovery(spec); r.status) return r;
  if (Result r = check_grace(queue, spec); r.status) return r;
  if (spec.recovery->expedite) spec.requeue = true;
  if (!spec.requeue && !spec.options->never_again && is_batch_job(spec)) {
    spec.requeue = queue.requeue || (has_one_flag(tables, spec) && !queue.no_requeue);
    settle_requeue_flag(tables, spec);
  }
  if (queue.grace_s == 0) return {};
  Recovery recovery = spec.recovery;
  if (recovery.grace_s == 0) recovery.grace_s = queue.grace_s;
  spec.recovery = std::move(recovery);
  return {};
}

Recovery recovery_of_steps(const JobSpec& job) {
  Recovery recovery;
  recovery.expedite = job.recovery->expedite;
  recovery.no_kill = job.recovery->no_kill;
  recovery.grace_s = job.recovery->grace_s;
  return recovery;
}

Restart decide_restart(const Tables& tables, const Job& job, JobState outcome, Why why,
                       bool requested) {
  Restart restart;
  if (job.attempts->stop == StopCause::kCancelled || job.spec.options->never_again) return restart;
  const bool interrupted =
      (outcome == JobState::kLost && job.spec.requeue && !may_have_completed(job)) ||
      why == Why::kHung;
  restart.retry = outcome == JobState::kFailed && asks_for_retry(job, why);
  if (!requested && !interrupted && !restart.retry) return restart;
  if (job.attempts->unfenced) {
    restart.refusal = code::kNotRequeuedUnfenced();
  } else if (interrupted && !requested) {
    restart.refusal = check_restart_limit(tables, job);
  }
  if (restart.refusal.empty()) {
    restart.wanted = true;
    if (restart.retry)
      restart.reason =
          code::kRetrying(job.attempts->retried + 1, job.spec.recovery->retries, job.exit_code);
    else if (outcome != JobState::kLost && !interrupted)
      restart.reason = code::kRequeued();
  }
  return restart;
}

int64_t last_retry_delay_ms(const Job& job) {
  constexpr uint32_t kMaxDoublings = 17;  // one second then exceeds kMaxRetryDelayS
  if (job.attempts->retried == 0) return 0;
  const uint32_t doublings = std::min(job.attempts->retried - 1, kMaxDoublings);
  return std::min<int64_t>(int64_t{job.spec.recovery->retry_delay_s} << doublings,
                           kMaxRetryDelayS) *
         1000;
}

void prepare_retry(ApplyContext& context, Job& job, Why failure) {
  const Recovery asked = job.spec.recovery;
  edit_attempts(job, [](AttemptLog& log) { ++log.retried; });
  JobSpec spec = job.spec;
  JobOptions options = spec.options;
  if (asked.retry_delay_s != 0) {
    options.begin_ms = context.now_ms + last_retry_delay_ms(job);
    if (job.state == JobState::kPending) job.why = Why::kBegin;
  }
  spec.options = std::move(options);
  if (failure == Why::kMemory && asked.retry_memory_percent != 0) {
    JobSpec larger = with_more_memory(spec, largest_memory_mb(context.tables));
    if (could_start(context.tables, larger)) spec = std::move(larger);
  }
  context.tables.jobs.set_spec(job, std::move(spec));
}

}  // namespace xce::state
