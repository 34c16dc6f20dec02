#include "controller/state/operations/jobs/admission/job_shape.h"

#include <algorithm>

#include "controller/state/operations/jobs/admission/fit_0_5.h"
#include "controller/state/tables/tables.h"
#include "model/fit/total_gpus.h"

namespace xce::state {

uint32_t most_hosts(const JobSpec& spec) {
  const uint32_t nodes = std::max(1U, spec.nodes);
  if (spec.options->max_nodes != 0) return std::max(nodes, spec.options->max_nodes);
  const uint32_t shares = fit::shares_of(spec.options);
  return shares == 0 ? nodes : std::min(shares, kMaxNodes);
}

uint32_t most_hosts_in_queue(const Tables& tables, const JobSpec& spec) {
  const auto queue = tables.queues.find(spec.queue);
  if (queue == tables.queues.end() || queue->second.max_nodes == 0 ||
      !tables.follows(rule::kHostLimitAtPlacement))
    return most_hosts(spec);
  return std::min(most_hosts(spec), std::max(spec.nodes, queue->second.max_nodes));
}

JobNeed::JobNeed(const Tables& tables, const JobSpec& spec)
    : spec_(spec),
      is_shared_(tables.follows(rule::kSharedFit)),
      first_(fit::host_need_of(spec, 1)),
      each_(fit::task_need_of(spec)) {
  first_.loose_shards = tables.meanings.current == Compatibility::k04;
}

uint64_t JobNeed::room_for_tasks(const HostAttrs& host) const {
  if (!is_shared_) return room_for_tasks_0_5(host, spec_);
  const fit::Amounts all =
      first_.gres.empty() ? fit::Amounts{host.cpus, host.memory_mb, {}, std::max(host.sockets, 1U)}
                          : fit::Amounts::of(host);
  return fit::tasks_in(first_, each_, all, all, /*idle=*/true);
}

bool covers(const Tables& tables, const Alloc& alloc, const JobSpec& spec) {
  if (!tables.follows(rule::kSharedFit)) return covers_0_5(alloc, spec);
  const uint32_t shares = alloc.tasks / std::max(fit::tasks_per_share(spec.options), 1U);
  return fit::covers(alloc, fit::host_need_of(spec, std::max(1U, shares)));
}

}  // namespace xce::state
