#include "model/fit/total_gpus.h"

#include <algorithm>
#include <utility>

namespace xce::fit {

JobSpec with_gpus_per_host(JobSpec spec) {
  JobOptions options = spec.options;
  Gres each = std::exchange(options.total_gpus, {}).at(0);
  const uint32_t least = std::max(spec.nodes, 1U);
  const uint32_t most =
      std::min({options.max_nodes != 0 ? options.max_nodes : each.count, 2 * least, kMaxTotalGpus});
  uint32_t hosts = least;
  while (hosts < most && each.count % hosts != 0) ++hosts;
  options.max_nodes = spec.nodes = each.count % hosts == 0 ? hosts : least;
  each.count = each.count / options.max_nodes + (each.count % options.max_nodes != 0 ? 1 : 0);
  const uint64_t cpus = uint64_t{each.count} * std::exchange(options.cpus_per_gpu, 0);
  options.min_cpus =
      static_cast<uint32_t>(std::clamp<uint64_t>(cpus, options.min_cpus, UINT32_MAX));
  spec.memory_mb =
      std::max(spec.memory_mb, uint64_t{each.count} * std::exchange(options.memory_per_gpu_mb, 0));
  spec.gres.push_back(std::move(each));
  spec.options = std::move(options);
  return spec;
}

}  // namespace xce::fit
