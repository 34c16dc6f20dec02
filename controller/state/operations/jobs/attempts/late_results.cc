#include "controller/state/operations/jobs/attempts/late_results.h"

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

#include "controller/state/operations/jobs/attempts/attempt_log.h"
#include "controller/state/operations/jobs/attempts/attempts.h"
#include "controller/state/operations/jobs/attempts/moves.h"
#include "controller/state/operations/jobs/attempts/reasons.h"
#include "controller/state/operations/jobs/attempts/recovery.h"
#include "controller/state/operations/site/attempt_tallies.h"
#include "model/codes/signals.h"
#include "model/types/attempt_numbers.h"
#include "model/types/attempts.h"

namespace xce::state {
namespace {

constexpr int64_t kLateClockMarginMs = 2000;

// The attempt whose outcome was assumed, unless a later one was placed or a user has asked for one.
bool find_assumed_attempt(const Tables& tables, const Job& job, Attempt* attempt,
                          std::vector<Alloc>* allocs) {
  const AttemptLog& log = job.attempts;
  if (log.assumed_ms == 0) return false;
  if (tables.requeue_wanted.contains(job.id) && log.stop != StopCause::kPreempted) return false;
  if (is_waiting(job.state)) {
    if (log.earlier.empty()) return false;
    *attempt = log.earlier.back();
    *allocs = log.assumed_allocs;
  } else if (!job.allocs.empty()) {  // otherwise it has ended while it waited
    *attempt = current_attempt(job);
    *allocs = job.allocs.get();
  }
  return !allocs->empty();
}

// By the host's clock, and also by the run time that it has measured, which may be 10% too short.
bool ended_before(int64_t time_ms, const Attempt& attempt, const Report& report) {
  const int64_t latest_ms = time_ms - kLateClockMarginMs;
  const int64_t room_ms = latest_ms - std::max(attempt.start_ms, attempt.placed_ms);
  return report.time_ms < latest_ms && room_ms > 0 &&
         report.usage.wall_ms < static_cast<uint64_t>(room_ms - room_ms / 10);
}

bool is_scripts_own_result(const Job& job, const Attempt& attempt, const Report& report) {
  if (report.kind != NotifyKind::kFinish || report.inherited ||
      report.attempt != attempt_id(attempt))
    return false;
  if (job.attempts->disturbed && !ended_before(job.attempts->assumed_ms, attempt, report))
    return false;
  if (report.outcome != JobState::kFailed)
    return report.outcome == JobState::kCompleted || report.outcome == JobState::kTimeout;
  // The outage itself makes a script on several hosts fail. A job with retries may as well restart.
  return attempt.host_count == 1 &&
         !(is_waiting(job.state) && job.attempts->retried < job.spec.recovery->retries);
}

// Reverses record_attempt() and wait_again().
void make_current_again(const Attempt& attempt, Job& job) {
  job.placed_ms = attempt.placed_ms;
  job.start_ms = attempt.start_ms;
  job.eligible_ms = 0;  // the attempt's own is not on record
  job.usage = attempt.usage;
  edit_attempts(job, [&attempt](AttemptLog& log) {
    log.earlier.pop_back();
    if (log.earlier.empty()) log.first_start_ms = 0;
    log.useful_ms -= std::min(log.useful_ms, useful_ms(attempt));
    log.earlier_cpu_ms -= std::min(log.earlier_cpu_ms, attempt.usage.cpu_ms);
    log.suspended_ms = attempt.suspended_ms;
    log.output_start = attempt.output_start;
    log.gpu_usage = attempt.gpu_usage;
  });
}

void take_result(ApplyContext& context, const Report& report, int64_t end_ms, Job& job) {
  Tables& tables = context.tables;
  if (job.start_ms == 0) {  // the report of its start came too late as well
    const uint64_t most_ms = static_cast<uint64_t>(std::max<int64_t>(end_ms - job.placed_ms, 0));
    job.start_ms = end_ms - static_cast<int64_t>(std::min(report.usage.wall_ms, most_ms));
    ++job.starts;
  }
  job.exit_code = report.exit_code;
  job.exit_signal = static_cast<uint8_t>(report.exit_signal);
  job.ended_by = 0;
  job.stdout_file = cut_text(tables.version, report.stdout_file, kMaxTextBytes);
  job.stderr_file = cut_text(tables.version, report.stderr_file, kMaxTextBytes);
  add_script_usage(tables, job, report.usage);
  tables.jobs.add_cpu(job, report.usage.cpu_ms);
  edit_attempts(job, [](AttemptLog& log) {
    log.stop = StopCause::kNone;
    log.lost_host.clear();
    log.assumed_ms = 0;
    log.assumed_allocs.clear();
    log.disturbed = false;
  });
}

// The job still waits for its steps or epilogs on other hosts, and then ends with this result.
void replace_outcome(ApplyContext& context, const Report& report, int64_t end_ms, CodedText reason,
                     Job& job) {
  context.tables.requeue_wanted.erase(job.id);
  take_result(context, report, end_ms, job);
  edit_attempts(job, [&](AttemptLog& log) {
    log.outcome = report.outcome;
    log.outcome_why = report.why;
    log.outcome_ms = end_ms;
    log.outcome_reason = std::move(reason);
  });
  context.touch(job);
  context.unsettled.insert(job.id);
}

}  // namespace

// The charge of an attempt that is over stays as it is, like those of all attempts on silent hosts.
void correct_assumed_end(ApplyContext& context, const std::string& host, const Report& report) {
  JobTable& jobs = context.tables.jobs;
  const Job* const found = jobs.find(report.job);
  Attempt attempt;
  std::vector<Alloc> allocs;
  if (found == nullptr || !find_assumed_attempt(context.tables, *found, &attempt, &allocs) ||
      allocs.front().host != host || !is_scripts_own_result(*found, attempt, report))
    return;
  Job& job = jobs.at(found->id);
  const int64_t earliest_ms = std::max({attempt.start_ms, attempt.placed_ms, job.submit_ms});
  const int64_t end_ms = std::max(std::min(report.time_ms, context.now_ms), earliest_ms);
  CodedText reason =
      bounded_reason(context.tables, extended(report.message, code::kResultArrivedLate(host)));
  if (has_hosts(job.state)) return replace_outcome(context, report, end_ms, std::move(reason), job);
  const bool waits = is_waiting(job.state);
  if (waits) end_job(context, job, report.outcome, end_ms, {});
  jobs.set_end(job, 0);  // the record's size and its place among the ended ones change
  if (waits) {
    jobs.set_allocs(job, std::move(allocs));
    make_current_again(attempt, job);
  }
  take_result(context, report, end_ms, job);
  jobs.set_state(job, report.outcome);
  job.why = report.why;
  job.desired = Desired::kRun;
  job.kill_signal = 0;
  job.reason = std::move(reason);
  context.touch(job);
  jobs.set_end(job, end_ms);
  correct_loss(context.tables, job);
  if (attempt.usage.wall_ms == 0) tally_efficiency(context.tables, job, end_ms);
}

}  // namespace xce::state
