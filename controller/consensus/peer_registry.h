// Which nodes this one dials and listens to, and which data directory is whose: a node that comes
// back with another one has forgotten its vote, and must be replaced before it may vote again.
// Thread: the consensus thread.
#ifndef XCE_CONTROLLER_CONSENSUS_PEER_REGISTRY_H_
#define XCE_CONTROLLER_CONSENSUS_PEER_REGISTRY_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "controller/consensus/core/members.h"
#include "controller/consensus/log/data_dir.h"
#include "controller/consensus/raft.h"
#include "controller/consensus/snapshots/snapshot_sender.h"

namespace xce::consensus {

class PeerRegistry {
 public:
  // The node that a change of the members is about.
  struct Candidate {
    Member member;          // as it is to be; port 0: it is not known where it is
    bool joins = false;     // it is to be dialled, a member or not
    bool probing = false;   // only looked at so far
    uint64_t until_ms = 0;  // to answer at its address
    std::string problem;    // with who answers there
  };

  PeerRegistry(Raft* raft, SnapshotSender* sender) : raft_(raft), sender_(sender) {}

  // dir must outlive the use of this object; founders: their data directories, as the log says.
  void open(DataDir* dir, std::map<NodeId, InstanceId> founders);

  // Dials the peers that are due, and drops the others.
  void connect();
  void on_configuration();
  // All connections begin anew, with another hello.
  void reconnect();
  // Only this one, which is to be dialled no more, unless connect() finds otherwise.
  void drop(NodeId id);

  // Whether the node that says this is to be talked to (Transport::Events::check_hello).
  Greeting check(const Hello& hello, bool dialled);
  // The peer or this node does not want the other.
  void on_refused(NodeId peer, const Hello& hello, const std::string& why);
  // Entries were received from a primary that has committed so much.
  void on_entries(uint64_t leader_commit);

  uint64_t cluster() const { return dir_->cluster(); }  // its id; 0: none yet
  // "host:port", where others find this node.
  std::string own_address() const;
  // Up to which entry that node has the history, by its hello.
  uint64_t history_of(NodeId id) const;
  // Gives each founder the tag of its data directory, if this node knows it. A node that joins
  // later may never have reached that founder, and would accept it with an empty directory.
  Members with_founder_tags(Members members) const;
  // What the log holds beside entries.
  std::string checkpoint() const;

  std::optional<Candidate>& candidate() { return candidate_; }

 private:
  const Member* known(NodeId id) const;
  // Whether the sender is a member, with the data directory that this node knows.
  bool is_on_record(const Hello& hello, const Member* member) const;
  bool is_empty_founder() const;
  std::string refusal_beside_survivor(const Hello& hello);
  Greeting check_newcomer(const Hello& hello, bool dialled);
  Greeting make_contact(const Hello& hello, bool dialled);
  void remember_founder(NodeId id, const InstanceId& instance);

  Raft* const raft_;
  SnapshotSender* const sender_;
  DataDir* dir_ = nullptr;
  std::map<NodeId, std::pair<std::string, uint16_t>> dialled_;  // whom the transport dials, where
  std::map<NodeId, Member> contacts_;       // whom to dial until they are members as we know them
  std::map<NodeId, InstanceId> instances_;  // of founders, as first reached
  std::map<NodeId, uint64_t> histories_;
  std::set<NodeId> survivors_;  // have a cluster's log, and no link to this empty founder
  bool is_refused_by_survivor_ = false;
  std::optional<Candidate> candidate_;
  // A node that joins reads of its past: until it has once applied all that its primary has, and is
  // a voter there, it does not believe that it was removed.
  bool caught_up_once_ = false;
  bool waits_to_join_ = false;  // and has said so
  bool was_newcomer_ = false;   // has known no members at some time since its start
};

}  // namespace xce::consensus

#endif  // XCE_CONTROLLER_CONSENSUS_PEER_REGISTRY_H_
