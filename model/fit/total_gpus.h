// Jobs that ask for a total of GPUs, which the scheduler divides among their hosts. PURE.
//
// Such a job is placed in *shares*, as another job is in tasks. A share is one GPU, with its CPUs
// and memory, and with an equal part of the tasks if the job has a number of tasks.
#ifndef XCE_MODEL_FIT_TOTAL_GPUS_H_
#define XCE_MODEL_FIT_TOTAL_GPUS_H_

#include <cstdint>

#include "model/types/job.h"

namespace xce::fit {

inline constexpr uint32_t kMaxTotalGpus = 100'000;

// 0: the job has no total.
inline uint32_t total_gpus_of(const JobOptions& options) {
  return options.total_gpus.empty() ? 0 : options.total_gpus.front().count;
}

// The number of shares or tasks that are dealt out over the hosts. 0: there is one task per host.
inline uint32_t shares_of(const JobOptions& options) {
  const uint32_t gpus = total_gpus_of(options);
  return gpus != 0 ? gpus : options.tasks;
}

// 0: the job has a total of GPUs, and one task per host.
inline uint32_t tasks_per_share(const JobOptions& options) {
  const uint32_t gpus = total_gpus_of(options);
  return gpus != 0 ? options.tasks / gpus : 1;
}

// The job, which has a total, with equal GPUs on a fixed number of hosts. They are rounded up unless
// at most twice its minimum of hosts divide the total.
JobSpec with_gpus_per_host(JobSpec spec);

}  // namespace xce::fit

#endif  // XCE_MODEL_FIT_TOTAL_GPUS_H_
