// Drives the Raft core (core/core.h): feeds it events, and carries out its updates on the log, the
// disk and the connections. The parts of a node (node.h) act on the cluster through this object.
// Thread: the consensus thread.
#ifndef XCE_CONTROLLER_CONSENSUS_RAFT_H_
#define XCE_CONTROLLER_CONSENSUS_RAFT_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "controller/consensus/core/configurations.h"
#include "controller/consensus/core/core.h"
#include "controller/consensus/core/standby_order.h"
#include "controller/consensus/core/vote_pace.h"
#include "controller/consensus/log/stored_log.h"
#include "controller/consensus/options.h"
#include "controller/consensus/peers/outbox.h"
#include "controller/consensus/replica.h"
#include "controller/consensus/runtime.h"
#include "controller/consensus/snapshots/snapshot_format.h"

namespace xce::consensus {

inline xce_core_snapshot core_snapshot(const SnapshotMeta& meta) {
  return {meta.index, meta.term, meta.conf_index, meta.conf.data(), meta.conf.size()};
}

// An entry that commands nothing: when it is applied, everything before it is.
inline LogEntry barrier_entry(uint64_t term) {
  return {term, XCE_ENTRY_BARRIER, std::string(8, '\0')};
}

class Raft {
 public:
  class Events {
   public:
    virtual ~Events() = default;
    // The newest configuration in the log, or the newest applied one, is another.
    virtual void on_configuration() = 0;
    // The log no longer goes back to what that follower has.
    virtual void on_snapshot_needed(NodeId follower) = 0;
    // Nothing can go on: halt() is to be called.
    virtual void fail(absl::Status status) = 0;
  };

  // The pointers must outlive this object.
  Raft(Runtime* runtime, const Options* options, Events* events)
      : runtime_(runtime), options_(options), events_(events) {}

  // What the data directory holds: a snapshot (index 0: none) and the log that goes on from it.
  void restore(const SnapshotMeta& snapshot, LogContents* contents);
  // Begins to take part, with the term and vote that the log says.
  absl::Status start(uint64_t term, uint64_t vote, const SnapshotMeta& snapshot,
                     std::unique_ptr<LogStore> store, std::function<void()> wake);
  // Takes part no more, for good.
  void halt();
  bool running() const { return core_ != nullptr && !halted_; }
  void fail(absl::Status status) { events_->fail(std::move(status)); }

  uint64_t now_ns() const { return runtime_->now_ns(); }
  uint64_t now_ms() const { return now_ns() / 1000000; }
  const Options& options() const { return *options_; }
  xce_core* core() const { return core_.get(); }
  StoredLog& log() { return log_; }
  Outbox& outbox() { return outbox_; }
  const Configurations& configurations() const { return configurations_; }
  // As of the last update_role().
  const RoleInfo& role() const { return role_; }
  uint64_t commit() const { return commit_; }  // the core's can go back for a moment; this does not
  uint64_t applied() const { return applied_; }
  bool leads() const { return xce_core_state(core()) == XCE_STATE_LEADER; }
  // How long the slowest vote took to store in the latest elections; see core/vote_pace.h.
  uint64_t slowest_vote_ms() const { return pace_.slowest_vote_ms(); }
  // The state differs from the majority's: nothing is applied, and a leader is not ready.
  bool diverged() const { return diverged_; }
  void set_diverged(bool diverged) { diverged_ = diverged; }
  // Whether that is another voter, and connected.
  bool reaches_voter(NodeId id) const;
  // Whether these voters and this node are more than half.
  bool is_majority(const std::set<NodeId>& others) const;

  // ---- events
  // Takes what a call into the core returned, and its update.
  void carry_out(int result, const xce_core_update& update, const char* event);
  // Appends entries, on the leader.
  void submit(std::vector<LogEntry> entries);
  // Returns what the core says; XCE_CORE_BAD_MESSAGE: nothing was done.
  int receive(const xce_core_message& message, const char* event);
  // Entries or a heartbeat. Whether the sender leads in the present term.
  bool receive_entries(xce_core_message message);
  // When on_timeout() must be called, on the clock of now_ms().
  uint64_t timeout_at_ms() const;
  void on_timeout();
  void on_disk_progress();
  // A leader sends heartbeats and a follower repeats its last acknowledgement, at most once per
  // heartbeat interval. The core is only read, so this is safe in the middle of applying an entry.
  void keep_alive();
  // The entry at index, the next one, is being applied: a configuration is by this call.
  void set_applied(uint64_t index);
  // Brings role() up to what the core says now. A new leader begins its term with an entry.
  void update_role();
  // A snapshot from a node that led in `term` is on disk and loaded. Whether it is to take the
  // place of the log and the state: then replace_log() must follow.
  bool install(const SnapshotMeta& meta, NodeId from, uint64_t term);
  // checkpoint: what the log holds beside entries.
  void replace_log(const SnapshotMeta& meta, std::string checkpoint);

 private:
  void take_entries(const xce_core_update& update);
  void send_messages(const xce_core_update& update);
  void send_entries(const xce_core_message& message);
  bool is_spare(NodeId id) const;
  bool knows_primary() const { return leads() || heard_term_ == xce_core_term(core()); }
  uint64_t core_timeout_at_ms() const;
  void skip_known(xce_core_message* message) const;
  void settle_configurations(const xce_core_message& append);

  Runtime* const runtime_;
  const Options* const options_;
  Events* const events_;
  std::unique_ptr<xce_core, void (*)(xce_core*)> core_{nullptr, xce_core_free};
  bool halted_ = false;
  bool diverged_ = false;
  StoredLog log_;
  Outbox outbox_;
  StandbyOrder order_;
  VotePace pace_;
  uint64_t vote_ticket_ = 0;                 // of the newest write of a term or a vote
  bool may_defer_ = false;                   // the messages of the update being carried out
  uint64_t submissions_ = 0;                 // of commands
  uint64_t deferred_until_ms_ = UINT64_MAX;  // UINT64_MAX: nothing is deferred
  Configurations configurations_;
  RoleInfo role_;
  uint64_t commit_ = 0;
  uint64_t applied_ = 0;
  uint64_t own_first_ = 0;   // index of the first entry of our term while leader; 0: none yet
  NodeId heard_leader_ = 0;  // last leader that sent us entries or a heartbeat, and in which term
  uint64_t heard_term_ = 0;
  xce_core_message last_result_{};  // the last answer to entries or a heartbeat
  uint64_t next_keep_alive_ms_ = 0;
};

}  // namespace xce::consensus

#endif  // XCE_CONTROLLER_CONSENSUS_RAFT_H_
