#include "controller/state/operations/jobs/admission/shards.h"

#include <algorithm>
#include <string_view>

#include "controller/state/operations/jobs/admission/job_shape.h"
#include "controller/state/operations/site/possible_hosts.h"
#include "model/codes/fractions.h"
#include "model/fit/host_need.h"
#include "model/types/gpu_fractions.h"

namespace xce::state {

uint32_t shards_on_one_gpu(const JobSpec& spec) {
  if (shards_in(spec.gres) == 0 && shards_in(spec.options->task_gres) == 0) return 0;
  const uint32_t tasks = ((std::max(spec.options->tasks, 1U) - 1) / most_hosts(spec)) + 1;
  const fit::HostNeed need = fit::host_need_of(spec, tasks);
  return fit::gpus_in(need.gres) != 0 || need.whole_host ? 0 : shards_in(need.gres);
}

Result check_shards(const Tables& tables, const JobSpec& spec) {
  const uint32_t shards = tables.follows(rule::kOneBehavior) ? shards_on_one_gpu(spec) : 0;
  if (shards == 0) return {};
  uint32_t most_per_gpu = 0;
  bool fits = false;
  each_possible_host(tables, [&](const HostAttrs& host, std::string_view /*location*/) {
    const uint32_t per_gpu = shards_per_gpu(host.gres);
    most_per_gpu = std::max(most_per_gpu, per_gpu);
    // A host without GPUs only counts its shards.
    fits = fits || (per_gpu != 0 ? per_gpu : shards_in(host.gres)) >= shards;
    return fits ? Look::kDone : Look::kUnsuitable;
  });
  // A search that ran out of work may have missed a larger GPU.
  if (fits || most_per_gpu == 0 || tables.work.is_spent()) return {};
  return refuse(code::kTooManyShards(shards, most_per_gpu));
}

}  // namespace xce::state
