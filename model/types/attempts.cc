#include "model/types/attempts.h"

#include <algorithm>
#include <string>

#include "absl/strings/match.h"
#include "common/base/utf8.h"
#include "model/types/attempt_numbers.h"
#include "model/types/host_names.h"

namespace xce {
namespace {

constexpr size_t kMaxAttemptDevices = 32;  // so that a job with many attempts fits into a message

// Cuts between two UTF-8 characters.
std::string shortened(std::string text) {
  if (text.size() <= kMaxAttemptTextBytes) return text;
  return utf8::cut(text, kMaxAttemptTextBytes - 3) + "...";
}

// Unsigned, because the times of a stored job can be anything.
uint64_t span_ms(int64_t from_ms, int64_t to_ms) {
  return from_ms == 0 || to_ms <= from_ms
             ? 0
             : static_cast<uint64_t>(to_ms) - static_cast<uint64_t>(from_ms);
}

}  // namespace

Attempt current_attempt(const Job& job) {
  const AttemptLog& log = job.attempts;
  Attempt attempt;
  std::vector<std::string> hosts;
  for (const Alloc& alloc : job.allocs) {
    hosts.push_back(alloc.host);
    attempt.cpus += alloc.cpus;
    attempt.memory_mb += alloc.memory_mb;
    for (const Gres& gres : alloc.gres) {
      if (gres.name == "gpu" || absl::StartsWith(gres.name, "gpu:")) attempt.gpus += gres.count;
      for (const DeviceId& device : gres.devices)
        if (attempt.devices.size() < kMaxAttemptDevices) attempt.devices.push_back(device);
    }
  }
  attempt.number = attempt_number(job);
  attempt.skipped_ids = log.skipped_ids;
  attempt.hosts = shortened(fold(hosts));
  attempt.host_count = static_cast<uint32_t>(hosts.size());
  attempt.placed_ms = job.placed_ms;
  attempt.start_ms = job.start_ms;
  attempt.end_ms = job.end_ms;
  attempt.suspended_ms = log.suspended_ms;
  attempt.state = job.state;
  attempt.why = is_ended(job.state) ? job.why : Why::kNone;
  attempt.stop = log.stop;
  attempt.reason = job.reason.with_text(shortened(job.reason));
  attempt.lost_host = log.lost_host;
  attempt.exit_code = job.exit_code;
  attempt.exit_signal = job.exit_signal;
  attempt.steps = job.steps;
  attempt.usage = job.usage;
  attempt.first_failure = log.first_failure;
  attempt.output_start = log.output_start;
  attempt.gpu_usage = log.gpu_usage;
  if (log.checkpoint_attempt == job.attempt) attempt.checkpoint_ms = log.checkpoint_ms;
  return attempt;
}

std::vector<Attempt> attempts_of(const Job& job) {
  std::vector<Attempt> attempts = job.attempts->earlier;
  if (!job.allocs.empty()) attempts.push_back(current_attempt(job));
  return attempts;
}

uint32_t omitted_attempts(const Job& job) {
  const size_t listed = job.attempts->earlier.size() + (job.start_ms != 0 ? 1 : 0);
  return static_cast<uint32_t>(std::max<size_t>(job.starts, listed) - listed);
}

uint64_t useful_ms(const Attempt& attempt) {
  const bool completed = attempt.state == JobState::kCompleted;
  return span_ms(attempt.start_ms, completed ? attempt.end_ms : attempt.checkpoint_ms);
}

uint64_t time_lost_ms(const Job& job, int64_t now_ms) {
  const AttemptLog& log = job.attempts;
  const int64_t until_ms = job.start_ms != 0 ? job.start_ms : job.end_ms != 0 ? job.end_ms : now_ms;
  const uint64_t elapsed_ms = span_ms(log.first_start_ms, until_ms);
  return elapsed_ms - std::min(elapsed_ms, log.useful_ms);
}

std::optional<double> useful_share(const Job& job, int64_t now_ms) {
  const int64_t first_ms = job.attempts->first_start_ms;
  if (first_ms == 0) return job.start_ms == 0 ? std::nullopt : std::optional(1.0);
  const uint64_t elapsed_ms = span_ms(first_ms, job.end_ms != 0 ? job.end_ms : now_ms);
  if (elapsed_ms == 0) return 1.0;
  const uint64_t lost_ms = std::min(elapsed_ms, time_lost_ms(job, now_ms));
  return 1.0 - static_cast<double>(lost_ms) / static_cast<double>(elapsed_ms);
}

int64_t last_known_ms(const Job& job) {
  const AttemptLog& log = job.attempts;
  return std::max({job.start_ms, job.end_ms, log.progress_ms,
                   log.earlier.empty() ? int64_t{0} : log.earlier.back().end_ms});
}

}  // namespace xce
