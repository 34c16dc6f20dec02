// Compares the digests that the controllers have computed after the same log entry. PURE.
#ifndef XCE_CONTROLLER_CONSENSUS_CORE_DIGEST_VOTES_H_
#define XCE_CONTROLLER_CONSENSUS_CORE_DIGEST_VOTES_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>

#include "common/base/state_digest.h"
#include "controller/consensus/core/members.h"

namespace xce::consensus {

class DigestVotes {
 public:
  static constexpr size_t kKept = 256;  // digests of each controller

  struct Verdict {
    bool differ = false;
    std::set<NodeId> outvoted;  // a majority of all voters agrees on another value
  };

  // Stores the digest, and judges all that are known for its entry. Those of controllers that are no
  // members do not count. A controller that is joining can be outvoted, but has no vote.
  Verdict add(NodeId node, const StateDigest& digest, const Members& members);

 private:
  void judge(uint64_t index, uint64_t StateDigest::*part, const Members& members,
             Verdict* verdict) const;

  std::map<NodeId, std::map<uint64_t, StateDigest>> digests_;  // by entry
};

}  // namespace xce::consensus

#endif  // XCE_CONTROLLER_CONSENSUS_CORE_DIGEST_VOTES_H_
