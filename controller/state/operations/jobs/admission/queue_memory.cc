#include "controller/state/operations/jobs/admission/queue_memory.h"

#include <string>
#include <utility>

namespace xce::state {
namespace {

void set_memory_rules(bool is_soft, bool is_ignored, JobSpec& spec) {
  if (spec.options->soft_memory == is_soft && spec.options->ignore_memory == is_ignored) return;
  JobOptions options = spec.options;
  options.soft_memory = is_soft;
  options.ignore_memory = is_ignored;
  spec.options = std::move(options);
}

}  // namespace

void drop_memory_rules_of_queue(JobSpec& spec) { set_memory_rules(false, false, spec); }

void add_memory_rules_of_queue(const Tables& tables, JobSpec& spec) {
  bool is_soft = true, is_ignored = true;
  const auto consult = [&](const std::string& name) {
    const auto queue = tables.queues.find(name);
    const bool ignores = queue != tables.queues.end() && queue->second.ignore_memory;
    is_ignored = is_ignored && ignores;
    is_soft = is_soft && (ignores || (queue != tables.queues.end() && queue->second.soft_memory));
  };
  consult(spec.queue);
  for (const std::string& name : spec.options->queues) consult(name);
  for (const JobPart& part : spec.options->parts)
    if (!part.queue.empty()) consult(part.queue);
  set_memory_rules(is_soft, is_ignored, spec);
}

}  // namespace xce::state
