#include "e2e/sim/fault_sim/ack_checker.h"

#include "absl/strings/str_cat.h"

namespace xce::sim {
namespace {

using consensus::PeerMessage;

uint64_t match_index(const consensus::Replica& primary, uint64_t peer) {
  for (const NodeStatus& node : primary.nodes())
    if (node.id == peer) return node.match_index;
  return 0;
}

}  // namespace

uint64_t AckChecker::snapshots_received(uint64_t node) const {
  const auto found = snapshots_received_.find(node);
  return found == snapshots_received_.end() ? 0 : found->second;
}

void AckChecker::note_request(uint64_t to, const PeerMessage& message) {
  if (message.kind == PeerMessage::kRaft && message.raft.type == XCE_MSG_APPEND_ENTRIES)
    requested_.emplace(to, message.raft.term);
  if (message.kind != PeerMessage::kSnapshotPiece) return;
  const consensus::SnapshotPiece& piece = message.piece;
  requested_.emplace(to, piece.term);
  if (piece.offset + piece.data.size() == piece.total) ++snapshots_received_[to];
}

void AckChecker::pass(uint64_t from, uint64_t to, const consensus::Replica& receiver,
                      PeerMessage* message, const std::function<void()>& deliver) {
  note_request(to, *message);
  xce_core_message& result = message->raft;
  if (message->kind != PeerMessage::kRaft || result.type != XCE_MSG_APPEND_ENTRIES_RESULT)
    return deliver();
  if (result.rejected == 0 && requested_.count({from, result.term}) == 0)
    return world_->wrong(absl::StrCat("node ", from, " acknowledges entries in term ", result.term,
                                      " before it has received any request of that term"));

  const bool to_snapshot = result.rejected == XCE_REJECTED_OLD_TERM + XCE_MSG_INSTALL_SNAPSHOT;
  const bool to_entries = result.rejected == XCE_REJECTED_OLD_TERM + XCE_MSG_APPEND_ENTRIES;
  const consensus::RoleInfo role = receiver.role();
  const bool reelected = role.role == consensus::NodeRole::kLeader && role.term == result.term;
  if (!(to_snapshot || to_entries) || !reelected) return deliver();

  world_->tell(absl::StrCat("node ", to, " receives the answer of node ", from, " to ",
                            to_snapshot ? "a snapshot" : "entries", " of an earlier term"));
  if (to_snapshot) ++stale_snapshot_answers_;
  const uint64_t before = match_index(receiver, from);
  deliver();
  if (const uint64_t after = match_index(receiver, from); after > before)
    world_->wrong(absl::StrCat("node ", to, " counts entry ", after, " as stored on node ", from,
                               ", which only answered a request of an earlier term"));
}

}  // namespace xce::sim
