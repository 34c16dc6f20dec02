// Applies committed entries to the state machine, a short share each turn of the loop.
//
// Entries are applied in a coroutine. A long one is paused between slices, so that the loop keeps
// serving the other controllers. Until it is finished, nothing else may use the state.
//
// An entry that has ended this process again and again is not tried any more; an operator may have
// it skipped, and all controllers must skip the same ones: see docs/internals/consensus.md.
// Thread: the consensus thread.
#ifndef XCE_CONTROLLER_CONSENSUS_APPLIER_H_
#define XCE_CONTROLLER_CONSENSUS_APPLIER_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "controller/consensus/core/coroutine.h"
#include "controller/consensus/core/state_machine.h"
#include "controller/consensus/log/apply_mark.h"
#include "controller/consensus/log/skip_view.h"
#include "controller/consensus/proposals.h"
#include "controller/consensus/raft.h"

namespace xce::consensus {

class Applier {
 public:
  // The proposals are answered when their entries are applied.
  Applier(Raft* raft, StateMachine* state_machine, Proposals* proposals)
      : raft_(raft), state_machine_(state_machine), proposals_(proposals) {}

  // Reads what the data directory says of entries that could not be applied. The state is that of
  // `snapshot`.
  absl::Status open(const SnapshotMeta& snapshot);
  // Another snapshot's state has taken the place of the present one.
  absl::Status on_restored(const SnapshotMeta& snapshot);

  // Sets Raft::diverged(), also for the next run of the process.
  void set_diverged(bool diverged) {
    mark_->set_diverged(diverged);
    raft_->set_diverged(diverged);
  }

  // Applies what is committed and on our own disk, until this turn's share is used up.
  void apply();
  // There is more, for the next turn.
  bool has_more() const { return has_more_; }
  void begin_turn() { has_more_ = false; }

  // An entry has begun and is not finished. Raft::applied() does not include it.
  bool is_applying() const { return applying_ != 0; }
  // If the state machine calls this within an entry whose slice is used up, it returns in a later
  // turn of the loop.
  void pause_if_due();
  // Applies the rest of a paused entry at once.
  void finish();

  // How close this node is to serving, as a log index to compare with other nodes: the applied
  // index, or a proportional part of it while the snapshot is being loaded.
  uint64_t progress() const;
  // Bytes of the log that were ever applied by this object.
  uint64_t applied_bytes() const { return applied_bytes_; }
  // The skipped entries up to `index`.
  SkippedEntries skipped_to(uint64_t index) const {
    return {skipped_.begin(), skipped_.upper_bound(index)};
  }

  // For the hello to other controllers.
  SkipView skips() const;
  // Takes over what another one skips. Why the two of them cannot work together; empty: they can.
  std::string compare_skips(NodeId peer, const SkipView& skips);
  // Whether skips() has changed since the last call.
  bool take_skips_changed() { return std::exchange(skips_changed_, false); }

 private:
  static constexpr size_t kStackBytes = size_t{8} << 20;  // as a thread's

  bool may_apply() const;
  void run_slice(bool may_pause);
  void apply_share();
  bool stops_at(uint64_t index) const;
  void stop_at(uint64_t index);
  std::string describe(uint64_t index);
  void apply_command(uint64_t index, const LogEntry& entry);

  Raft* const raft_;
  StateMachine* const state_machine_;
  Proposals* const proposals_;
  std::unique_ptr<ApplyMark> mark_;
  SkippedEntries skipped_;
  bool skips_changed_ = false;
  bool has_more_ = false;
  uint64_t applied_bytes_ = 0;
  const Stack stack_{kStackBytes};
  std::optional<Coroutine> share_;  // runs apply_share()
  uint64_t applying_ = 0;           // the entry's index
  uint64_t slice_began_ns_ = 0;
  bool is_in_slice_ = false, may_pause_ = false, has_paused_ = false;
};

}  // namespace xce::consensus

#endif  // XCE_CONTROLLER_CONSENSUS_APPLIER_H_
