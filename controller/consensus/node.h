// One controller's part in the cluster: a Replica over the network. A node is made of parts with a
// task each, and only wires them together: it hands events to them, and after every event lets each
// do what has become possible, in a fixed order (advance()).
//
//   raft.h            the Raft core, the log, the disk, the connections
//   recovery.h        what the data directory holds at a start
//   proposals.h       entries that the service proposes
//   reads.h           linearizable reads
//   applier.h         committed entries on their way into the state machine
//   peer_registry.h   whom this node talks to, and whose data directory is whose
//   member_changes.h  controllers that are added, removed or replaced
//   hand_over.h       giving the primary role away
//   takeover.h        taking it over
//   compaction.h      taking snapshots and shortening the log
//   state_watch.h     comparing the state with the other nodes'
//   state_repair.h    replacing a state that differs
//   snapshots/        sending, receiving and installing them, and backups
#ifndef XCE_CONTROLLER_CONSENSUS_NODE_H_
#define XCE_CONTROLLER_CONSENSUS_NODE_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "controller/consensus/applier.h"
#include "controller/consensus/compaction.h"
#include "controller/consensus/core/state_machine.h"
#include "controller/consensus/election_timer.h"
#include "controller/consensus/hand_over.h"
#include "controller/consensus/log/data_dir.h"
#include "controller/consensus/member_changes.h"
#include "controller/consensus/options.h"
#include "controller/consensus/peer_registry.h"
#include "controller/consensus/peers/peer_report.h"
#include "controller/consensus/proposals.h"
#include "controller/consensus/raft.h"
#include "controller/consensus/reads.h"
#include "controller/consensus/replica.h"
#include "controller/consensus/runtime.h"
#include "controller/consensus/snapshots/backups.h"
#include "controller/consensus/snapshots/snapshot_receiver.h"
#include "controller/consensus/snapshots/snapshot_sender.h"
#include "controller/consensus/state_repair.h"
#include "controller/consensus/state_watch.h"
#include "controller/consensus/takeover.h"

namespace xce::consensus {

class Listener {
 public:
  virtual ~Listener() = default;
  // Called after every change of what role() returns, but not while an entry is paused.
  virtual void on_role(const RoleInfo& role) { (void)role; }
  // The node has stopped taking part, for good: its disk failed, or its log contradicts the
  // leader's. The message names the file and what to do. Only stop() is of use afterwards.
  virtual void on_fatal(absl::Status status) { (void)status; }
};

class Node final : public Replica, private Raft::Events, private Transport::Events {
 public:
  // None of the pointers is owned; all must outlive this object.
  Node(std::unique_ptr<Runtime> runtime, Options options, StateMachine* state_machine,
       Listener* listener);
  ~Node() override;  // as stop()

  // Opens the data directory and reads the log (blocking), then takes part. Entries from the log
  // are applied once they are known to be committed. Errors: InvalidArgument (options); what
  // recover() returns, whose messages name the file and the way out. Makes the process ignore
  // SIGPIPE if it would die of it.
  absl::Status start();
  // Closes connections, answers everybody who waits (kUnknown, kNotApplied, false), and joins the
  // disk's thread. The loop must run on for one turn to release libuv's handles.
  void stop();
  // StateMachine::can_apply() is true again.
  void resume() { advance(); }
  // Takes a snapshot as soon as this entry has been applied. May be called while it is applied.
  void want_snapshot(uint64_t index) { compaction_.want_snapshot(index); }
  // The state machine's own disk has failed: the node stops taking part, for good.
  void fail(absl::Status status) override;

  void propose(std::string entry, std::function<void(const ProposalResult&)> done) override;
  void barrier(std::function<void(bool)> done) override;
  void transfer(NodeId to, std::function<void(const absl::Status&)> done) override;
  void tell_cut_off(uint32_t hosts) override;
  void confirm_cut_off(NodeId to) override;
  bool is_cut_off_confirmed() const override;
  void report_alarms(const std::vector<Alarm>& alarms) override;
  void keep_alive() override;
  bool is_applying() const override { return applier_.is_applying(); }
  void change_members(const MemberChange& request,
                      std::function<void(const absl::Status&)> done) override;
  void backup(BackupReady ready) override;
  void adopt_peer(int fd, std::string already_read, std::shared_ptr<net::TlsSession> tls) override;
  RoleInfo role() const override { return raft_->role(); }
  const Members& members() const override { return raft_->configurations().members(); }
  std::vector<NodeStatus> nodes() const override;
  LogStatus log() const override;
  DiskStatus disk() const override;
  uint64_t cluster_id() const override { return dir_ ? dir_->cluster() : 0; }
  uint64_t founding_id() const override { return dir_ ? dir_->instance().hi | 1 : 0; }

 private:
  // Raft::Events
  void on_configuration() override { registry_.on_configuration(); }
  void on_snapshot_needed(NodeId follower) override;
  // Transport::Events
  Hello own_hello() override;
  Greeting check_hello(const Hello& hello, bool dialled) override;
  void on_refused(uint64_t peer, const Hello& hello, const std::string& why) override;
  void on_message(uint64_t from, PeerMessage& message) override;
  void on_connected(uint64_t peer) override;
  void on_gone(uint64_t peer) override;

  absl::Status open();
  // Lets every part do what has become possible, and arms the timer. Ends every event.
  void advance();
  void update_role();
  void tell_role();
  void check_state();
  void submit_soon();
  void submit_waiting();
  void install_received();
  void refuse_all();

  const std::unique_ptr<Runtime> runtime_;
  Options options_;
  StateMachine* const state_machine_;
  Listener* const listener_;
  const uint64_t boot_;  // names this run of the process
  std::unique_ptr<DataDir> dir_;
  std::unique_ptr<Runtime::Waker> disk_waker_;
  std::unique_ptr<Runtime::LoopHook> loop_hook_;  // busy: there is something to do without waiting
  std::unique_ptr<ElectionTimer> timer_;
  enum { kAlive, kFailed, kStopped } life_ = kAlive;
  enum { kIdle, kAdvancing, kOnceMore } advancing_ = kIdle;

  const std::unique_ptr<Raft> raft_;
  PeerReports reports_;
  uint64_t cut_off_term_ = 0;  // in which a leader last confirmed this node's report; 0: none
  InstanceId instance_;  // of the data directory, as the peers know it
  std::map<NodeId, std::string> releases_;  // of the peers' programs, by their hello
  Proposals proposals_;
  uint64_t lost_role_ms_ = 0;  // when this node last ceased to lead
  bool is_role_untold_ = false;
  Reads reads_;
  Applier applier_;
  SnapshotSender sender_;
  SnapshotReceiver receiver_;
  PeerRegistry registry_;
  HandOver hand_over_;
  Takeover takeover_;
  MemberChanges member_changes_;
  Backups backups_;
  Compaction compaction_;
  StateWatch watch_;
  StateRepair repair_;
};

}  // namespace xce::consensus

#endif  // XCE_CONTROLLER_CONSENSUS_NODE_H_
