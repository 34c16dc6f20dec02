#include "scheduler/pools/starting_order.h"

#include <algorithm>
#include <map>
#include <utility>

namespace xce::sched {

std::vector<std::vector<const Host*>> stages_of(const std::vector<StartingHost>& hosts) {
  constexpr size_t kMaxStagesByTime = 16;
  std::vector<const StartingHost*> sorted;
  sorted.reserve(hosts.size());
  for (const StartingHost& each : hosts) sorted.push_back(&each);
  std::stable_sort(sorted.begin(), sorted.end(), [](const StartingHost* a, const StartingHost* b) {
    return std::pair(a->host.instance_of_pool->requested_ms, a->pool) <
           std::pair(b->host.instance_of_pool->requested_ms, b->pool);
  });
  std::vector<std::vector<const Host*>> stages;
  size_t next = 0;
  for (; next < sorted.size(); ++next) {
    if (next == 0 || sorted[next]->pool != sorted[next - 1]->pool) {
      if (stages.size() == kMaxStagesByTime) break;
      stages.emplace_back();
    }
    stages.back().push_back(&sorted[next]->host);
  }
  std::map<size_t, std::vector<const Host*>> by_pool;
  for (; next < sorted.size(); ++next) by_pool[sorted[next]->pool].push_back(&sorted[next]->host);
  for (auto& [pool, stage] : by_pool) stages.push_back(std::move(stage));
  return stages;
}

}  // namespace xce::sched
