// How many tasks of a step each host of its job gets. PURE.
#ifndef XCE_FRONTEND_LAUNCH_TASK_LAYOUT_H_
#define XCE_FRONTEND_LAUNCH_TASK_LAYOUT_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "model/types/job.h"

namespace xce::cli {

struct TaskNeed {
  uint32_t tasks = 0;           // 0: one a host
  uint32_t hosts = 0;           // 0: all that get a task
  uint32_t tasks_per_host = 0;  // at most; without `tasks` as many on each; 0: any
  uint32_t cpus = 1;            // of a task
  bool overlap = false;         // more tasks than the processors are for
  std::string wanted_hosts, refused_hosts;
  uint32_t gpus = 0;  // of a task
};

struct TaskPlaces {
  std::vector<std::string> hosts;  // in the job's order
  std::vector<uint32_t> tasks;     // on each of them
};

// Each host gets a task, then the first ones as many as fit. InvalidArgument: the job has no such
// hosts, or too few processors.
absl::StatusOr<TaskPlaces> place_tasks(const std::vector<Alloc>& allocs, const TaskNeed& need);

}  // namespace xce::cli

#endif  // XCE_FRONTEND_LAUNCH_TASK_LAYOUT_H_
