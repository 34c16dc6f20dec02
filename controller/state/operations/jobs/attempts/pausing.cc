#include "controller/state/operations/jobs/attempts/pausing.h"

#include <algorithm>

#include "controller/state/operations/jobs/attempts/attempt_log.h"
#include "controller/state/operations/site/charges.h"
#include "model/types/pauses.h"

namespace xce::state {

bool begin_pause(ApplyContext& context, Job& job) {
  if (is_paused(job) || job.state == JobState::kStarting) return false;
  if (!job.spec.step) pause_charge(context, job);
  edit_attempts(job, [&context](AttemptLog& log) { log.paused_at_ms = context.now_ms; });
  return true;
}

bool end_pause(ApplyContext& context, Job& job, int64_t end_ms) {
  if (!is_paused(job)) return false;
  if (!job.spec.step) resume_charge(context, job);
  const auto total_s = static_cast<uint64_t>(paused_s(job, end_ms));
  edit_attempts(job, [total_s](AttemptLog& log) {
    log.suspended_ms = total_s * 1000;
    log.paused_at_ms = 0;
  });
  return true;
}

// The host may have counted a part of an administrator's pause, which had not reached it.
void note_lease_pauses(ApplyContext& context, Job& job, uint32_t total_s) {
  if (job.state == JobState::kStarting) return;
  const int64_t ran_s = (context.now_ms - job.start_ms) / 1000 - paused_s(job, context.now_ms);
  const int64_t more_s = std::min(int64_t{total_s} - job.attempts->lease_paused_s, ran_s);
  if (more_s <= 0) return;
  edit_attempts(job, [more_s](AttemptLog& log) {
    log.lease_paused_s += static_cast<uint32_t>(more_s);
    log.suspended_ms += static_cast<uint64_t>(more_s) * 1000;
  });
  context.touch(job);
}

}  // namespace xce::state
