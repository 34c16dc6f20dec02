// What xce_step is told by arguments and variables, and what it tells each of its tasks. PURE.
#ifndef XCE_WORKER_STEP_PLAN_H_
#define XCE_WORKER_STEP_PLAN_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "submission/layout/binding.h"
#include "model/stream/groups.h"
#include "model/stream/layout.h"
#include "model/stream/messages.h"

namespace xce::worker {

// The value of a variable, or null.
using Variables = std::function<const char*(const char* name)>;

struct Plan {
  bool hold = false;   // no tasks: it holds an allocation
  bool label = false;  // without a command that does it
  bool bind = true;    // to processors
  bool slurm = false;  // tasks find SLURM_... variables, too
  bool pty = false;    // a terminal for rank 0
  uint32_t rows = 24, columns = 80;
  enum { kNone, kPmi, kPmix } mpi = kPmi;
  uint32_t gpus = 0;  // of each task; 0: all that the step has
  xce::layout::Binding gpu_binding, cpu_binding;  // instead of `gpus` and `bind`
  // With --gpu-bind=closest: the processors near each of the step's GPUs.
  std::vector<std::vector<uint32_t>> gpu_cores;
  std::string order;           // of the ranks: see stream::Layout::ordered
  std::string limits;          // of each task: see resource_limits.h
  std::string prolog, epilog;  // of each task: see task_scripts.h
  bool keep_sizes = false;     // SLURM_NTASKS and SLURM_NNODES stay those of the job
  bool sort_hosts = false;     // Slurm's lists of hosts and their tasks are ordered by name
  bool remap_root = false;     // the tasks have user and group ID 0 in their containers
  std::vector<std::string> command;

  stream::Layout layout{{1}, false};
  std::string name;                // "17.18", the same on all its hosts
  std::vector<std::string> hosts;  // of the step
  std::string addressed_host;      // whose numeric address the shepherd has put into MASTER_ADDR
  uint32_t place = 0;              // of this one among them
  std::vector<uint32_t> cores;     // that the step may use here; empty: any
  std::optional<stream::Meeting> meeting;

  const std::vector<uint32_t>& ranks() const { return layout.ranks(place); }
};

// InvalidArgument says what is wrong.
absl::StatusOr<Plan> read_plan(const std::vector<std::string>& arguments,
                               const Variables& variable);

// The processors of the n-th task here; empty: any.
std::vector<uint32_t> cores_of(const Plan& plan, size_t task);

// What the n-th task here finds in its environment beside what xce_step has.
using Settings = std::vector<std::pair<std::string, std::string>>;
Settings settings_of(const Plan& plan, const Variables& variable, size_t task);
// What it must not find there.
inline constexpr const char* kOwnVariables[] = {
    stream::kStepLink, stream::kHoldLink, "XCE_STEP_TASKS", "XCE_STEP_CYCLIC",  "XCE_CORES",
    "PMI_FD",          "PMI_RANK",        "PMI_SIZE",       "XCE_PMI_REQUESTED",
    "XCE_GPU_BIND", stream::kServesGroups, "XCE_RANK_HOST"};

}  // namespace xce::worker

#endif  // XCE_WORKER_STEP_PLAN_H_
