// The order in which the standbys acknowledge entries, as the primary sees it. PURE.
//
// A commit needs only the first few of them. The others are spare: they can get their entries a few
// milliseconds later and several at a time, which saves messages and syncs. A spare standby that
// overtakes a needed one takes its place.
#ifndef XCE_CONTROLLER_CONSENSUS_CORE_STANDBY_ORDER_H_
#define XCE_CONTROLLER_CONSENSUS_CORE_STANDBY_ORDER_H_

#include <algorithm>
#include <cstdint>
#include <vector>

namespace xce::consensus {

class StandbyOrder {
 public:
  void clear() { standbys_.clear(); }

  // The standby has stored the log up to `index`. It moves ahead of those that have stored less.
  void acknowledged(uint64_t id, uint64_t index) {
    const auto old = std::find_if(standbys_.begin(), standbys_.end(),
                                  [id](const Standby& standby) { return standby.id == id; });
    if (old != standbys_.end()) {
      if (old->index == index) return;
      standbys_.erase(old);
    }
    const auto behind = [index](const Standby& standby) { return standby.index < index; };
    standbys_.insert(std::find_if(standbys_.begin(), standbys_.end(), behind), {id, index});
  }

  // Whether `needed` standbys are ahead of this one. Only those for which usable(id) is true count.
  // A standby that has acknowledged nothing is not spare.
  template <typename Usable>
  bool is_spare(uint64_t id, unsigned needed, const Usable& usable) const {
    unsigned ahead = 0;
    for (const Standby& standby : standbys_) {
      if (standby.id == id) return ahead >= needed;
      if (usable(standby.id)) ++ahead;
    }
    return false;
  }

 private:
  struct Standby {
    uint64_t id;
    uint64_t index;
  };
  std::vector<Standby> standbys_;  // by falling index, then by who got there first
};

}  // namespace xce::consensus

#endif  // XCE_CONTROLLER_CONSENSUS_CORE_STANDBY_ORDER_H_
