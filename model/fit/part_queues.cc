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
  if (!spans_queues)
    for (JobPart& part : options.parts) part.queue.clear();
  spec->options = std::move(options);
  return {};
}

}  // namespace xce::fit
