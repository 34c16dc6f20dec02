#include "controller/state/operations/jobs/admission/queue_memory.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "controller/state/operations/jobs/admission/host_search.h"
#include "controller/state/operations/site/possible_hosts.h"
#include "model/fit/parts.h"
#include "model/types/host_choice.h"

namespace xce::state {
namespace {

void set_memory_rules(bool is_soft, bool is_ignored, JobSpec& spec) {
  if (spec.options->soft_memory == is_soft && spec.options->ignore_memory == is_ignored) return;
  JobOptions options = spec.options;
  options.soft_memory = is_soft;
  options.ignore_memory = is_ignored;
  spec.options = std::move(options);
}

// The memory per CPU that a job without parts must request, because it names none and a host on
// which it could run would give it more than its queue's maximum. Otherwise 0. The amount is at most
// the smallest share of those hosts, so that the job still fits on each.
uint32_t needed_cap_mb(const Tables& tables, const JobSpec& spec) {
  const auto found = tables.queues.find(spec.queue);
  if (found == tables.queues.end() || names_memory(spec)) return 0;
  const Queue& queue = found->second;
  if (queue.max_memory_per_cpu_mb == 0 || queue.ignore_memory) return 0;
  const absl::StatusOr<HostChoice> choice = tables.choices.of(spec, queue);
  if (!choice.ok()) return 0;
  HostSearch search(tables, *choice, spec);
  bool exceeds = false;
  uint64_t cap_mb = queue.max_memory_per_cpu_mb;
  each_possible_host(tables, [&](const HostAttrs& host, std::string_view /*location*/) {
    const uint64_t per_cpu_mb = host.memory_per_cpu_mb != 0
                                    ? host.memory_per_cpu_mb
                                    : host.memory_mb / std::max(host.cpus, 1U);
    const bool is_above = per_cpu_mb > queue.max_memory_per_cpu_mb;
    const bool matters = is_above ? !exceeds : per_cpu_mb != 0 && per_cpu_mb < cap_mb;
    if (matters && search.allows(host) && search.room_on(host) != 0) {
      exceeds = exceeds || is_above;
      cap_mb = std::min(cap_mb, per_cpu_mb);
    }
    return Look::kUnsuitable;
  });
  return exceeds || tables.work.is_spent() ? static_cast<uint32_t>(cap_mb) : 0;
}

bool names_memory(const JobPart& part) {
  return part.memory_mb != 0 || part.memory_per_cpu_mb != 0;
}

}  // namespace

bool names_memory(const JobSpec& spec) {
  return spec.memory_mb != 0 || spec.options->all_memory ||
         (spec.options->memory_per_cpu_mb | spec.options->memory_per_gpu_mb) != 0;
}

void add_default_memory(const Queue& queue, JobSpec& spec) {
  const uint32_t per_cpu_mb = queue.default_memory_per_cpu_mb;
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
    part.memory_per_cpu_mb = queue.default_memory_per_cpu_mb;
    part.memory_mb = queue.default_memory_mb;
    if (!names_memory(part)) without_amount.push_back(&part);
  }
  // Only the whole job can ask for all memory, which then applies to each of these parts.
  for (const JobPart* part : without_amount)
    options.all_memory = options.all_memory || tables.queues.at(part->queue).all_memory;
  spec.options = std::move(options);
}

void cap_memory_of_hosts(const Tables& tables, JobSpec& spec) {
  if (!tables.follows(rule::kOneBehavior) || names_memory(spec)) return;
  if (!fit::has_parts(spec)) {
    const uint32_t cap_mb = needed_cap_mb(tables, spec);
    if (cap_mb == 0) return;
    JobOptions options = spec.options;
    options.memory_per_cpu_mb = cap_mb;
    spec.options = std::move(options);
    return;
  }
  const std::vector<JobSpec> parts = fit::parts_of(spec);
  JobOptions options = spec.options;
  for (size_t i = 0; i < parts.size(); ++i)
    if (!names_memory(options.parts[i]))
      options.parts[i].memory_per_cpu_mb = needed_cap_mb(tables, parts[i]);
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
