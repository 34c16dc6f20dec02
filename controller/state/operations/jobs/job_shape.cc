#include "controller/state/operations/jobs/job_shape.h"

#include <algorithm>

#include "controller/state/tables/tables.h"
#include "libxce/model/host_choice.h"

namespace xce::state {

uint32_t most_hosts(const JobSpec& spec) {
  const uint32_t nodes = std::max(1U, spec.nodes);
  if (spec.options->max_nodes != 0) return std::max(nodes, spec.options->max_nodes);
  return spec.options->tasks == 0 ? nodes : std::min(spec.options->tasks, kMaxNodes);
}

// Of any type, where none is asked for.
uint64_t count_of_kind(const std::vector<Gres>& has, const std::string& asked) {
  uint64_t count = 0;
  for (const Gres& gres : has)
    if (is_kind_of(gres.name, asked)) count += gres.count;
  return count;
}

uint64_t room_for_tasks(const HostAttrs& host, const JobSpec& spec) {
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

}  // namespace xce::state
