// The queues of a job that may start in any of several. PURE.
#ifndef XCE_MODEL_TYPES_JOB_QUEUES_H_
#define XCE_MODEL_TYPES_JOB_QUEUES_H_

#include <algorithm>
#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "model/types/job.h"

namespace xce {

inline constexpr size_t kMaxJobQueues = 16;

inline bool has_part_in_queue(const JobSpec& spec, const std::string& queue) {
  const std::vector<JobPart>& parts = spec.options->parts;
  return !queue.empty() && std::any_of(parts.begin(), parts.end(), [&queue](const JobPart& part) {
    return part.queue == queue;
  });
}

inline bool names_queue(const JobSpec& spec, const std::string& queue) {
  const std::vector<std::string>& all = spec.options->queues;
  return spec.queue == queue || std::find(all.begin(), all.end(), queue) != all.end() ||
         has_part_in_queue(spec, queue);
}

// A job is in all its queues while it waits. After that it is only in JobSpec::queue.
inline bool waits_in_queues(const Job& job) {
  return !job.spec.options->queues.empty() && is_waiting(job.state) && !job.spec.step;
}

inline bool is_in_queue(const Job& job, const std::string& queue) {
  return job.spec.queue == queue || has_part_in_queue(job.spec, queue) ||
         (waits_in_queues(job) && names_queue(job.spec, queue));
}

// For listings: "short,long".
inline std::string queues_text(const Job& job) {
  if (!waits_in_queues(job)) return job.spec.queue;
  std::string text;
  for (const std::string& queue : job.spec.options->queues)
    text += (text.empty() ? "" : ",") + queue;
  return text;
}

// Requests these queues, without repetitions. None means the cluster's default queue.
inline void set_queues(const std::vector<std::string>& names, JobSpec* spec) {
  JobOptions options = spec->options;
  std::vector<std::string>& all = options.queues;
  all.clear();
  for (const std::string& name : names)  // one more than the limit is enough for a refusal
    if (all.size() <= kMaxJobQueues && std::find(all.begin(), all.end(), name) == all.end())
      all.push_back(name);
  spec->queue = all.empty() ? "" : all.front();
  if (all.size() == 1) all.clear();
  spec->options = std::move(options);
}

// The same request for one queue only.
inline JobSpec only_in_queue(JobSpec spec, const std::string& queue) {
  set_queues({queue}, &spec);
  return spec;
}

// Replaces a JobSpec::queue such as "short,long" by its queues. Returns false if a name is empty.
inline bool split_queues(JobSpec* spec) {
  const std::string text = spec->queue;
  if (text.find(',') == std::string::npos) return true;
  std::vector<std::string> names;
  for (size_t from = 0, to = 0; from <= text.size(); from = to + 1) {
    to = std::min(text.find(',', from), text.size());
    if (to == from) return false;
    names.push_back(text.substr(from, to - from));
  }
  set_queues(names, spec);
  return true;
}

}  // namespace xce

#endif  // XCE_MODEL_TYPES_JOB_QUEUES_H_
