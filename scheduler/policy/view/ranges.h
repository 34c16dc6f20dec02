// Maps by first id of values that stand for `tasks` ids each, from the first on. PURE.
#ifndef XCE_SCHEDULER_POLICY_VIEW_RANGES_H_
#define XCE_SCHEDULER_POLICY_VIEW_RANGES_H_

#include <algorithm>
#include <iterator>

#include "model/types/types.h"

namespace xce::sched {

// The place of the value that stands for this id, or the end.
template <typename Map>
auto place_of(Map& map, JobId id) -> decltype(map.begin()) {
  auto it = map.upper_bound(id);
  if (it == map.begin()) return map.end();
  --it;
  return id - it->first < it->second.tasks ? it : map.end();
}

// The first id after this one from which on another value may stand, or none; at most `limit`.
template <typename Map>
JobId next_edge(const Map& map, JobId id, JobId limit) {
  auto it = map.upper_bound(id);
  if (it != map.end()) limit = std::min(limit, it->first);
  if (it == map.begin()) return limit;
  --it;
  const JobId end = it->first + it->second.tasks;
  return end > id ? std::min(limit, end) : limit;
}

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_VIEW_RANGES_H_
