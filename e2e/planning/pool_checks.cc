#include "e2e/planning/pool_checks.h"

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"

namespace xce::planning {
namespace {

// The cheap pool of a site has no GPUs, and is in the same queues as the other one.
bool has_room_for(const state::State& state, const Pool& pool, const Alloc& share) {
  const auto hosts = absl::c_count_if(state.hosts(), [&pool](const auto& entry) {
    return entry.second.instance_of_pool->pool == pool.name;
  });
  return static_cast<size_t>(hosts) < pool.max_hosts && pool.status.retry_ms <= state.now_ms() &&
         share.cpus <= pool.cpus && share.memory_mb <= pool.memory_mb && share.gres.empty();
}

}  // namespace

void check_prices(const state::State& state, const std::vector<InstanceChange>& changes,
                  Findings* findings) {
  for (const InstanceChange& change : changes) {
    const Job* const job = state.job(change.owner_job);
    if (change.action != InstanceAction::kStart || job == nullptr ||
        job->spec.options->parts.empty())
      continue;
    const Pool& used = state.policies().at("pool " + change.pool).pool;
    for (const auto& [key, policy] : state.policies()) {
      if (policy.kind == PolicyKind::kPool && policy.pool->price_micros < used.price_micros &&
          has_room_for(state, policy.pool, change.planned_share.front()))
        findings->push_back(
            {"a cheaper pool fits", absl::StrCat(change.host, " starts for job ", job->id)});
    }
  }
}

}  // namespace xce::planning
