#include "controller/state/operations/jobs/admission/queue_memory.h"

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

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

// A host's own default could exceed the queue's maximum, so that is the default if no other is set.
uint32_t default_per_cpu_mb(ClusterVersion version, const Queue& queue) {
  const bool has_default =
      (queue.default_memory_per_cpu_mb | queue.default_memory_mb) != 0 || queue.all_memory;
  return has_default || queue.ignore_memory || !rule::kOneBehavior.holds_at(version)
             ? queue.default_memory_per_cpu_mb
             : queue.max_memory_per_cpu_mb;
}

bool names_memory(const JobPart& part) {
  return part.memory_mb != 0 || part.memory_per_cpu_mb != 0;
}

}  // namespace

bool names_memory(const JobSpec& spec) {
  return spec.memory_mb != 0 || spec.options->all_memory ||
         (spec.options->memory_per_cpu_mb | spec.options->memory_per_gpu_mb) != 0;
}

void add_default_memory(ClusterVersion version, const Queue& queue, JobSpec& spec) {
  const uint32_t per_cpu_mb = default_per_cpu_mb(version, queue);
  if ((per_cpu_mb | queue.default_memory_mb) == 0 && !queue.all_memory) return;
  if (names_memory(spec) || fit::has_part_queues(spec)) return;
  JobOptions options = spec.options;
  options.memory_per_cpu_mb = per_cpu_mb;
  options.all_memory = queue.all_memory;
  if (options.parts.empty()) spec.memory_mb = queue.default_memory_mb;
  for (JobPart& part : options.parts)
    if (!names_memory(part)) part.memory_mb = queue.default_memory_mb;
  spec.options = std::move(options);
}

void add_default_memory_of_part_queues(const Tables& tables, JobSpec& spec) {
  JobOptions options = spec.options;
  if (options.all_memory || options.memory_per_cpu_mb != 0) return;
  std::vector<JobPart*> without_amount;
  for (JobPart& part : options.parts) {
    if (names_memory(part)) continue;
    const Queue& queue = tables.queues.at(part.queue);
    part.memory_per_cpu_mb = default_per_cpu_mb(tables.version, queue);
    part.memory_mb = queue.default_memory_mb;
    if (!names_memory(part)) without_amount.push_back(&part);
  }
  // Only the whole job can ask for all memory, which then applies to each of these parts.
  for (const JobPart* part : without_amount)
    options.all_memory = options.all_memory || tables.queues.at(part->queue).all_memory;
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
