#include "controller/state/operations/jobs/admission/queue_memory.h"

#include <string>
#include <utility>

#include "model/fit/parts.h"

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

void add_default_memory(const Queue& queue, JobSpec& spec) {
  if ((queue.default_memory_per_cpu_mb | queue.default_memory_mb) == 0 && !queue.all_memory) return;
  JobOptions options = spec.options;
  if (spec.memory_mb != 0 || options.all_memory ||
      (options.memory_per_cpu_mb | options.memory_per_gpu_mb) != 0 || fit::has_part_queues(spec))
    return;
  if (queue.default_memory_per_cpu_mb != 0)
    options.memory_per_cpu_mb = queue.default_memory_per_cpu_mb;
  else if (!options.parts.empty())
    return;  // each part has its own amount per host
  else if (queue.default_memory_mb != 0)
    spec.memory_mb = queue.default_memory_mb;
  else
    options.all_memory = true;
  spec.options = std::move(options);
}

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
