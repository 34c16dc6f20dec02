#include "controller/state/operations/jobs/admission/memory_per_cpu.h"

#include <algorithm>
#include <cstdint>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "model/codes/job_limits.h"
#include "model/fit/memory_per_cpu.h"
#include "model/fit/parts.h"
#include "model/fit/total_gpus.h"

namespace xce::state {
namespace {

uint64_t quotient_rounded_up(uint64_t amount, uint64_t divisor) {
  return amount / divisor + (amount % divisor != 0 ? 1 : 0);
}

// Without a number of tasks, srun would start a task for each multiple of the CPUs per task. So such
// a job's added CPUs must go to its one task, unless it has asked for more CPUs than that needs.
bool has_one_task_per_host(const JobOptions& job, const JobPart& part, bool whole) {
  return (part.tasks | job.tasks_per_host | job.tasks_per_socket | job.cpus_per_gpu) == 0 &&
         part.min_cpus <= part.cpus && !whole;
}

Result raise_cpus_of_part(const Queue& queue, const JobOptions& job, JobPart& part, bool* whole) {
  const uint32_t most_mb = queue.max_memory_per_cpu_mb;
  if (most_mb == 0) return {};
  const bool has_own_memory = part.memory_mb != 0 || part.memory_per_cpu_mb != 0;
  const uint32_t per_cpu_mb = has_own_memory ? part.memory_per_cpu_mb : job.memory_per_cpu_mb;
  uint64_t cpus = part.cpus;
  uint64_t min_cpus = part.min_cpus;
  if (job.all_memory && (!has_own_memory || job.parts.empty())) {
    *whole = true;
  } else {
    const fit::AddedCpus added = fit::added_cpus(cpus, part.memory_mb, per_cpu_mb, most_mb);
    if (added.factor != 1)
      part.memory_per_cpu_mb = static_cast<uint32_t>(quotient_rounded_up(per_cpu_mb, added.factor));
    cpus *= added.factor;
    min_cpus *= added.factor;
    if (added.min_cpus > min_cpus)
      (has_one_task_per_host(job, part, *whole) ? cpus : min_cpus) = added.min_cpus;
  }
  if (std::max(cpus, min_cpus) > UINT32_MAX)
    return refuse(code::kMemoryNeedsTooManyCpus(queue.name, most_mb));
  part.cpus = static_cast<uint32_t>(cpus);
  part.min_cpus = static_cast<uint32_t>(min_cpus);
  return {};
}

// `factor` is the one by which the CPUs per task have been raised.
Result raise_cpus_per_gpu(const Queue& queue, uint32_t cpus, uint64_t factor, JobOptions& options) {
  const uint32_t most_mb = queue.max_memory_per_cpu_mb;
  if (options.total_gpus.empty() || most_mb == 0) return {};
  uint64_t per_gpu = options.cpus_per_gpu * factor;
  const uint64_t needed = quotient_rounded_up(options.memory_per_gpu_mb, most_mb);
  if (needed > uint64_t{cpus} * fit::tasks_per_share(options)) per_gpu = std::max(per_gpu, needed);
  if (per_gpu > UINT32_MAX) return refuse(code::kMemoryNeedsTooManyCpus(queue.name, most_mb));
  options.cpus_per_gpu = static_cast<uint32_t>(per_gpu);
  return {};
}

}  // namespace

Result raise_cpus_for_memory(const Tables& tables, const Queue& queue, JobSpec& spec) {
  if (queue.max_memory_per_cpu_mb == 0 && !fit::has_part_queues(spec)) return {};
  JobOptions options = spec.options;
  for (JobPart& part : options.parts) {
    const auto own = tables.queues.find(part.queue);
    const Queue& limiting = own == tables.queues.end() ? queue : own->second;
    if (Result r = raise_cpus_of_part(limiting, options, part, &spec.exclusive); r.status != 0)
      return r;
  }
  if (options.parts.empty()) {
    JobPart all = fit::as_part(spec);
    if (Result r = raise_cpus_of_part(queue, options, all, &spec.exclusive); r.status != 0)
      return r;
    const uint64_t factor = all.cpus / std::max(spec.cpus, 1U);
    if (Result r = raise_cpus_per_gpu(queue, all.cpus, factor, options); r.status != 0) return r;
    spec.cpus = all.cpus;
    options.min_cpus = all.min_cpus;
    options.memory_per_cpu_mb = all.memory_per_cpu_mb;
  }
  spec.options = std::move(options);
  return {};
}

CodedText with_raised_cpus(const CodedText& refusal, const Queue& queue) {
  return refusal.with_text(
      absl::StrCat(refusal.text(), "; the job needs more CPUs than it names, because queue '",
                   queue.name, "' allows ", queue.max_memory_per_cpu_mb, " MiB per CPU"));
}

bool have_same_memory_per_cpu(const JobSpec& a, const JobSpec& b) {
  const auto sizes = [](const JobSpec& spec) {
    return std::tie(spec.cpus, spec.memory_mb, spec.exclusive, spec.options->min_cpus,
                    spec.options->memory_per_cpu_mb, spec.options->cpus_per_gpu,
                    spec.options->memory_per_gpu_mb);
  };
  const auto have_same_cpus = [](const JobPart& one, const JobPart& other) {
    return one.cpus == other.cpus && one.min_cpus == other.min_cpus;
  };
  const std::vector<JobPart>& parts = a.options->parts;
  return sizes(a) == sizes(b) && std::equal(parts.begin(), parts.end(), b.options->parts.begin(),
                                            b.options->parts.end(), have_same_cpus);
}

}  // namespace xce::state
