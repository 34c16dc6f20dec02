// Messages between controllers, to and from bytes. PURE.
//
// A peer is authenticated, but not believed: every count, length and number is checked before it is
// used.
#ifndef XCE_CONTROLLER_CONSENSUS_PEERS_PEER_CODEC_H_
#define XCE_CONTROLLER_CONSENSUS_PEERS_PEER_CODEC_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "controller/consensus/core/core.h"
#include "controller/consensus/log/log_format.h"
#include "controller/consensus/log/skip_view.h"
#include "common/base/state_digest.h"
#include "model/types/reply.h"

namespace xce::consensus {

// The most bytes of entries that one AppendEntries frame carries, unless a single entry is larger.
inline constexpr size_t kMaxAppendBytes = size_t{1} << 20;
// The largest entry, in bytes, padding included: it must fit into one frame.
inline constexpr size_t kMaxEntryBytes = (size_t{4} << 20) - (size_t{64} << 10);
// The most entries that one AppendEntries frame carries.
inline constexpr unsigned kMaxAppendEntries = 16384;
// The most bytes of a snapshot in one frame.
inline constexpr size_t kMaxSnapshotPiece = size_t{128} << 10;

struct Hello {
  uint64_t node = 0;
  uint64_t cluster = 0;
  InstanceId instance;
  uint64_t boot = 0;
  std::string advertise;
  bool serving = true;
  std::string refused;  // why the receiver's hello was refused; empty: it was not
  // Of a refusal: only until the sender has reached the receiver by itself.
  bool retry = false;
  // Of a refusal: by the committed configuration of conf_index the receiver is no member.
  bool removed = false;
  uint64_t conf_index = 0;  // the newest configuration in the sender's log
  uint64_t history = 0;     // see StateMachine::stored_index()
  SkipView skips;           // what the sender has applied, and what it skips
  std::string release;      // of the sender's program
  bool was_led = false;     // the sender's log has entries from a primary
};

struct Suspect {
  uint64_t term = 0;
  uint64_t primary = 0;
  uint64_t last_term = 0;
  uint64_t last_index = 0;
  uint64_t applied = 0;
};

// "Are you still in my term?", or the answer "yes".
struct LeaderQuestion {
  uint64_t term = 0;
  uint64_t seq = 0;  // rises with each question of a process
  bool operator==(const LeaderQuestion& o) const { return term == o.term && seq == o.seq; }
};

// Hosts that reach the sender, a standby, and not the primary. From the primary, with no hosts, it
// confirms that report: see Replica::confirm_cut_off.
struct CutOff {
  uint64_t term = 0;
  uint32_t hosts = 0;
};

// From a controller whose state differs from the majority's.
struct RepairRequest {
  uint64_t applied = 0;  // the snapshot must end after this entry
};

struct SnapshotPiece {
  uint64_t transfer = 0;
  uint64_t term = 0;
  uint64_t index = 0;
  uint64_t total = 0;
  uint64_t offset = 0;
  std::string data;         // at most kMaxSnapshotPiece
  uint64_t file_bytes = 0;  // of total, those of the snapshot's file; the rest is history
};

struct SnapshotAck {
  uint64_t transfer = 0;
  uint64_t received = 0;
  std::string refused;
};

// A decoded message. Movable, not copyable: the entries' data lie in `words`.
struct PeerMessage {
  enum Kind {
    kNone,
    kHello,
    kRaft,
    kSuspect,
    kPing,
    kSnapshotPiece,
    kSnapshotAck,
    kStillLeading,
    kStillFollowing,
    kCutOff,
    kDigest,
    kRepair,
    kAlarms,
    kUnknown
  };
  Kind kind = kNone;
  Hello hello;
  Suspect suspect;
  LeaderQuestion question;  // kStillLeading, kStillFollowing
  CutOff cut_off;
  StateDigest digest;
  RepairRequest repair;
  std::vector<Alarm> alarms;
  int64_t clock_ms = 0;  // kPing: the sender's clock, since the epoch
  SnapshotPiece piece;
  SnapshotAck ack;
  xce_core_message raft{};              // kRaft; raft.peer is for the receiver to fill in
  std::vector<xce_core_entry> entries;  // raft.entries points here
  std::vector<uint64_t> words;

  PeerMessage() = default;
  PeerMessage(PeerMessage&&) = default;
  PeerMessage& operator=(PeerMessage&&) = default;
};

// Appends a whole frame to `out`.
void append_hello_frame(const Hello& hello, std::string* out);
void append_suspect_frame(const Suspect& suspect, std::string* out);
void append_still_leading_frame(const LeaderQuestion& question, std::string* out);
void append_still_following_frame(const LeaderQuestion& answer, std::string* out);
void append_cut_off_frame(const CutOff& cut_off, std::string* out);
void append_digest_frame(const StateDigest& digest, std::string* out);
void append_repair_frame(const RepairRequest& request, std::string* out);
void append_alarms_frame(const std::vector<Alarm>& alarms, std::string* out);
void append_ping_frame(int64_t clock_ms, std::string* out);
void append_snapshot_piece_frame(const SnapshotPiece& piece, std::string* out);
void append_snapshot_ack_frame(const SnapshotAck& ack, std::string* out);
// message.entries must point to message.n_entries entries, of at most kMaxEntryBytes together or
// kMaxAppendBytes.
void append_raft_frame(const xce_core_message& message, std::string* out);

// Reads a frame's payload. InvalidArgument: it breaks the protocol; the message says where.
absl::Status decode_peer_message(std::vector<uint64_t> payload, PeerMessage* out);

}  // namespace xce::consensus

#endif  // XCE_CONTROLLER_CONSENSUS_PEERS_PEER_CODEC_H_
