// Hands the primary role over to another voter: when an operator asks for it, when this node's disk
// has stopped, or when it has long to apply before it can serve. Thread: the consensus thread.
#ifndef XCE_CONTROLLER_CONSENSUS_HAND_OVER_H_
#define XCE_CONTROLLER_CONSENSUS_HAND_OVER_H_

#include <cstdint>
#include <functional>
#include <optional>

#include "absl/status/status.h"
#include "controller/consensus/peers/peer_report.h"
#include "controller/consensus/raft.h"

namespace xce::consensus {

class HandOver {
 public:
  using Done = std::function<void(const absl::Status&)>;

  explicit HandOver(Raft* raft) : raft_(raft) {}

  // See Replica::transfer.
  void begin(NodeId to_or_0, Done done);
  // Answers the waiting callers, once it is known how the hand-over ended.
  void check();
  void refuse(const absl::Status& status);
  bool under_way() const { return transfer_.has_value(); }

  // A primary whose disk has stopped for seconds holds up every write, since it applies only what
  // it has stored; the others' disks are as good. So it hands over, if another one has stored more.
  void leave_to_a_faster_disk();
  // A primary that has long to go on applying before it can serve leaves the role to one that has
  // said that it has applied more. The longest log had to win the election, however little of it
  // was applied. Whether it has begun to.
  bool leave_to_who_has_applied(const PeerReports& reports);
  // A newly elected primary that cannot apply entries, as while it loads its state, offers the role
  // to the other voters in turn. While it loads, it skips those that have just reported no more
  // `progress` (Applier::progress()) than its own. Returns whether it has begun a hand-over.
  bool leave_until_loaded(const PeerReports& reports, uint64_t progress);

 private:
  struct Transfer {
    NodeId to;
    uint64_t deadline_ms;
    Done done;
  };
  void end(const absl::Status& status);

  Raft* const raft_;
  std::optional<Transfer> transfer_;
  uint64_t not_before_ms_ = 0;  // to leave to a faster disk again
  uint64_t next_offer_ms_ = 0;
  size_t offers_ = 0;
  uint64_t left_in_term_ = 0;  // to one that had applied more
};

}  // namespace xce::consensus

#endif  // XCE_CONTROLLER_CONSENSUS_HAND_OVER_H_
