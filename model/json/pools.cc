#include "model/json/pools.h"

#include <algorithm>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/str_format.h"
#include "common/base/hash.h"
#include "model/configuration/pool_rules.h"
#include "model/configuration/pool_spending.h"

namespace xce {
namespace {

// Differs for a pool that was removed and added again.
std::string definition_digest(Pool pool) {
  Hash128 hash;
  hash.add(pool.status.id);
  pool.status = {};
  std::sort(pool.settings.begin(), pool.settings.end());
  Policy definition;
  definition.kind = PolicyKind::kPool;
  definition.pool = std::move(pool);
  hash.add(json_text(json_of(definition)));
  return absl::StrFormat("%016x", hash.a);
}

Json instances_json(const std::vector<const Host*>& hosts) {
  Json rows = Json::array();
  for (const Host* const host : hosts) {
    Json row = {{"host", host->attrs.name},
                {"state", name_of(host->state)},
                {"running_jobs", host->running_jobs}};
    row.update(json_of(host->instance_of_pool.get()));
    rows.push_back(std::move(row));
  }
  return rows;
}

Json pool_json(Policy policy, const std::vector<const Host*>& hosts, int64_t now_ms,
               PoolHosts detail) {
  Pool pool = policy.pool;
  pool.status = status_at(pool, now_ms);
  policy.pool = pool;
  Json out = json_of(policy);
  out["definition_digest"] = definition_digest(pool);
  Json& status = out["status"];
  status["backing_off"] = is_backing_off(pool.status, now_ms);
  status["at_spending_limit"] = allowance_to_start(pool, now_ms).hosts <= pool.status.hosts;
  for (const InstancePhase phase : kPoolPhases)
    status["phases"][name_of(phase)] =
        std::count_if(hosts.begin(), hosts.end(),
                      [phase](const Host* host) { return host->instance_of_pool->phase == phase; });
  if (detail == PoolHosts::kListed) status["instances"] = instances_json(hosts);
  return out;
}

}  // namespace

Json pools_json(const std::vector<Policy>& policies, const std::vector<Host>& hosts, int64_t now_ms,
                PoolHosts detail) {
  std::map<std::string_view, std::vector<const Host*>> by_pool;
  for (const Host& host : hosts)
    if (!host.instance_of_pool.empty()) by_pool[host.instance_of_pool->pool].push_back(&host);
  Json pools = Json::array();
  for (const Policy& policy : policies)
    if (policy.kind == PolicyKind::kPool)
      pools.push_back(pool_json(policy, by_pool[policy.pool->name], now_ms, detail));
  return pools;
}

}  // namespace xce
