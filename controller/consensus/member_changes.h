// Carries out changes of the members, on the leader. (What a request leads to: core/members.h.)
//
// Taking a node in: see who answers at its address; add it as one that gets the log but no vote;
// when a round of catching up takes no longer than an election, make it a voter. The last step is
// any leader's, without being asked: so a change that has begun ends, under any leader. Replacing is
// taking out and in again: the Raft core must forget how far the old one was.
//
// Thread: the consensus thread.
#ifndef XCE_CONTROLLER_CONSENSUS_MEMBER_CHANGES_H_
#define XCE_CONTROLLER_CONSENSUS_MEMBER_CHANGES_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "controller/consensus/core/members.h"
#include "controller/consensus/hand_over.h"
#include "controller/consensus/peer_registry.h"
#include "controller/consensus/raft.h"

namespace xce::consensus {

class MemberChanges {
 public:
  using Done = std::function<void(const absl::Status&)>;

  MemberChanges(Raft* raft, PeerRegistry* registry, HandOver* hand_over)
      : raft_(raft), registry_(registry), hand_over_(hand_over) {}

  // See Replica::change_members.
  void request(const MemberChange& request, Done done);
  // Does what has become possible. Whether there is more to do at once.
  bool step();
  // Ends the one under way.
  void give_up(const absl::Status& status);

 private:
  struct Change {
    enum Step { kProbing, kTakingOut, kTakingIn, kCatchingUp } step = kProbing;
    MemberChange request;
    uint64_t index = 0;  // of the newest configuration submitted for it; 0: none
    std::vector<Done> done;
  };
  struct Round {  // of catching up: reaching `target` takes no longer than an election
    NodeId id = 0;
    uint64_t tag = 0;
    uint64_t target = 0;
    uint64_t begun_ms = 0;
  };
  MemberView view() const;
  void hand_over_to_leave(int tries, const Done& done);
  void begin(const MemberChange& request, const MemberPlan& plan, Done done);
  bool step_change();
  bool check_candidate();
  bool promote();
  bool correct_own_address();
  bool submit(const Members& members);

  Raft* const raft_;
  PeerRegistry* const registry_;
  HandOver* const hand_over_;
  std::optional<Change> change_;
  Round round_;
};

}  // namespace xce::consensus

#endif  // XCE_CONTROLLER_CONSENSUS_MEMBER_CHANGES_H_
