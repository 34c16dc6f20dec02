// How many hosts a job may get, and how many of its tasks fit on one. PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_JOB_SHAPE_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_JOB_SHAPE_H_

#include <cstdint>

#include "model/fit/host_need.h"
#include "model/types/host.h"
#include "model/types/job.h"

namespace xce::state {

struct Tables;

uint32_t most_hosts(const JobSpec& spec);
// The same under the present limit of the job's queue.
uint32_t most_hosts_in_queue(const Tables& tables, const JobSpec& spec);

// These take a job without parts, or one part of a job.
class JobNeed {
 public:
  JobNeed(const Tables& tables, const JobSpec& spec);  // `spec` must outlive it

  // How many of the job's tasks would find room on the host if nothing else ran there.
  uint64_t room_for_tasks(const HostAttrs& host) const;

 private:
  const JobSpec& spec_;
  const bool is_shared_;
  fit::HostNeed first_;
  const fit::TaskNeed each_;
};
// Whether what is given on one host is enough for the tasks there.
bool covers(const Tables& tables, const Alloc& alloc, const JobSpec& spec);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_JOB_SHAPE_H_
