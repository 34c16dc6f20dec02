// Replaces a state that differs from the majority's with a snapshot from the primary.
//
// The log of such a controller is intact, so it still votes and stores entries. But it applies
// nothing, serves nothing and takes no snapshots. Raft refuses a snapshot of entries that are in
// the log already, so this part installs it. Thread: the consensus thread.
#ifndef XCE_CONTROLLER_CONSENSUS_STATE_REPAIR_H_
#define XCE_CONTROLLER_CONSENSUS_STATE_REPAIR_H_

#include <cstdint>
#include <map>
#include <optional>

#include "controller/consensus/applier.h"
#include "controller/consensus/compaction.h"
#include "controller/consensus/raft.h"
#include "controller/consensus/runtime.h"
#include "controller/consensus/snapshots/snapshot_receiver.h"
#include "controller/consensus/snapshots/snapshot_sender.h"

namespace xce::consensus {

class StateRepair {
 public:
  struct Environment {
    Runtime* runtime = nullptr;
    Raft* raft = nullptr;
    StateMachine* state_machine = nullptr;
    Applier* applier = nullptr;
    Compaction* compaction = nullptr;
    SnapshotSender* sender = nullptr;
    SnapshotReceiver* receiver = nullptr;
  };

  explicit StateRepair(Environment environment) : env_(environment) {}

  // Begins a repair if the present state was outvoted after this entry. Returns whether it has.
  bool begin_if_outvoted(uint64_t index);
  // Takes a received snapshot if a repair needs it and Raft would refuse it.
  bool take(SnapshotInstaller::Result* received);
  // The state was replaced by that of the snapshot up to `index`.
  void on_replaced(uint64_t index);
  // On the primary.
  void on_request(NodeId from, const RepairRequest& request);
  // Does what has become possible. Returns whether it changed the state or the log.
  bool step();

 private:
  void ask();
  void install(SnapshotInstaller::Result received);
  bool serve();

  const Environment env_;
  uint64_t replaced_at_ = 0;  // digests up to this entry are of an earlier state
  uint64_t next_request_ms_ = 0;
  std::optional<SnapshotInstaller::Result> received_;  // until its last entry is committed here
  std::map<NodeId, RepairRequest> requests_;
};

}  // namespace xce::consensus

#endif  // XCE_CONTROLLER_CONSENSUS_STATE_REPAIR_H_
