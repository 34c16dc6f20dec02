#include "model/report/job_usage.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "model/report/report.h"
#include "model/types/attempts.h"

namespace xce::report {
namespace {

// An earlier attempt records only the number of its GPUs, so their type is the requested one.
std::vector<Gres> gres_of_attempt(const Job& job, const Attempt& attempt, bool current) {
  std::vector<Gres> held;
  if (current) {
    for (const Alloc& alloc : job.allocs)
      held.insert(held.end(), alloc.gres.begin(), alloc.gres.end());
    return held;
  }
  const std::vector<Gres>& total = job.spec.options->total_gpus;
  for (const Gres& requested : total.empty() ? job.spec.gres.get() : total) {
    if (absl::StartsWith(requested.name, "gpu:")) held.push_back({requested.name, attempt.gpus});
  }
  if (held.size() != 1) held = {{"gpu", attempt.gpus}};
  return held;
}

std::vector<TimeUsed> used_during(const std::vector<TimeUsed>& rates, int64_t seconds) {
  if (seconds <= 0) return {};
  std::vector<TimeUsed> used = rates;
  for (TimeUsed& one : used) one.seconds = saturating_multiply(one.seconds, seconds);
  return used;
}

bool has_failed(const Attempt& attempt) {
  if (attempt.stop == StopCause::kCancelled || attempt.stop == StopCause::kRequeued) return false;
  return attempt.state == JobState::kFailed || attempt.state == JobState::kTimeout ||
         attempt.state == JobState::kLost;
}

// The record does not say when the attempt was paused, so its pauses count as its last seconds.
LedgerRow time_used(const Attempt& attempt, const std::vector<TimeUsed>& rates, Period period) {
  const int64_t end_ms = (attempt.end_ms != 0 ? attempt.end_ms : period.until_ms) -
                         static_cast<int64_t>(attempt.suspended_ms);
  const int64_t from_s = std::max(attempt.start_ms, period.since_ms) / 1000;
  const int64_t to_s = std::min(end_ms, period.until_ms) / 1000;
  const int64_t unsaved_s = to_s - std::max(from_s, attempt.checkpoint_ms / 1000);
  LedgerRow row;
  row.used = used_during(rates, to_s - from_s);
  if (attempt.stop == StopCause::kPreempted || attempt.why == Why::kPreempted) {
    row.preempted = used_during(rates, unsaved_s);
  } else if (has_failed(attempt)) {
    row.failed = used_during(rates, unsaved_s);
  }
  return row;
}

}  // namespace

std::vector<TimeUsed> rates_of(const Resources& amounts, const std::vector<Gres>& gres) {
  std::vector<TimeUsed> rates;
  for (size_t kind = 0; kind < Resources::kKinds; ++kind) {
    add_seconds({Resources::kNames[kind], amounts[kind]}, &rates);
  }
  for (const Gres& one : gres) {
    if (absl::StartsWith(one.name, "gpu:")) add_seconds({"gres/" + one.name, one.count}, &rates);
  }
  return rates;
}

std::vector<LedgerRow> usage_of_attempts(const Job& job, const BillingWeights& weights,
                                         Period period, int64_t ended_before_ms) {
  std::vector<LedgerRow> rows;
  const std::vector<Attempt> attempts = attempts_of(job);
  bool first = job.starts <= attempts.size();
  for (size_t i = 0; i < attempts.size(); ++i) {
    const Attempt& attempt = attempts[i];
    if (attempt.start_ms == 0) continue;
    if (ended_before_ms != 0 && (attempt.end_ms == 0 || attempt.end_ms >= ended_before_ms)) break;
    const bool current = i == job.attempts->earlier.size();
    const std::vector<Gres> gres = gres_of_attempt(job, attempt, current);
    const Resources amounts = weights.of(attempt.cpus, attempt.memory_mb, attempt.host_count, gres);
    LedgerRow row = time_used(attempt, rates_of(amounts, gres), period);
    if (attempt.start_ms >= period.since_ms && attempt.start_ms < period.until_ms) {
      int64_t ready_ms = i == 0 ? job.submit_ms : attempts[i - 1].end_ms;
      if (current) ready_ms = std::max(ready_ms, job.eligible_ms);
      row.jobs = first ? 1 : 0;
      row.attempts = 1;
      row.wait_s = row.max_wait_s = std::max<int64_t>(attempt.start_ms - ready_ms, 0) / 1000;
    }
    first = false;
    row.account = job.spec.account.get();
    row.user = job.spec.user;
    row.queue = job.spec.queue;
    if (row.attempts != 0 || !row.used.empty()) rows.push_back(std::move(row));
  }
  return rows;
}

bool lacks_attempts(const Job& job, Period period) {
  std::vector<int64_t> kept_starts_ms;
  for (const Attempt& attempt : job.attempts->earlier) {
    if (attempt.start_ms != 0) kept_starts_ms.push_back(attempt.start_ms);
  }
  if (job.start_ms != 0) kept_starts_ms.push_back(job.start_ms);
  return kept_starts_ms.size() < job.starts && job.submit_ms < period.until_ms &&
         (kept_starts_ms.empty() || kept_starts_ms.front() > period.since_ms);
}

}  // namespace xce::report
