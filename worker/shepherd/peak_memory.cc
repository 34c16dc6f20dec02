#include "worker/shepherd/peak_memory.h"

#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <optional>
#include <vector>

#include "worker/common/polled_limits.h"
#include "worker/common/process_tree.h"

namespace xce::worker {
namespace {

// The interval doubles from the first to the longest one, so that short jobs are sampled too.
constexpr int64_t kFirstSampleMs = 100, kLongestSampleMs = 1000;
constexpr int64_t kRestFactor = 200;  // reading /proc takes at most this part of one CPU

}  // namespace

PeakMemory::PeakMemory(const JobCgroup* cgroup, uint32_t tasks, int64_t now_ms)
    : cgroup_(cgroup),
      tasks_(tasks),
      start_ms_(now_ms),
      next_sample_ms_(now_ms + kFirstSampleMs),
      next_process_sample_ms_(now_ms) {}

void PeakMemory::sample(int64_t now_ms) {
  const std::optional<uint64_t> resident_kb = cgroup_->resident_memory_kb();
  add_measurement(resident_kb.value_or(0));
  if (now_ms >= next_process_sample_ms_) {
    const auto begin = std::chrono::steady_clock::now();
    sample_processes(resident_kb.has_value());
    const auto rest = kRestFactor * (std::chrono::steady_clock::now() - begin);
    // A job's age bounds the rest, because a busy host can delay one sample for long.
    next_process_sample_ms_ =
        now_ms + std::min<int64_t>(rest / std::chrono::milliseconds(1), now_ms - start_ms_);
  }
  next_sample_ms_ = now_ms + std::min(now_ms - start_ms_, kLongestSampleMs);
}

void PeakMemory::sample_processes(bool has_cgroup) {
  const std::vector<pid_t> tree = descendants(getpid());
  const TreeUsage usage = usage_of(tree);
  mapped_files_kb_ = std::max(mapped_files_kb_, usage.mapped_files_kb);
  if (tasks_ > 1) task_kb_ = std::max(task_kb_, largest_task(tree).seen_kb);
  if (has_cgroup || usage.memory_kb <= job_kb_) return;
  // The sum counts the pages that processes share several times.
  add_measurement(usage.processes > 1 ? certain_memory_kb(tree) : usage.memory_kb);
}

void PeakMemory::add_measurement(uint64_t job_kb) { job_kb_ = std::max(job_kb_, job_kb); }

void PeakMemory::add_ended_process(uint64_t max_resident_kb) {
  max_resident_kb_ = std::max(max_resident_kb_, max_resident_kb);
}

void PeakMemory::add_remains(uint64_t peak_charge_kb) {
  if (peak_charge_kb > of_job_kb()) add_measurement(cgroup_->resident_memory_kb().value_or(0));
}

uint64_t PeakMemory::of_one_process_kb() const {
  return max_resident_kb_ - std::min(max_resident_kb_, mapped_files_kb_);
}

uint64_t PeakMemory::of_job_kb() const { return std::max(job_kb_, of_one_process_kb()); }

uint64_t PeakMemory::of_largest_task_kb() const {
  if (tasks_ < 2) return 0;
  // The sum over a task's processes counts their shared pages several times.
  const TaskPeak peak{tasks_, std::min(std::max(task_kb_, of_one_process_kb()), of_job_kb())};
  return peak.estimate_kb(of_job_kb());
}

}  // namespace xce::worker
