// Exchanges digests of the state with the other controllers, and raises an alarm when they differ.
// Thread: the consensus thread.
#ifndef XCE_CONTROLLER_CONSENSUS_STATE_WATCH_H_
#define XCE_CONTROLLER_CONSENSUS_STATE_WATCH_H_

#include <cstdint>
#include <set>
#include <string>

#include "common/base/state_digest.h"
#include "controller/consensus/core/digest_votes.h"
#include "controller/consensus/raft.h"

namespace xce::consensus {

class StateWatch {
 public:
  // A repair takes seconds, but an operator should still hear of it.
  static constexpr uint64_t kAlarmMs = uint64_t{3600} * 1000;

  explicit StateWatch(Raft* raft) : raft_(raft) {}

  void on_own_digest(const StateDigest& digest);
  void on_digest(NodeId from, const StateDigest& digest);

  // The newest entry after which this controller was outvoted; 0: none.
  uint64_t outvoted_at() const { return outvoted_at_; }
  // Empty unless digests have differed within kAlarmMs.
  std::string alarm() const;
  uint64_t mismatches() const { return mismatches_; }  // entries, since this process began

 private:
  Raft* const raft_;
  DigestVotes votes_;
  uint64_t outvoted_at_ = 0;
  uint64_t mismatches_ = 0;
  // The newest mismatch:
  uint64_t index_ = 0, seen_ms_ = 0;
  std::set<NodeId> outvoted_;
};

}  // namespace xce::consensus

#endif  // XCE_CONTROLLER_CONSENSUS_STATE_WATCH_H_
