#include "controller/state/operations/jobs/admission/fit_0_5.h"

#include <algorithm>

#include "model/fit/host_need.h"

namespace xce::state {

using fit::count_of_kind;

uint64_t room_for_tasks_0_5(const HostAttrs& host, const JobSpec& spec) {
  const JobOptions& options = spec.options;
  const uint64_t cpus = std::max(1U, spec.cpus);
  uint64_t room = host.cpus / cpus;
  if (host.cpus < options.min_cpus ||
      (!options.all_memory &&
       uint64_t{options.min_cpus} * options.memory_per_cpu_mb > host.memory_mb))
    return 0;
  if (options.tasks_per_socket != 0)
    room = std::min(room, uint64_t{options.tasks_per_socket} * std::max(1U, host.sockets));
  if (!options.all_memory && options.memory_per_cpu_mb != 0)
    room = std::min(room, host.memory_mb / (cpus * options.memory_per_cpu_mb));
  else if (!options.all_memory && spec.memory_mb > host.memory_mb)
    return 0;
  for (const Gres& gres : spec.gres)
    if (count_of_kind(host.gres, gres.name) < gres.count) return 0;
  for (const Gres& gres : options.task_gres)
    room = std::min(room, count_of_kind(host.gres, gres.name) / std::max(1U, gres.count));
  if (options.tasks == 0) return std::min<uint64_t>(room, 1);
  return options.tasks_per_host == 0 ? room : std::min<uint64_t>(room, options.tasks_per_host);
}

bool covers_0_5(const Alloc& alloc, const JobSpec& spec) {
  const JobOptions& options = spec.options;
  const uint64_t tasks = std::max(1U, alloc.tasks);
  const uint64_t cpus = std::max<uint64_t>(tasks * spec.cpus, options.min_cpus);
  const uint64_t memory_mb = options.all_memory               ? 0
                             : options.memory_per_cpu_mb != 0 ? cpus * options.memory_per_cpu_mb
                                                              : spec.memory_mb;
  const auto has = [&](uint64_t times) {
    return [&alloc, times](const Gres& gres) {
      return count_of_kind(alloc.gres, gres.name) >= times * gres.count;
    };
  };
  return alloc.cpus >= cpus && alloc.memory_mb >= memory_mb &&
         std::all_of(spec.gres.begin(), spec.gres.end(), has(1)) &&
         std::all_of(options.task_gres.begin(), options.task_gres.end(), has(tasks));
}

}  // namespace xce::state
