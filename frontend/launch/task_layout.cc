#include "frontend/launch/task_layout.h"

#include <algorithm>
#include <numeric>
#include <set>

#include "absl/strings/str_cat.h"
#include "common/base/status_macros.h"
#include "model/fit/host_need.h"
#include "model/types/host_names.h"
#include "model/stream/layout.h"

namespace xce::cli {

using absl::InvalidArgumentError;
using absl::StrCat;

absl::StatusOr<TaskPlaces> place_tasks(const std::vector<Alloc>& allocs, const TaskNeed& need) {
  ASSIGN_OR_RETURN(const HostNames wanted, HostNames::parse(need.wanted_hosts));
  ASSIGN_OR_RETURN(const HostNames refused, HostNames::parse(need.refused_hosts));
  TaskPlaces out;
  std::vector<uint32_t> room;  // for tasks
  // The parts of a job can differ in size.
  const auto is_large_enough = [&need](const Alloc& alloc) {
    return (need.overlap || alloc.cpus >= need.cpus) && fit::count_of_kind(alloc.gres, "gpu") >= need.gpus;
  };
  const bool skips_small_hosts =
      wanted.empty() && std::any_of(allocs.begin(), allocs.end(), is_large_enough);
  for (const Alloc& alloc : allocs) {
    if (skips_small_hosts && !is_large_enough(alloc)) continue;
    if (refused.contains(alloc.host) || !(wanted.empty() || wanted.contains(alloc.host))) continue;
    uint32_t fit =
        need.overlap ? stream::kMaxHostTasks : std::max(1u, alloc.cpus / std::max(1u, need.cpus));
    if (need.tasks_per_host != 0) fit = std::min(fit, need.tasks_per_host);
    out.hosts.push_back(alloc.host);
    room.push_back(std::min(fit, stream::kMaxHostTasks));
  }
  const std::set<std::string> usable(out.hosts.begin(), out.hosts.end());
  for (const std::string& name : wanted.expand(allocs.size() + 1))
    if (usable.count(name) == 0)
      return InvalidArgumentError(StrCat("host ", name, " is not allocated to the job"));
  size_t hosts = need.hosts != 0 ? need.hosts : out.hosts.size();
  uint32_t tasks = need.tasks;
  if (tasks == 0) tasks = static_cast<uint32_t>(hosts) * std::max(1u, need.tasks_per_host);
  if (need.hosts == 0) hosts = std::min<size_t>(hosts, tasks);
  if (hosts == 0 || hosts > out.hosts.size())
    return InvalidArgumentError(StrCat("the step needs ", std::max<size_t>(hosts, 1),
                                       " host(s), but only ", out.hosts.size(),
                                       " of the job's hosts can be used"));
  if (tasks < hosts)
    return InvalidArgumentError(StrCat("the number of hosts (", hosts,
                                       ") cannot exceed the number of tasks (", tasks, ")"));
  out.hosts.resize(hosts);
  room.resize(hosts);
  const uint64_t fit = std::accumulate(room.begin(), room.end(), uint64_t{0});
  if (tasks > fit || tasks > stream::kMaxTasks)
    return InvalidArgumentError(StrCat("the step needs ", tasks, " tasks of ", need.cpus,
                                       " CPUs each, but only ", fit,
                                       " fit in the job's allocation"));
  out.tasks.assign(hosts, 1);
  uint32_t left = tasks - static_cast<uint32_t>(hosts);
  if (need.overlap) {  // evenly: no host is ever full
    for (size_t i = 0; i < hosts; ++i) out.tasks[i] += left / hosts + (i < left % hosts ? 1 : 0);
    return out;
  }
  for (size_t i = 0; i < hosts && left > 0; ++i) {
    const uint32_t more = std::min(left, room[i] - 1);
    out.tasks[i] += more;
    left -= more;
  }
  return out;
}

}  // namespace xce::cli
