// Log compaction: takes a snapshot of the state when enough entries have been applied since the
// last one, then deletes the entries that it covers. Thread: the consensus thread.
#ifndef XCE_CONTROLLER_CONSENSUS_COMPACTION_H_
#define XCE_CONTROLLER_CONSENSUS_COMPACTION_H_

#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "controller/consensus/applier.h"
#include "controller/consensus/peer_registry.h"
#include "controller/consensus/raft.h"
#include "controller/consensus/runtime.h"
#include "controller/consensus/snapshots/backups.h"
#include "controller/consensus/snapshots/snapshot_sender.h"
#include "controller/consensus/snapshots/snapshot_taker.h"

namespace xce::consensus {

class Compaction {
 public:
  struct Environment {
    Runtime* runtime = nullptr;
    Raft* raft = nullptr;
    StateMachine* state_machine = nullptr;
    Applier* applier = nullptr;
    PeerRegistry* registry = nullptr;
    SnapshotSender* sender = nullptr;
    Backups* backups = nullptr;
    std::string directory;        // of the snapshots
    std::function<void()> taken;  // called after a snapshot, outside of step()
  };
  explicit Compaction(Environment environment) : env_(std::move(environment)) {}

  // Takes a snapshot if one is due and none is on its way.
  void step();
  // Ends the one under way; a snapshot from the primary has taken the place of the state.
  void on_installed();
  // A snapshot from the primary has replaced a wrong state, and the log has stayed.
  void on_repaired(const SnapshotMeta& meta);
  // Takes a snapshot as soon as this entry is applied, unless one has it already.
  void want_snapshot(uint64_t index) { wanted_ = std::max(wanted_, index); }
  void cancel();
  void stop();  // for good

  // Why the last attempt failed; empty: it did not.
  const std::string& trouble() const { return trouble_; }

 private:
  bool due();
  uint64_t nodes_before() const;
  uint64_t newest_snapshot_bytes();
  bool busy() const { return unflushed_ || (taker_ != nullptr && taker_->busy()); }
  void look_after_taker();
  void on_failed(const absl::Status& status);
  void on_taken(const SnapshotMeta& meta, bool keep_previous = true);
  uint64_t entries_to_keep(uint64_t index) const;
  uint64_t entries_within(uint64_t index, uint64_t entries, size_t bytes) const;

  const Environment env_;
  std::unique_ptr<SnapshotTaker> taker_;
  std::unique_ptr<Runtime::Timer> timer_;
  std::optional<SnapshotMeta> unflushed_;  // written, but the state machine's own files are not yet
  uint64_t begun_ms_ = 0;
  uint64_t not_before_ms_ = 0;
  uint64_t wanted_ = 0;
  // Applier::applied_bytes() at the newest snapshot, and at the one under way.
  uint64_t bytes_before_ = 0, bytes_at_begin_ = 0;
  std::string trouble_;
  uint64_t measured_index_ = 0, measured_bytes_ = 0;  // see newest_snapshot_bytes()
};

}  // namespace xce::consensus

#endif  // XCE_CONTROLLER_CONSENSUS_COMPACTION_H_
