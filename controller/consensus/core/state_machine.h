// The state machine that the replicated log drives, as consensus sees it.
#ifndef XCE_CONTROLLER_CONSENSUS_CORE_STATE_MACHINE_H_
#define XCE_CONTROLLER_CONSENSUS_CORE_STATE_MACHINE_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/base/state_digest.h"

namespace xce::consensus {

// Where a snapshot is on its way; for tests that interrupt it. Take steps come in the forked child,
// but kTakeDone; install steps on the installer's thread, but kInstallTaken. Those two come on the
// consensus thread.
enum class SnapshotStep {
  kTakeForked,
  kTakeCreated,
  kTakeChunk,
  kTakeWritten,
  kTakeSynced,
  kTakeRenamed,
  kTakeDone,
  kInstallBegun,
  kInstallPiece,
  kInstallReceived,
  kInstallLoaded,
  kInstallRenamed,
  kInstallTaken
};

class StateMachine {
 public:
  virtual ~StateMachine() = default;
  // Applies a committed entry. Called in index order, once per index and run of the process;
  // indexes of entries that are not proposals (barriers, configurations) are left out. `entry` is
  // valid during the call.
  virtual void apply(uint64_t index, uint64_t term, std::string_view entry) = 0;
  // The same for an entry that an earlier run of this process has applied: only the state needs it.
  virtual void replay(uint64_t index, uint64_t term, std::string_view entry) {
    apply(index, term, entry);
  }
  // The same for an entry that an operator has skipped: nothing of it is to be done.
  virtual void skip(uint64_t index, std::string_view entry) { (void)index, (void)entry; }
  // The newest digest of the state that this call has not returned before.
  virtual std::optional<StateDigest> take_digest() { return std::nullopt; }
  // An entry in words for a person: what it asks for and whose it is.
  virtual std::string describe(std::string_view entry) const {
    return std::to_string(entry.size()) + " bytes";
  }

  // A state that was read from a snapshot and is not yet in use; or one that has been replaced.
  class Restored {
   public:
    virtual ~Restored() = default;
  };
  // Writes the whole state, piece by piece; false: it could not. Called in a forked child, which
  // has the state as it was: no locks, no logging, no other threads.
  virtual bool save(const std::function<bool(std::string_view)>& write) const {
    (void)write;
    return false;
  }
  // Reads what save() wrote and compares it with the state, which is still as it was then; called
  // in the same child. An error says what is wrong with it: then the snapshot does not count.
  virtual absl::Status check_saved(const std::function<size_t(char* to, size_t n)>& read) const {
    char some[4096];
    while (read(some, sizeof some) > 0) {
    }
    return absl::OkStatus();
  }
  // Makes a state of what save() wrote; `read` gives up to n further bytes, 0 at the end. Any
  // thread: it must not touch the present state.
  virtual absl::StatusOr<std::unique_ptr<Restored>> load(
      const std::function<size_t(char* to, size_t n)>& read) {
    (void)read;
    return absl::UnimplementedError("this state machine does not support snapshots");
  }
  // Takes a loaded state into use: everything up to `index` is applied by it. What is left in
  // *state is destroyed on another thread.
  virtual void restore(uint64_t index, Restored* state) {
    (void)index;
    (void)state;
  }

  // ---- What it keeps on the disk by itself and leaves out of snapshots (history). The defaults
  // keep nothing. A snapshot counts only once flushed_index() has come up to it; load() returns
  // OutOfRange for one that stored_index() does not come up to, and an older one is tried.

  // Called once, in start(), when the directory is this node's and before load().
  virtual absl::Status open(const std::string& data_dir) {
    (void)data_dir;
    return absl::OkStatus();
  }
  // False: apply() should not be called now; Node::resume() tells when it may be again.
  virtual bool can_apply() const { return true; }
  // The share of the restored state that is in memory, from 0 to 1. Below 1, can_apply() is false.
  virtual double loaded_share() const { return 1; }
  // Begins to sync what it keeps of entries up to `index`, which are applied; and how far that has
  // come.
  virtual void flush_to(uint64_t index) { (void)index; }
  virtual uint64_t flushed_index() const { return UINT64_MAX; }
  // It has written what it keeps of every entry up to this one, synced or not.
  virtual uint64_t stored_index() const { return 0; }
  // Makes a file of what it keeps of entries after `after`, to go to another node with a snapshot.
  // done: later, on the consensus thread; an empty path: there is nothing. The caller removes it.
  virtual void pack(uint64_t after, std::function<void(absl::StatusOr<std::string> path)> done) {
    (void)after;
    done(std::string());
  }
  // Takes what another node's pack() made. Any thread; blocks. The file is used up.
  virtual absl::Status unpack(const std::string& path) {
    (void)path;
    return absl::UnimplementedError("this state machine stores no data outside its snapshots");
  }
};

}  // namespace xce::consensus

#endif  // XCE_CONTROLLER_CONSENSUS_CORE_STATE_MACHINE_H_
