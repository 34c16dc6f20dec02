#include "controller/consensus/snapshots/snapshot_sender.h"

#include <fcntl.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <cerrno>
#include <vector>

#include "controller/consensus/snapshots/snapshot_file.h"

namespace xce::consensus {
namespace {

// On the way to a node, unacknowledged: small enough for heartbeats to pass in time behind it.
constexpr uint64_t kWindowBytes = uint64_t{512} << 10;
constexpr uint64_t kTimeoutMs = 5000;       // without a word from the receiver
constexpr uint64_t kRefusedPauseMs = 2000;  // after it has refused

}  // namespace

void SnapshotSender::send(NodeId to, uint64_t index, uint64_t term, uint64_t history_after,
                          Purpose purpose) {
  const uint64_t now = env_.now_ms();
  if (transfers_.count(to) != 0) return;
  const auto pause = not_before_ms_.find(to);
  if (pause != not_before_ms_.end() && now < pause->second) return;
  const std::string path = snapshot_path(env_.directory, index);
  const int fd = env_.fs->open(path, O_RDONLY, 0);
  const int64_t size = fd < 0 ? fd : env_.fs->size(fd);
  if (size <= 0) {
    if (fd >= 0) env_.fs->close(fd);
    not_before_ms_[to] = now + kRefusedPauseMs;
    spdlog::error("consensus: controller {} needs the snapshot, but {}", to,
                  std::string(file_error(static_cast<int>(size), "read", path).message()));
    return;
  }
  Transfer transfer;
  transfer.id = env_.random();
  transfer.index = index;
  transfer.term = term;
  transfer.fd = fd;
  transfer.file_bytes = static_cast<uint64_t>(size);
  transfer.heard_ms = now;
  transfer.packing = true;
  transfer.purpose = purpose;
  transfers_.emplace(to, transfer);
  env_.state_machine->pack(
      history_after, [this, to, id = transfer.id](const absl::StatusOr<std::string>& history) {
        on_packed(to, id, history);
      });
}

// history: the file that goes with the snapshot; an empty path: none.
void SnapshotSender::on_packed(NodeId to, uint64_t id, const absl::StatusOr<std::string>& history) {
  const auto found = transfers_.find(to);
  const bool wanted = found != transfers_.end() && found->second.id == id;
  absl::Status status = history.status();
  int fd = -1;
  int64_t size = 0;
  if (history.ok() && !history->empty()) {
    if (wanted) fd = env_.fs->open(*history, O_RDONLY, 0);
    if (wanted) size = fd < 0 ? fd : env_.fs->size(fd);
    if (size < 0) status = file_error(static_cast<int>(size), "read", *history);
    (void)env_.fs->unlink(*history);
  }
  if (!wanted || !status.ok()) {
    if (fd >= 0) env_.fs->close(fd);
    if (!wanted) return;
    spdlog::error("consensus: controller {} needs the snapshot, but {}", to,
                  std::string(status.message()));
    end(to, kRefusedPauseMs);
    return;
  }
  Transfer& transfer = found->second;
  transfer.packing = false;
  transfer.history_fd = fd;
  transfer.total = transfer.file_bytes + static_cast<uint64_t>(size);
  transfer.heard_ms = env_.now_ms();
  spdlog::info(
      "consensus: controller {} {}; sending it the snapshot up to entry {} ({} bytes) and {} bytes "
      "of job history",
      to,
      transfer.purpose == Purpose::kRepair ? "needs to repair its state"
                                           : "is too far behind to catch up from the log",
      transfer.index, transfer.file_bytes, size);
  send_pieces(to, &transfer);
}

void SnapshotSender::send_pieces(NodeId to, Transfer* transfer) {
  while (transfer->sent < transfer->total && transfer->sent - transfer->acked < kWindowBytes &&
         env_.outbox->can_send(to)) {
    const bool history = transfer->sent >= transfer->file_bytes;
    const uint64_t from = history ? transfer->file_bytes : 0;
    const uint64_t end_of_file = history ? transfer->total : transfer->file_bytes;
    SnapshotPiece piece;
    piece.transfer = transfer->id;
    piece.term = transfer->term;
    piece.index = transfer->index;
    piece.total = transfer->total;
    piece.file_bytes = transfer->file_bytes;
    piece.offset = transfer->sent;
    piece.data.resize(std::min<uint64_t>(kMaxSnapshotPiece, end_of_file - transfer->sent));
    const int64_t n = env_.fs->pread(history ? transfer->history_fd : transfer->fd,
                                     piece.data.data(), piece.data.size(), transfer->sent - from);
    if (n <= 0) {
      spdlog::error("consensus: {}",
                    std::string(file_error(n < 0 ? static_cast<int>(n) : -EIO, "read",
                                           snapshot_path(env_.directory, transfer->index))
                                    .message()));
      end(to, kRefusedPauseMs);
      return;
    }
    piece.data.resize(static_cast<size_t>(n));
    transfer->sent += static_cast<uint64_t>(n);
    std::string frame;
    append_snapshot_piece_frame(piece, &frame);
    env_.outbox->send(to, std::move(frame));
  }
}

void SnapshotSender::end(NodeId to, uint64_t pause_ms) {
  const auto found = transfers_.find(to);
  if (found == transfers_.end()) return;
  env_.fs->close(found->second.fd);
  if (found->second.history_fd >= 0) env_.fs->close(found->second.history_fd);
  transfers_.erase(found);
  not_before_ms_[to] = env_.now_ms() + pause_ms;
}

void SnapshotSender::end_all() {
  while (busy()) end(transfers_.begin()->first, 0);
}

void SnapshotSender::on_ack(NodeId from, const SnapshotAck& ack) {
  const auto found = transfers_.find(from);
  if (found == transfers_.end() || found->second.id != ack.transfer) return;
  Transfer& transfer = found->second;
  transfer.heard_ms = env_.now_ms();
  if (!ack.refused.empty()) {
    spdlog::warn("consensus: controller {} refused the snapshot: {}", from, ack.refused);
    end(from, kRefusedPauseMs);
    return;
  }
  if (ack.received <= transfer.sent) transfer.acked = std::max(transfer.acked, ack.received);
  send_pieces(from, &transfer);
}

// The core asks for another transfer if need be.
void SnapshotSender::check(uint64_t term, const std::function<uint64_t(NodeId)>& match) {
  const uint64_t now = env_.now_ms();
  std::vector<NodeId> ended;
  for (const auto& [to, transfer] : transfers_) {
    const bool arrived = transfer.purpose == Purpose::kRepair
                             ? !transfer.packing && transfer.acked == transfer.total
                             : term != 0 && match(to) >= transfer.index;
    const bool lost = term != transfer.term || !env_.outbox->can_send(to) ||
                      (!transfer.packing && now - transfer.heard_ms > kTimeoutMs);
    if (!arrived && !lost) continue;
    ended.push_back(to);
    if (arrived)
      spdlog::info("consensus: controller {} has received the snapshot up to entry {}", to,
                   transfer.index);
    else
      spdlog::warn(
          "consensus: the snapshot transfer to controller {} failed: {} of {} bytes were "
          "acknowledged",
          to, transfer.acked, transfer.total);
  }
  for (const NodeId to : ended) end(to);
}

uint64_t SnapshotSender::oldest_index() const {
  uint64_t oldest = UINT64_MAX;
  for (const auto& [to, transfer] : transfers_) oldest = std::min(oldest, transfer.index);
  return oldest;
}

}  // namespace xce::consensus
