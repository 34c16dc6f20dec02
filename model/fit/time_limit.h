// The time limit with which a job runs if it has none yet. The controllers apply this rule, and the
// scheduler plans by it. PURE.
#ifndef XCE_MODEL_FIT_TIME_LIMIT_H_
#define XCE_MODEL_FIT_TIME_LIMIT_H_

#include <cstdint>

#include "model/types/host.h"
#include "model/types/job.h"
#include "model/types/job_queues.h"

namespace xce::fit {

// When a job without a time limit gets its queue's default at its start.
enum class DefaultTime : uint8_t { kNever, kUnderMaximum, kAlways };

inline DefaultTime default_time_of(const Job& job) {
  if (job.spec.time_limit_s != 0 || job.spec.step || !is_waiting(job.state))
    return DefaultTime::kNever;
  if (waits_in_queues(job)) return DefaultTime::kAlways;
  return job.attempts->admin_time_limit ? DefaultTime::kNever : DefaultTime::kUnderMaximum;
}

// 0: the job stays unlimited.
inline uint32_t default_time_s(const Queue& queue, DefaultTime when = DefaultTime::kAlways) {
  if (when == DefaultTime::kNever || (when == DefaultTime::kUnderMaximum && queue.max_time_s == 0))
    return 0;
  return queue.default_time_s != 0 ? queue.default_time_s : queue.max_time_s;
}

}  // namespace xce::fit

#endif  // XCE_MODEL_FIT_TIME_LIMIT_H_
