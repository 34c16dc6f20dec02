#include "controller/state/operations/jobs/admission/total_gpus.h"

#include <algorithm>
#include <utility>

#include "controller/state/tables/tables.h"
#include "model/codes/host_choice.h"
#include "model/fit/host_need.h"
#include "model/fit/total_gpus.h"
#include "model/types/gpu_fractions.h"

namespace xce::state {
namespace {

Result check_other_options(const JobSpec& spec) {
  const JobOptions& options = spec.options;
  const bool has_gpu_memory = options.memory_per_gpu_mb != 0;
  for (const auto& [is_set, option] : {
           std::pair(fit::gpus_in(spec.gres) + shards_in(spec.gres) != 0, "GPUs per host"),
           {!options.task_gres.empty(), "resources per task"},
           {(options.tasks_per_host | options.tasks_per_socket) != 0,
            "a number of tasks per host or socket"},
           {!options.parts.empty(), "parts"},
           {spec.step != nullptr, "another job around it"},
           {has_gpu_memory &&
                (spec.memory_mb != 0 || options.memory_per_cpu_mb != 0 || options.all_memory),
            "both memory per GPU and another request for memory"},
           {has_gpu_memory && spec.recovery->retry_memory_percent != 0,
            "both memory per GPU and more memory for retries"},
       }) {
    if (is_set) return refuse(code::kTotalGpusConflict(option));
  }
  return {};
}

}  // namespace

Result check_total_gpus(const JobSpec& spec) {
  const JobOptions& options = spec.options;
  if (options.total_gpus.empty()) {
    const bool has_amounts = (options.cpus_per_gpu | options.memory_per_gpu_mb) != 0;
    return has_amounts ? refuse(code::kPerGpuWithoutTotal()) : Result();
  }
  const Gres& total = options.total_gpus.front();
  if (options.total_gpus.size() > 1 || !is_gpu(total.name) || total.name.size() > kMaxHostName ||
      total.fraction_ppm != 0 || total.count == 0 || total.count > fit::kMaxTotalGpus) {
    return refuse(code::kInvalidTotalGpus(fit::kMaxTotalGpus));
  }
  if (total.count < spec.nodes) return refuse(code::kTotalGpusBelowHosts(total.count, spec.nodes));
  if (options.tasks % total.count != 0) {
    return refuse(code::kTasksNotMultipleOfGpus(options.tasks, total.count));
  }
  return check_other_options(spec);
}

bool has_all_shares(const std::vector<Alloc>& allocs, const JobSpec& spec) {
  const uint32_t total = fit::total_gpus_of(spec.options);
  const uint32_t tasks_per_share = fit::tasks_per_share(spec.options);
  uint64_t shares = 0;
  for (const Alloc& alloc : allocs) {
    const uint32_t covered = fit::largest(
        total, [&](uint32_t count) { return fit::covers(alloc, fit::host_need_of(spec, count)); });
    if (alloc.tasks > 1 && alloc.tasks > uint64_t{covered} * tasks_per_share) return false;
    shares += covered;
  }
  return shares >= total;
}

void drop_replaced_totals(uint32_t modify_mask, JobSpec& spec) {
  if (spec.options->total_gpus.empty()) return;
  const auto changes = [modify_mask](JobChange field) {
    return (modify_mask & bit_of(field)) != 0;
  };
  JobOptions options = spec.options;
  if (changes(JobChange::cpus)) options.cpus_per_gpu = 0;
  if (changes(JobChange::memory_mb) || changes(JobChange::memory_per_cpu_mb)) {
    options.memory_per_gpu_mb = 0;
  }
  const uint64_t gpus = fit::gpus_in(spec.gres);
  if (changes(JobChange::gres) && (gpus + shards_in(spec.gres) != 0 || spec.gres.empty())) {
    options.total_gpus.clear();
    const uint64_t cpus = gpus * std::exchange(options.cpus_per_gpu, 0);
    options.min_cpus =
        static_cast<uint32_t>(std::clamp<uint64_t>(cpus, options.min_cpus, UINT32_MAX));
    spec.memory_mb = std::max(spec.memory_mb, gpus * std::exchange(options.memory_per_gpu_mb, 0));
  }
  spec.options = std::move(options);
}

}  // namespace xce::state
