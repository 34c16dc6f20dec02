// The replicated log as its users see it: what a controller's service asks of consensus. Node
// (node.h) is the real one; tests of the service have a fake that commits on demand. Thread: the
// consensus thread; callbacks come on it, too.
#ifndef XCE_CONTROLLER_CONSENSUS_REPLICA_H_
#define XCE_CONTROLLER_CONSENSUS_REPLICA_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "controller/consensus/core/members.h"
#include "common/base/histogram.h"
#include "model/types/reply.h"

namespace xce::net {
class TlsSession;
}  // namespace xce::net

namespace xce::consensus {

// kUnavailable: not started, stopped, or the disk has failed.
enum class NodeRole { kUnavailable, kFollower, kCandidate, kLeader };

struct RoleInfo {
  NodeRole role = NodeRole::kUnavailable;
  uint64_t term = 0;
  NodeId leader = 0;   // of this term; 0: not known
  bool ready = false;  // leader, and has applied everything up to an entry of its own term
  bool operator==(const RoleInfo& o) const {
    return role == o.role && term == o.term && leader == o.leader && ready == o.ready;
  }
  bool operator!=(const RoleInfo& o) const { return !(*this == o); }
};

// Indexes of the log's entries, and what operators should know of it.
struct LogStatus {
  uint64_t first_index = 0;  // what is before it is only in the snapshot
  uint64_t last_index = 0;   // on disk or not
  uint64_t commit = 0;       // never goes back
  uint64_t applied = 0;
  uint64_t snapshot_index = 0;   // of the newest snapshot; 0: none
  std::string snapshot_trouble;  // why the last attempt at a snapshot failed; empty: it did not
  int heartbeat_ms = 0;
  int election_timeout_ms = 0;
  std::string state_alarm = {};   // whose state has differed lately; empty: nobody's
  uint64_t state_mismatches = 0;  // entries after which digests differed, since this process began
  bool state_diverged = false;    // this node's state is wrong, and not repaired yet
};

// How the log's disk does.
struct DiskStatus {
  Histogram sync_s;            // time of each write with its sync, in seconds
  uint64_t backlog_bytes = 0;  // queued and not yet on disk
};

// What became of a proposal.
struct ProposalResult {
  enum Kind {
    kApplied,     // committed and applied at index
    kNotApplied,  // never will be: it was not proposed, or an entry of another term was applied at
                  // its index
    kUnknown      // the role was lost, or the node stopped, before it could be told
  };
  Kind kind = kUnknown;
  uint64_t index = 0;  // 0 if it was not proposed
  uint64_t term = 0;
};

// A backup, open for reading: the same bytes however long that takes.
class Backup {
 public:
  virtual ~Backup() = default;
  virtual uint64_t index() const = 0;  // everything up to this entry is in it
  virtual uint64_t total() const = 0;  // bytes
  // At most n bytes from offset on; blocking, but what was written just now is in memory. Read from
  // its beginning to its end, it is checked on the way. DataLoss: it is damaged.
  virtual absl::StatusOr<std::string> read(uint64_t offset, size_t n) = 0;
};
using BackupReady = std::function<void(absl::StatusOr<std::unique_ptr<Backup>>)>;

class Replica {
 public:
  virtual ~Replica() = default;

  // Proposes an entry (at most kMaxEntryBytes - 8 bytes). All that is proposed in one turn of the
  // loop is one batch with one write to the disk. `done` is called once, never from within this
  // call; for an applied entry right after StateMachine::apply.
  virtual void propose(std::string entry, std::function<void(const ProposalResult&)> done) = 0;

  // For linearizable reads: done(true) once everything that had been acknowledged by any leader
  // before this call is applied here, and this node was still leader of its term afterwards.
  // done(false): not leader, or the role was lost.
  virtual void barrier(std::function<void(bool ok)> done) = 0;

  // Hands leadership to a voter, or to the best one for 0. Proposals made meanwhile wait. Errors:
  // FailedPrecondition (not leader, or nobody to hand over to), DeadlineExceeded (it did not catch
  // up within the election timeout; this node still leads), Unavailable (another one took over, or
  // none has yet).
  virtual void transfer(NodeId to_or_0, std::function<void(const absl::Status&)> done) = 0;

  // Tells the leader that so many hosts reach this node and not the leader. To be repeated for as
  // long as it is so. Does nothing where no leader is known.
  virtual void tell_cut_off(uint32_t hosts) = 0;
  // For the leader: notifies a node that its report is the reason for the transfer that follows.
  virtual void confirm_cut_off(NodeId to) = 0;
  // Whether the leader of the previous term confirmed this node's report.
  virtual bool is_cut_off_confirmed() const = 0;
  // Reports this controller's alarms to the leader, which forgets them unless they are repeated.
  virtual void report_alarms(const std::vector<Alarm>& /*alarms*/) {}

  // Tells the other controllers that this one is making progress. Call it often during long work.
  // Within an entry, it may pause that entry for a turn of the loop, in which callbacks run.
  virtual void keep_alive() = 0;
  // Whether an entry is half applied. Its tables must then be neither read nor changed.
  virtual bool is_applying() const { return false; }

  // Adds, removes or replaces a controller (members.h); for the leader. The answer comes when that
  // is done: for one that was added or replaced, when it is a voter. What has begun goes on,
  // under any leader. Errors: InvalidArgument, NotFound and FailedPrecondition (refused, nothing was
  // changed), Aborted (another change is under way), Unknown (see MemberChange::resent),
  // Unavailable (not leader, nothing was changed; also after leadership was handed over because
  // this node is to be removed: ask the new one), Cancelled (the role was lost on the way: ask the
  // new leader, saying that it was asked before). All but the last two carry a code
  // (model/codes/coded_status.h).
  virtual void change_members(const MemberChange& change,
                              std::function<void(const absl::Status&)> done) = 0;

  // A backup of everything that is applied now. Errors: what taking a snapshot fails with;
  // Unavailable: this node has stopped, or applied nothing yet.
  virtual void backup(BackupReady ready) = 0;

  // Takes over an accepted connection whose preamble said "peer", with what has been read from it
  // and decrypted, and its TLS session (null without TLS). Owns fd.
  virtual void adopt_peer(int fd, std::string already_read,
                          std::shared_ptr<net::TlsSession> tls) = 0;

  virtual RoleInfo role() const = 0;
  // By the newest configuration in the log; empty: none is known yet.
  virtual const Members& members() const = 0;
  // The members, this node included; alone while it waits to be taken in. `role` stays empty.
  virtual std::vector<NodeStatus> nodes() const = 0;
  virtual LogStatus log() const = 0;
  virtual DiskStatus disk() const = 0;  // empty before the start and after the end
  // The ID by which controllers recognize each other. Clients see service::public_cluster_id().
  virtual uint64_t cluster_id() const = 0;
  // A random number for the ID of a cluster whose first command this node proposes.
  virtual uint64_t founding_id() const { return cluster_id(); }
};

}  // namespace xce::consensus

#endif  // XCE_CONTROLLER_CONSENSUS_REPLICA_H_
