#include "scheduler/pools/spending.h"

#include <algorithm>

#include "model/configuration/pool_spending.h"
#include "model/types/grace.h"
#include "scheduler/policy/limits/pool_money.h"

namespace xce::sched {
namespace {

// Of the hosts' longest grace periods, so that one job cannot make the pool reserve its own for all.
uint32_t mean_grace_s(const View& view, const Pool& pool, const std::vector<const Host*>& hosts) {
  uint64_t sum_s = 0;
  for (const Host* const host : hosts) {
    const auto slot = view.hosts().hosts().find(host->attrs.name);
    if (slot == view.hosts().hosts().end()) continue;
    uint32_t longest_s = 0;
    for (const auto& [id, hold] : slot->second.holds)
      if (hold.job != nullptr)
        longest_s = std::max(longest_s,
                             hold.job->key.grace_s != 0 ? hold.job->key.grace_s : kDefaultGraceS);
    sum_s += std::min(longest_s, pool.join_timeout_s / 2);
  }
  return static_cast<uint32_t>(std::max<uint64_t>((sum_s + hosts.size() - 1) / hosts.size(), 1));
}

}  // namespace

bool must_save(const View& view, const Pool& pool, int64_t now_ms) {
  return !commitments_of(view, pool, now_ms, pool.join_timeout_s * 3 / 4).are_covered();
}

bool pays_for_spares(const View& view, const Pool& pool, size_t hosts, int64_t now_ms) {
  const Commitments commitments = commitments_of(view, pool, now_ms, pool.join_timeout_s);
  return commitments.are_covered() &&
         commitments.covers(static_cast<uint32_t>(hosts), 0,
                            now_ms + int64_t{pool.join_timeout_s} * 1000);
}

bool has_only_reserve(const Pool& pool, size_t hosts, int64_t now_ms) {
  return allowance_to_run(pool, now_ms, 0).hosts < hosts;
}

std::optional<InstanceChange> exhaustion_of(const View& view, const Pool& pool,
                                            const std::vector<const Host*>& hosts, int64_t now_ms) {
  bool has_jobs = false, takes_jobs = false;
  for (const Host* const host : hosts) {
    // Nothing can be killed on an unreachable host.
    has_jobs = has_jobs || (host->running_jobs != 0 && host->state < HostState::kUnreachable);
    takes_jobs =
        takes_jobs || host->instance_of_pool->starting() || host->instance_of_pool->running();
  }
  if (!has_jobs && !takes_jobs) return std::nullopt;
  const auto covers = [&](uint32_t grace_s) {
    return allowance_to_run(pool, now_ms, grace_s).hosts >= hosts.size();
  };
  InstanceChange change{InstanceAction::kExhaust, "", pool.name};
  change.grace_s = has_jobs && !covers(0) ? 0 : mean_grace_s(view, pool, hosts);
  const bool is_due = is_exhausted(pool.status, now_ms) ? takes_jobs || change.grace_s == 0
                                                        : !covers(change.grace_s);
  if (!is_due) return std::nullopt;
  return change;
}

}  // namespace xce::sched
