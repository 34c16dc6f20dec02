// Sends the newest snapshot, and the history that goes with it, to followers that are too far
// behind for the log. Thread: the consensus thread; reads of the file are small and block.
#ifndef XCE_CONTROLLER_CONSENSUS_SNAPSHOTS_SNAPSHOT_SENDER_H_
#define XCE_CONTROLLER_CONSENSUS_SNAPSHOTS_SNAPSHOT_SENDER_H_

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "controller/consensus/core/members.h"
#include "controller/consensus/core/state_machine.h"
#include "controller/consensus/log/file_system.h"
#include "controller/consensus/peers/outbox.h"

namespace xce::consensus {

class SnapshotSender {
 public:
  enum class Purpose { kCatchUp, kRepair };  // kRepair: the follower's log is not behind

  struct Environment {
    FileSystem* fs = nullptr;
    std::string directory;  // of the snapshots
    StateMachine* state_machine = nullptr;
    Outbox* outbox = nullptr;
    std::function<uint64_t()> now_ms;
    std::function<uint64_t()> random;  // 64 bits
  };
  explicit SnapshotSender(Environment environment) : env_(std::move(environment)) {}
  ~SnapshotSender() { end_all(); }
  SnapshotSender(const SnapshotSender&) = delete;
  SnapshotSender& operator=(const SnapshotSender&) = delete;

  // Begins to send the snapshot up to `index`, unless one is on its way to that node or failed just
  // now. term: in which this node leads. history_after: the node has the history of all entries up
  // to this one.
  void send(NodeId to, uint64_t index, uint64_t term, uint64_t history_after,
            Purpose purpose = Purpose::kCatchUp);
  void on_ack(NodeId from, const SnapshotAck& ack);
  // Ends the transfers that have arrived or that nobody answers. term: in which this node leads; 0:
  // it does not. match: how far a follower's log agrees with ours.
  void check(uint64_t term, const std::function<uint64_t(NodeId)>& match);
  void end(NodeId to) { end(to, 0); }
  void end_all();

  bool busy() const { return !transfers_.empty(); }
  // The index of the oldest snapshot on its way, or UINT64_MAX: the log after it must stay.
  uint64_t oldest_index() const;

 private:
  struct Transfer {
    uint64_t id = 0;
    uint64_t index = 0;
    uint64_t term = 0;
    int fd = -1;
    uint64_t file_bytes = 0;  // of the snapshot's file
    int history_fd = -1;      // what goes with it, removed from its directory already; -1: nothing
    bool packing = false;     // that is being made
    uint64_t total = 0;       // bytes of both
    uint64_t sent = 0;
    uint64_t acked = 0;
    uint64_t heard_ms = 0;
    Purpose purpose = Purpose::kCatchUp;
  };
  void on_packed(NodeId to, uint64_t id, const absl::StatusOr<std::string>& history);
  void send_pieces(NodeId to, Transfer* transfer);
  void end(NodeId to, uint64_t pause_ms);

  const Environment env_;
  std::map<NodeId, Transfer> transfers_;
  std::map<NodeId, uint64_t> not_before_ms_;  // when to try again
};

}  // namespace xce::consensus

#endif  // XCE_CONTROLLER_CONSENSUS_SNAPSHOTS_SNAPSHOT_SENDER_H_
