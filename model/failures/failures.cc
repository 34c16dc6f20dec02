#include "model/failures/failures.h"

#include <algorithm>

namespace xce {

std::string cause_of(const Job& job) {
  if (!is_ended(job.state) || job.state == JobState::kCompleted) return "";
  if (job.state == JobState::kLost) return "lost";
  if (job.state == JobState::kTimeout) return job.why == Why::kHung ? "hung" : "time";
  if (job.state == JobState::kKilled) {
    if (job.why == Why::kPreempted) return "preempted";
    if (job.why == Why::kDeadline) return "deadline";
    const bool never_met = job.why == Why::kNeverDependency && job.ended_by == 0;
    return never_met ? "dependency" : "cancelled";
  }
  if (job.why == Why::kMemory) return "memory";
  if (job.why == Why::kProcesses) return "processes";
  if (job.why == Why::kLaunch || job.start_ms == 0) return "launch";
  return job.exit_signal != 0 ? "signal:" + std::to_string(job.exit_signal)
                              : "exit:" + std::to_string(job.exit_code);
}

bool has_cause(const Job& job, const Causes& causes) {
  if (causes.empty()) return true;
  const std::string cause = cause_of(job);
  return causes.count(cause) != 0 || causes.count(cause.substr(0, cause.find(':'))) != 0;
}

std::vector<uint32_t> task_indices_of(const Job& record) {
  if (record.tasks == 1) return {record.array_index};
  const TaskIndices& all = record.indices;
  const uint32_t end = std::min(all.size(), record.indices_at + record.tasks);
  std::vector<uint32_t> indices;
  for (uint32_t place = record.indices_at; place < end; ++place) indices.push_back(all.at(place));
  return indices;
}

std::string indices_text(const std::vector<uint32_t>& indices, uint32_t tasks, size_t max_ranges) {
  const TaskIndices all(indices);
  return text_of(all.part(0, all.size(), max_ranges), tasks);
}

void ArrayFailures::add(const Job& record) {
  const std::string cause = cause_of(record);
  if (cause.empty()) return;
  FailureGroup& group = by_cause_[cause];
  group.cause = cause;
  group.tasks += record.tasks;
  for (const uint32_t index : task_indices_of(record)) group.indices.push_back(index);
  if (group.reason.empty()) group.reason = record.reason;
}

std::vector<FailureGroup> ArrayFailures::groups() const {
  std::vector<FailureGroup> all;
  all.reserve(by_cause_.size());
  for (const auto& [cause, group] : by_cause_) all.push_back(group);
  std::stable_sort(all.begin(), all.end(),
                   [](const FailureGroup& a, const FailureGroup& b) { return a.tasks > b.tasks; });
  return all;
}

}  // namespace xce
