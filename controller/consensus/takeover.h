// Takes the primary role over, when the primary hands it to this node, or when its process is gone or
// silent (core/failover.h). Thread: the consensus thread.
#ifndef XCE_CONTROLLER_CONSENSUS_TAKEOVER_H_
#define XCE_CONTROLLER_CONSENSUS_TAKEOVER_H_

#include <cstdint>

#include "controller/consensus/applier.h"
#include "controller/consensus/core/failover.h"
#include "controller/consensus/raft.h"

namespace xce::consensus {

class Takeover {
 public:
  Takeover(Raft* raft, const Applier* applier)
      : raft_(raft),
        applier_(applier),
        failover_(raft->options().self, raft->options().heartbeat_ms,
                  raft->options().election_timeout_ms) {}

  // The role is another, or was looked at.
  void on_role(const RoleInfo& role) { failover_.observe(role.term, role.leader); }
  // That node leads in that term, so it lives, whatever we thought.
  void on_primary_heard(NodeId primary, uint64_t term);
  // Any message has come from a peer.
  void on_heard(NodeId peer) {
    if (peer == failover_.primary()) failover_.heard(raft_->now_ms());
  }
  // The process of a peer is gone. Whether this node suspects the primary since now.
  bool on_gone(NodeId peer);
  // A peer can be told again.
  void on_connected();
  void on_suspect(NodeId from, const Suspect& suspect);
  // The primary's TIMEOUT_NOW has been fed to the core.
  void on_handed_over(const xce_core_message& message);

  // Does what has become possible. Whether this node stands for election now.
  bool step();
  // When step() must be called again, at the latest, on the clock of Raft::now_ms().
  uint64_t due_ms() const;

 private:
  bool suspect(const char* why);
  bool take_over();
  bool stand();
  void tell_suspicion();

  Raft* const raft_;
  const Applier* const applier_;
  Failover failover_;
  uint64_t applied_at_suspicion_ = 0;
  uint64_t told_ms_ = 0;               // when the others were last told of it
  xce_core_message handed_over_{};     // the TIMEOUT_NOW of a primary that hands over to us
  uint64_t handed_over_until_ms_ = 0;  // 0: none
};

}  // namespace xce::consensus

#endif  // XCE_CONTROLLER_CONSENSUS_TAKEOVER_H_
