// A hash map that cannot be listed, so that its order decides nothing. PURE.
#ifndef XCE_SCHEDULER_POLICY_SHARES_LOOKUP_MAP_H_
#define XCE_SCHEDULER_POLICY_SHARES_LOOKUP_MAP_H_

#include <functional>
#include <unordered_map>  // pure: there is no begin()

namespace xce::sched {

template <typename Key, typename Value, typename Hash = std::hash<Key>>  // pure: no begin()
class LookupMap : private std::unordered_map<Key, Value, Hash> {  // pure: there is no begin()
  using Map = std::unordered_map<Key, Value, Hash>;               // pure: there is no begin()

 public:
  using Map::empty;
  using Map::end;
  using Map::erase;
  using Map::find;
  using Map::size;
  using Map::try_emplace;
  using Map::operator[];
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_SHARES_LOOKUP_MAP_H_
