// The sizes that the options of sbatch, srun and salloc ask for. PURE.
//
// This directory holds the rules by which Slurm turns such options into a layout: job_layout.h for
// the allocation, step_layout.h for the tasks inside it, and task_counts.h and binding.h for what
// the workers derive from that. "./dev compare slurm" compares the result with Slurm's.
#ifndef XCE_SUBMISSION_LAYOUT_REQUEST_H_
#define XCE_SUBMISSION_LAYOUT_REQUEST_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "model/types/job.h"
#include "submission/layout/task_counts.h"

namespace xce::layout {

inline constexpr uint32_t kMaxTasks = 1'000'000;

// A number of 0 means that the option was not given.
struct Request {
  uint32_t min_nodes = 0, max_nodes = 0;
  bool drops_node_sizes = false;  // --nodes has listed larger sizes too
  uint32_t tasks = 0, tasks_per_node = 0, tasks_per_socket = 0, tasks_per_gpu = 0;
  uint32_t cpus_per_task = 0, cpus_per_gpu = 0, min_cpus = 0;
  // Hardware threads that each requested CPU occupies. More than 1 with --hint=nomultithread.
  uint32_t threads_per_cpu = 1;

  enum Memory { kDefaultMemory, kPerNode, kPerCpu, kPerGpu } memory = kDefaultMemory;
  uint32_t memory_mb = 0;  // 0 with `memory`: all that there is

  // The GPU options describe the same GPUs, so they do not add up. Nothing: not given.
  std::optional<std::vector<Gres>> gpus, gpus_per_node, gpus_per_task;
  std::vector<Gres> other_gres;  // per node

  std::vector<std::string> nodelist;  // as written, with repetitions
  std::string exclude;
  std::optional<uint32_t> relative;
  Distribution distribution;

  enum Exclusive { kShared, kWholeHosts, kOwnHosts } exclusive = kShared;
  bool overcommit = false, contiguous = false, spread = false, use_min_nodes = false;
  bool exact = false, whole = false, overlap = false;  // of steps
  bool step_gets_allocation = false;  // --exclusive=allocation, which does not imply --exact
  bool of_srun = false;  // srun drops some contradicting options that sbatch and salloc refuse

  // Of a heterogeneous job. A part has a fixed number of hosts, so it cannot leave a total of GPUs
  // for the scheduler to divide (model/fit/total_gpus.h).
  bool is_part = false;

  std::string last_step_host;  // the last host of the job's previous step; may be empty
  // For a step with a range of hosts: the CPUs that other steps leave on each of the job's hosts.
  // Empty: all.
  std::vector<uint32_t> free_cpus;

  bool asks_for_gpus() const { return gpus || gpus_per_node || gpus_per_task; }
};

// The sum of the counts, up to kMaxTasks.
inline uint32_t count_of(const std::optional<std::vector<Gres>>& gpus) {
  uint64_t count = 0;
  for (const Gres& gres : gpus.value_or(std::vector<Gres>())) count += gres.count;
  return count < kMaxTasks ? static_cast<uint32_t>(count) : kMaxTasks;
}

// a * b, up to one more than kMaxTasks, which every later check refuses.
constexpr uint32_t product(uint64_t a, uint64_t b) {
  return a * b > kMaxTasks ? kMaxTasks + 1 : static_cast<uint32_t>(a * b);
}

constexpr uint32_t divide_up(uint64_t a, uint64_t b) {
  return static_cast<uint32_t>((a + b - 1) / b);
}

}  // namespace xce::layout

#endif  // XCE_SUBMISSION_LAYOUT_REQUEST_H_
