#include "scheduler/pools/starting_order.h"

#include <cstdint>
#include <map>
#include <set>
#include <utility>

namespace xce::sched {

std::vector<std::vector<const Host*>> stages_of(const std::vector<StartingHost>& hosts) {
  constexpr size_t kMaxStagesByTime = 16;
  std::map<std::pair<int64_t, size_t>, std::vector<const Host*>> requests;
  std::set<size_t> pools;
  for (const StartingHost& each : hosts) {
    requests[{each.host.instance_of_pool->requested_ms, each.pool}].push_back(&each.host);
    pools.insert(each.pool);
  }
  const bool merges = pools.size() == 1 || requests.size() > kMaxStagesByTime;
  std::vector<std::vector<const Host*>> stages;
  std::map<size_t, std::vector<const Host*>> rest;  // by pool
  size_t last_pool = SIZE_MAX;
  for (const auto& [request, requested] : requests) {
    const size_t pool = request.second;
    const bool is_new = std::exchange(last_pool, pool) != pool || !merges;
    const bool is_late = !rest.empty() || (is_new && stages.size() == kMaxStagesByTime);
    std::vector<const Host*>& stage =
        is_late ? rest[pool] : (is_new ? stages.emplace_back() : stages.back());
    stage.insert(stage.end(), requested.begin(), requested.end());
  }
  for (auto& [pool, stage] : rest) stages.push_back(std::move(stage));
  return stages;
}

}  // namespace xce::sched
