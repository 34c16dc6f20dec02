// How many hosts a job may get, and how many of its tasks fit on one. PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_JOBS_JOB_SHAPE_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_JOBS_JOB_SHAPE_H_

#include <cstdint>
#include <string>
#include <vector>

#include "libxce/model/host.h"
#include "libxce/model/job.h"

namespace xce::state {

uint32_t most_hosts(const JobSpec& spec);
// How many resources of the asked kind there are in `has`.
uint64_t count_of_kind(const std::vector<Gres>& has, const std::string& asked);
// How many of the job's tasks would find room on the host if nothing else ran there.
uint64_t room_for_tasks(const HostAttrs& host, const JobSpec& spec);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_JOBS_JOB_SHAPE_H_
