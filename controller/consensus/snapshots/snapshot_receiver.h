// Receives snapshots from the primary and has them loaded (snapshot_installer.h), one at a time.
// Thread: the consensus thread; nothing blocks.
#ifndef XCE_CONTROLLER_CONSENSUS_SNAPSHOTS_SNAPSHOT_RECEIVER_H_
#define XCE_CONTROLLER_CONSENSUS_SNAPSHOTS_SNAPSHOT_RECEIVER_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "controller/consensus/peers/outbox.h"
#include "controller/consensus/snapshots/snapshot_installer.h"

namespace xce::consensus {

class SnapshotReceiver {
 public:
  using Source = SnapshotInstaller::Source;
  struct Environment {
    Outbox* outbox = nullptr;
    std::function<uint64_t()> now_ms;
    std::function<std::unique_ptr<SnapshotInstaller>(const Source&)> installer;
  };
  explicit SnapshotReceiver(Environment environment) : env_(std::move(environment)) {}

  // A piece from a primary of the present term.
  void on_piece(NodeId from, SnapshotPiece& piece);
  // To be called when the installer has got on, and whenever the primary is heard: acknowledges
  // what has come. Returns the snapshot once it is on disk and loaded; it is to be taken into use.
  struct Loaded {
    Source source;
    SnapshotInstaller::Result result;
  };
  std::optional<Loaded> check();

  // Tells the sender that all of it has come. Otherwise it learns that from the progress of the log.
  void confirm(const Source& source) { send(source.from, {source.transfer, source.total, ""}); }
  bool busy() const { return installer_ != nullptr; }
  void give_up();  // without waiting for the installer's thread
  void stop();     // waits for it

 private:
  void send(NodeId to, const SnapshotAck& ack);

  const Environment env_;
  std::unique_ptr<SnapshotInstaller> installer_;
  std::vector<std::unique_ptr<SnapshotInstaller>> leaving_;  // given up, not yet ended
  uint64_t piece_ms_ = 0;                                    // when the last piece came
  uint64_t acked_ = 0;
  uint64_t acked_ms_ = 0;
};

}  // namespace xce::consensus

#endif  // XCE_CONTROLLER_CONSENSUS_SNAPSHOTS_SNAPSHOT_RECEIVER_H_
