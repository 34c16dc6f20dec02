#include "controller/state/operations/jobs/attempts/pausing.h"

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

}  // namespace xce::state
