#include "model/fit/part_queues.h"

#include <utility>

#include "model/codes/jobs.h"

namespace xce::fit {

CodedText settle_part_queues(const FindQueue& find, JobSpec* spec) {
  JobOptions options = spec->options;
  bool spans_queues = false;
  for (JobPart& part : options.parts) {
    const std::string& name = part.queue.empty() ? spec->queue : part.queue;
    const Queue* const queue = find(name);
    if (queue == nullptr) return name.empty() ? code::kNoDefaultQueue() : code::kNoSuchQueue(name);
    part.queue = queue->name;
    spans_queues = spans_queues || part.queue != options.parts.front().queue;
  }
  spec->queue = options.parts.front().queue;
  const bool has_memory = options.all_memory || options.memory_per_cpu_mb != 0;
  for (JobPart& part : options.parts) {
    if (!spans_queues)
      part.queue.clear();
    else if (!has_memory && part.memory_mb == 0 && part.memory_per_cpu_mb == 0)
      part.memory_per_cpu_mb = find(part.queue)->default_memory_per_cpu_mb;
  }
  spec->options = std::move(options);
  return {};
}

}  // namespace xce::fit
