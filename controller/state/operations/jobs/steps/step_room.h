// What a running job has left for its steps on each of its hosts: CPUs, memory and GPUs. PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_JOBS_STEPS_STEP_ROOM_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_JOBS_STEPS_STEP_ROOM_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string_view>
#include <vector>

#include "model/types/job.h"

namespace xce::state {

// A place is the position of a host in the job's allocations. The lists in a step's record
// (Step::tasks, gpus and memory_mb) have one entry per place.
class StepRoom {
 public:
  // Everything is free. The job must outlive this object.
  explicit StepRoom(const Job& job);

  // Subtracts what a running step holds on one host.
  void take(const Step& step, const Alloc& held);

  // What the step would get at the place `to` for the tasks that it has listed at the place `from`,
  // or nothing if that is not free.
  std::optional<Alloc> offer(const JobSpec& step, size_t from, size_t to) const;

  // By place.
  std::vector<uint32_t> free_cpus() const;

 private:
  const Job& job_;
  std::vector<Alloc> free_;  // by place
  std::map<std::string_view, size_t> places_;
};

// The same step with the entries of the places `from` moved to the places `to`.
Step moved_step(const Step& step, const std::vector<size_t>& from, const std::vector<size_t>& to);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_JOBS_STEPS_STEP_ROOM_H_
