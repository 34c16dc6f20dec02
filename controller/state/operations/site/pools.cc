#include "controller/state/operations/site/pools.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "common/base/hash.h"
#include "controller/state/operations/site/host_charges.h"
#include "model/codes/pools.h"
#include "model/configuration/pool_rules.h"
#include "model/configuration/pool_spending.h"

namespace xce::state {
namespace {

constexpr int64_t kFirstBackoffMs = 10'000;
constexpr size_t kMaxFailedHosts = 64;

PoolStatus present_status(const ApplyContext& context, const Pool& pool) {
  PoolStatus status = status_at(pool, context.now_ms);
  if (!context.tables.follows(rule::kPoolSpending))
    status.day_cost_micros = status.month_cost_micros = 0;
  return status;
}

void delay_starts(int64_t now_ms, PoolStatus* status) {
  if (is_backing_off(*status, now_ms)) return;
  const int64_t delay_ms = kFirstBackoffMs << std::min(status->failures++, 16U);
  status->retry_ms = now_ms + std::min(delay_ms, kLongestBackoffMs);
}

// Edits the status in place, because PolicyTable::put() would index the host names again.
template <typename Edit>
void edit_pool_status(ApplyContext& context, const std::string& name, const Edit& edit) {
  Policy* const policy = context.tables.policies.find(key_named(PolicyKind::kPool, name));
  if (policy == nullptr) return;
  Pool pool = policy->pool;
  pool.status = present_status(context, pool);
  edit(pool.status);
  policy->pool = std::move(pool);
  context.touch(*policy);
}

void forget_failure_of(const std::string& host, PoolStatus* status) {
  std::vector<std::string>& failed = status->failed_hosts;
  failed.erase(std::remove(failed.begin(), failed.end(), host), failed.end());
}

void change_price(ApplyContext& context, const Pool& pool) {
  if (!context.tables.follows(rule::kPoolSpending)) return;
  for (const auto& [name, host] : context.tables.hosts.all()) {
    context.count_progress();
    if (host.instance_of_pool->pool == pool.name)
      meter_host(context.tables, host.instance_of_pool, pool, context.now_ms);
  }
}

bool are_within_limits(size_t pools, size_t host_names) {
  return pools <= kMaxPools && host_names <= kMaxAllPoolHosts;
}

// Whether `pools`, the result of a change, have distinct names within the limits. Lists only the
// names of the pools that are put.
bool have_distinct_names(const Tables& tables, const std::map<std::string, const Pool*>& pools) {
  const PolicyTable& stored = tables.policies;
  std::set<const Pool*> unchanged;
  std::vector<const Pool*> put;
  size_t kept_names = 0;
  for (const auto& [name, pool] : pools) {
    if (pool != stored.pool(name)) {
      put.push_back(pool);
      continue;
    }
    unchanged.insert(pool);
    kept_names += stored.hosts_of_pool(name).size();
  }
  if (!are_within_limits(pools.size(), 0)) return false;
  std::set<std::string> names;
  for (const Pool* const pool : put) {
    for (std::string& host : host_names_of(*pool)) {
      tables.count_progress();
      if (unchanged.count(stored.pool_of_host(host)) != 0 || !names.insert(std::move(host)).second)
        return false;
    }
    if (!are_within_limits(pools.size(), kept_names + names.size())) return false;
  }
  return true;
}

Result check_host_names_of_pools(const Tables& tables,
                                 const std::map<std::string, const Pool*>& pools,
                                 std::string* culprit) {
  if (have_distinct_names(tables, pools)) return {};
  std::map<std::string, const Pool*> owners;
  for (const auto& [name, pool] : pools) {
    *culprit = name;
    tables.count_progress(kMaxPoolHosts);
    for (const std::string& host : host_names_of(*pool))
      if (const auto [owner, is_new] = owners.emplace(host, pool); !is_new)
        return refuse(code::kPoolsShareHost(owner->second->name, name, host));
    if (!are_within_limits(pools.size(), owners.size()))
      return refuse(code::kTooManyPools(kMaxPools, kMaxAllPoolHosts));
  }
  return {};
}

}  // namespace

Result check_pool_changes(const Tables& tables, const std::vector<Pool>& put,
                          const std::vector<Pool>& removed, std::string* culprit) {
  if (put.empty() && removed.empty()) return {};
  std::map<std::string, const Pool*> pools;
  for (const Pool* const pool : tables.policies.pools()) pools.emplace(pool->name, pool);
  for (const Pool& pool : removed) {
    *culprit = pool.name;
    const Pool* const old = tables.policies.pool(pool.name);
    if (old != nullptr && old->status.hosts != 0)
      return refuse(code::kPoolHasHosts(pool.name, old->status.hosts));
    pools.erase(pool.name);
  }
  for (const Pool& pool : put) {
    *culprit = pool.name;
    const Pool* const old = tables.policies.pool(pool.name);
    if (old != nullptr && old->status.hosts != 0 && provider_hash(*old) != provider_hash(pool))
      return refuse(code::kPoolProviderInUse(pool.name, old->status.hosts));
    pools[pool.name] = &pool;
  }
  return check_host_names_of_pools(tables, pools, culprit);
}

std::set<std::string> host_names_of_pools(const Tables& tables, const std::vector<Pool>& pools) {
  std::set<std::string> names;
  for (const Pool& pool : pools) {
    if (!are_within_limits(0, names.size())) break;
    for (std::string& host : host_names_of(pool)) {
      tables.count_progress();
      names.insert(std::move(host));
    }
  }
  return names;
}

void take_over_status(ApplyContext& context, Policy* policy) {
  if (policy->kind != PolicyKind::kPool) return;
  Pool pool = policy->pool;
  if (const Pool* const old = context.tables.policies.pool(pool.name)) {
    pool.status = present_status(context, *old);
    // The change may have corrected the cause.
    pool.status.failures = 0;
    pool.status.retry_ms = pool.status.exhausted_ms = 0;
    pool.status.error.clear();
    if (pool.price_micros != old->price_micros) change_price(context, pool);
  } else {
    Hash128 hash;
    hash.add(pool.name);
    hash.add(context.index);
    hash.add(static_cast<uint64_t>(context.now_ms));
    pool.status = {};
    pool.status.id = hash.a;
    pool.status.counted_ms = context.now_ms;
  }
  policy->pool = std::move(pool);
}

void count_pool_hosts(ApplyContext& context, const std::string& pool, int hosts, int billed_hosts) {
  edit_pool_status(context, pool, [&](PoolStatus& status) {
    status.hosts += hosts;
    status.billed_hosts += billed_hosts;
    if (billed_hosts > 0) ++status.started;
  });
}

void skip_pool_time(ApplyContext& context, int64_t from_ms, int64_t until_ms) {
  Tables& tables = context.tables;
  if (!tables.follows(rule::kPoolSpending)) return;
  for (const auto& [key, stored] : tables.policies.all()) {
    if (stored.kind != PolicyKind::kPool) continue;
    Pool pool = stored.pool;
    pool.status = status_at(pool, from_ms);
    const uint32_t billed_hosts = std::exchange(pool.status.billed_hosts, 0);
    pool.status = status_at(pool, until_ms);
    pool.status.billed_hosts = billed_hosts;
    Policy& policy = *tables.policies.find(key);
    policy.pool = std::move(pool);
    context.touch(policy);
  }
  for (const auto& [name, stored] : tables.hosts.all()) {
    if (stored.instance_of_pool.empty()) continue;
    Instance instance = stored.instance_of_pool;
    end_host_meter(tables, instance, from_ms);
    if (!instance.unused()) continue;
    instance.planned_share.clear();  // it would be charged from a start before the backup
    Host& host = *tables.hosts.find(name);
    host.instance_of_pool = std::move(instance);
    context.touch(host);
  }
  meter_all_hosts(tables, until_ms);
}

void back_off(ApplyContext& context, const std::string& pool, const std::string& host,
              const CodedText& error) {
  edit_pool_status(context, pool, [&](PoolStatus& status) {
    status.error = error;
    forget_failure_of(host, &status);
    if (status.failed_hosts.size() == kMaxFailedHosts)
      status.failed_hosts.erase(status.failed_hosts.begin());
    status.failed_hosts.push_back(host);
    delay_starts(context.now_ms, &status);
  });
}

void note_wasted_start(ApplyContext& context, const std::string& pool, const CodedText& error,
                       bool job_waits) {
  edit_pool_status(context, pool, [&](PoolStatus& status) {
    if (status.failures == 0 || status.error.is(code::kPoolHostNeverUsed)) status.error = error;
    if (job_waits || status.failures == 0) return delay_starts(context.now_ms, &status);
    if (!is_backing_off(status, context.now_ms)) status.retry_ms = context.now_ms + kFirstBackoffMs;
  });
}

void note_exhaustion(ApplyContext& context, const std::string& pool, int64_t until_ms) {
  edit_pool_status(context, pool, [&](PoolStatus& status) { status.exhausted_ms = until_ms; });
}

// A join during a back-off says nothing about further capacity, so the back-off continues.
void note_pool_success(ApplyContext& context, const std::string& pool, const std::string& host) {
  edit_pool_status(context, pool, [&](PoolStatus& status) {
    forget_failure_of(host, &status);
    if (is_backing_off(status, context.now_ms)) return;
    status.failures = 0;
    status.error.clear();
  });
}

void note_pool_error(ApplyContext& context, const std::string& pool, const CodedText& error) {
  edit_pool_status(context, pool, [&](PoolStatus& status) {
    if (!error.empty() || status.failures == 0) status.error = error;
  });
}

}  // namespace xce::state
