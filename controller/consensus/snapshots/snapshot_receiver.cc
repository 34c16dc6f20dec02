#include "controller/consensus/snapshots/snapshot_receiver.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <string>

namespace xce::consensus {
namespace {

constexpr uint64_t kAckRepeatMs = 500;
// Without a piece, a transfer that has not ended counts for nothing.
constexpr uint64_t kTimeoutMs = 30000;

}  // namespace

void SnapshotReceiver::on_piece(NodeId from, SnapshotPiece& piece) {
  const bool same = installer_ != nullptr && installer_->source().transfer == piece.transfer &&
                    installer_->source().from == from;
  if (!same) {
    if (installer_ != nullptr && installer_->complete()) {
      // What is being loaded serves this primary as well as the one that sent it. Let it know that
      // we live.
      SnapshotAck wait;
      wait.transfer = piece.transfer;
      send(from, wait);
      return;
    }
    if (piece.offset != 0) return;  // the rest of one that was given up
    give_up();
    spdlog::info("consensus: receiving a snapshot up to entry {} from controller {}, {} bytes",
                 piece.index, from, piece.total);
    installer_ = env_.installer(
        {from, piece.transfer, piece.term, piece.index, piece.total, piece.file_bytes});
    acked_ = 0;
  }
  piece_ms_ = env_.now_ms();
  if (piece.offset != installer_->taken() || piece.total != installer_->source().total) return;
  installer_->add(std::move(piece.data));
}

std::optional<SnapshotReceiver::Loaded> SnapshotReceiver::check() {
  leaving_.erase(std::remove_if(leaving_.begin(), leaving_.end(),
                                [](const auto& each) { return each->done(); }),
                 leaving_.end());
  if (installer_ == nullptr) return std::nullopt;
  const Source source = installer_->source();
  SnapshotAck ack;
  ack.transfer = source.transfer;
  if (installer_->done()) {
    Loaded loaded = {source, std::exchange(installer_, nullptr)->take_result()};
    if (loaded.result.status.ok()) return loaded;
    ack.refused = std::string(loaded.result.status.message());
    spdlog::error("consensus: the snapshot from controller {} was not installed: {}", source.from,
                  ack.refused);
    send(source.from, ack);
    return std::nullopt;
  }
  const uint64_t now = env_.now_ms();
  ack.received = installer_->written();
  if (ack.received != acked_ || (installer_->complete() && now - acked_ms_ >= kAckRepeatMs)) {
    acked_ = ack.received;
    acked_ms_ = now;
    send(source.from, ack);
  } else if (!installer_->complete() && now - piece_ms_ > kTimeoutMs) {
    spdlog::warn("consensus: the snapshot transfer from controller {} stalled", source.from);
    give_up();
  }
  return std::nullopt;
}

void SnapshotReceiver::send(NodeId to, const SnapshotAck& ack) {
  std::string frame;
  append_snapshot_ack_frame(ack, &frame);
  env_.outbox->send(to, std::move(frame));
}

// The installer's thread may be waiting for the disk; nobody waits for it here.
void SnapshotReceiver::give_up() {
  if (installer_ == nullptr) return;
  installer_->give_up();
  leaving_.push_back(std::move(installer_));
}

void SnapshotReceiver::stop() {
  installer_.reset();
  leaving_.clear();
}

}  // namespace xce::consensus
