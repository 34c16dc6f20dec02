#include "controller/consensus/peer_registry.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <vector>

#include "absl/strings/str_cat.h"
#include "common/base/host_port.h"

namespace xce::consensus {
namespace {

constexpr uint64_t kDoubtfulMs = 500;  // for one that refuses us to think better of it
constexpr size_t kMaxContacts = 16;

}  // namespace

void PeerRegistry::open(DataDir* dir, std::map<NodeId, InstanceId> founders) {
  dir_ = dir;
  instances_ = std::move(founders);
  if (!raft_->configurations().members().all.empty()) return;
  for (const Peer& peer : raft_->options().peers)
    if (peer.id != raft_->options().self)
      contacts_[peer.id] = {peer.id, peer.host, peer.port, 0, true};
}

// ---- connections --------------------------------------------------------------------------------

void PeerRegistry::on_configuration() {
  // What a contact's data directory is was not remembered: those that are members say hello anew,
  // or one that comes back empty would get past this node.
  if (!raft_->configurations().members().all.empty())
    for (const auto& [id, contact] : std::exchange(contacts_, {})) drop(id);
  connect();
}

void PeerRegistry::connect() {
  Transport* const net = raft_->outbox().net();
  if (net == nullptr || !raft_->running()) return;
  const Options& options = raft_->options();
  std::map<NodeId, std::pair<std::string, uint16_t>> wanted;
  const auto want = [&](const Member& member) {
    if (member.id == options.self) return;
    const auto other = options.dial.find(member.id);
    wanted[member.id] =
        other != options.dial.end() ? other->second : std::make_pair(member.host, member.port);
  };
  for (const auto& [id, contact] : contacts_) want(contact);
  for (const Member& member : raft_->configurations().applied_members().all) want(member);
  for (const Member& member : raft_->configurations().members().all) want(member);
  if (candidate_ && candidate_->joins && candidate_->member.port != 0) want(candidate_->member);
  std::vector<NodeId> gone;
  for (const auto& [id, address] : dialled_) {
    const auto found = wanted.find(id);
    if (found == wanted.end() || found->second != address) gone.push_back(id);
  }
  for (const NodeId id : gone) {
    sender_->end(id);
    drop(id);
  }
  for (const auto& [id, address] : wanted)
    if (dialled_.emplace(id, address).second) net->add_peer(id, address.first, address.second);
}

void PeerRegistry::reconnect() {
  for (const auto& [id, address] : std::exchange(dialled_, {})) {
    sender_->end(id);
    raft_->outbox().net()->remove_peer(id);
  }
  connect();
}

void PeerRegistry::drop(NodeId id) {
  if (dialled_.erase(id) != 0) raft_->outbox().net()->remove_peer(id);
}

// ---- whose data directory is whose --------------------------------------------------------------

// The node of that id as it is, or as it is to be. One whose removal is not committed belongs: it
// may lead, and the removal may never be.
const Member* PeerRegistry::known(NodeId id) const {
  if (candidate_ && candidate_->member.id == id && candidate_->member.port != 0)
    return &candidate_->member;
  const Member* const member = raft_->configurations().members().find(id);
  return member != nullptr ? member : raft_->configurations().applied_members().find(id);
}

bool PeerRegistry::is_on_record(const Hello& hello, const Member* member) const {
  if (member == nullptr) return false;
  if (member->tag != 0) return member->tag == hello.instance.lo;
  const auto seen = instances_.find(hello.node);
  return seen != instances_.end() && seen->second == hello.instance;
}

Greeting PeerRegistry::check(const Hello& hello, bool dialled) {
  const Configurations& configurations = raft_->configurations();
  if (hello.node == raft_->options().self)
    return {absl::StrCat("node id ", hello.node, " is already used by this controller")};
  if (configurations.members().all.empty()) return check_newcomer(hello, dialled);
  if (std::string why = refusal_beside_survivor(hello); !why.empty()) return {std::move(why)};
  // One that has still to join is of no cluster.
  if (hello.cluster != dir_->cluster() && hello.cluster != 0)
    return {absl::StrCat("the peer belongs to cluster ", absl::Hex(hello.cluster, absl::kZeroPad16),
                         ", but this is cluster ", absl::Hex(dir_->cluster(), absl::kZeroPad16),
                         "; start all controllers with the same node IDs and addresses")};
  const Member* const member = known(hello.node);
  // It was taken in while this node was away, and may lead by now: from it we learn who belongs.
  if (member == nullptr && hello.conf_index > configurations.newest_index())
    return make_contact(hello, dialled);
  if (member == nullptr) {
    Greeting greeting;
    greeting.refused = absl::StrCat("controller ", hello.node, " is not a member of this cluster");
    // The peer stops for good, so the configuration that this node's hello names must be committed.
    greeting.removed = configurations.applied_index() == configurations.newest_index();
    return greeting;
  }
  histories_[hello.node] = hello.history;
  // Only looked at so far: if it is not taken in, the old one's directory is still the one to know.
  const bool looked_at = candidate_ && member == &candidate_->member && candidate_->probing;
  // Founders that lost their disks together have a log with the same indexes and terms as this one,
  // so Raft would take their entries for this cluster's.
  if (looked_at && hello.was_led &&
      !is_on_record(hello, configurations.members().find(hello.node)))
    return {absl::StrCat("the data directory of controller ", hello.node,
                         " has a log that may be another cluster's. Stop that controller, run "
                         "`xce_controller --prepare-join --replace-data` there, and start it")};
  // Founders that a survivor has refused had no primary, so an empty directory that this one has
  // met holds nothing. The peer may return with its old one.
  if (hello.was_led && is_empty_founder() && is_refused_by_survivor_ &&
      !is_on_record(hello, member))
    instances_.erase(hello.node);
  if (looked_at && dialled) candidate_->member.tag = hello.instance.lo;
  if (member->tag != 0 || (!looked_at && instances_.count(hello.node) != 0)) {
    if (is_on_record(hello, member)) return {};
    // Replaced while this node was away. One that has forgotten its vote knows of nothing newer.
    if (hello.conf_index > configurations.newest_index()) return make_contact(hello, dialled);
    return {absl::StrCat("controller ", hello.node,
                         " has restarted with a different data directory and cannot rejoin safely, "
                         "because acknowledged writes could be lost. Restore its old directory, or "
                         "run `xce cluster replace ",
                         hello.node, "`")};
  }
  // A founder, seen for the first time. A peer that dials us may be an impostor, or have been
  // started with a wrong id; who answers at the member's address is the member.
  if (dialled) {
    remember_founder(hello.node, hello.instance);
    return {};
  }
  Greeting greeting;
  greeting.refused = absl::StrCat("this controller has not yet been able to connect to controller ",
                                  hello.node, " at ", address_text(member->host, member->port));
  greeting.retry = true;
  return greeting;
}

// Founders write their members in term 1.
bool PeerRegistry::is_empty_founder() const {
  return !raft_->configurations().members().all.empty() && raft_->log().memory().last_term() <= 1;
}

// Without each other's votes, empty founders cannot elect a primary.
std::string PeerRegistry::refusal_beside_survivor(const Hello& hello) {
  if (!is_empty_founder() || hello.was_led) return "";
  if (hello.serving) survivors_.erase(hello.node);  // it has been emptied too
  if (survivors_.empty()) return "";
  return absl::StrCat("controllers with empty data directories do not found a new cluster, because "
                      "controller ",
                      *survivors_.begin(),
                      " has the data of an earlier one. Start them with their old directories, or "
                      "continue from that controller with `xce_controller --force-new-cluster`");
}

// While this node knows no members: it waits to be taken in. It learns from those that it was told
// to ask which cluster this is, and then listens to any peer of that cluster.
Greeting PeerRegistry::check_newcomer(const Hello& hello, bool dialled) {
  was_newcomer_ = true;
  if (dir_->cluster() == 0 && dialled && hello.cluster != 0) {
    const absl::Status status = dir_->join(hello.cluster);
    if (!status.ok()) {
      raft_->fail(status);
      return {std::string(status.message())};
    }
    spdlog::info("consensus: this controller will join cluster {}",
                 absl::StrCat(absl::Hex(hello.cluster, absl::kZeroPad16)));
  }
  Greeting greeting;
  if (dir_->cluster() == 0) {
    greeting.refused =
        "this controller is still joining and has not yet reached any controller in its --peers";
    greeting.retry = true;
  } else if (hello.cluster != dir_->cluster()) {
    greeting.refused =
        absl::StrCat("this controller is already joining a different cluster, with ID ",
                     absl::Hex(dir_->cluster(), absl::kZeroPad16));
  } else {
    return make_contact(hello, dialled);
  }
  return greeting;
}

// A node of this cluster that is no member yet as far as we know: it is dialled and listened to
// until we know the members.
Greeting PeerRegistry::make_contact(const Hello& hello, bool dialled) {
  if (dialled || contacts_.count(hello.node) != 0) return {};
  Member contact{hello.node, "", 0, 0, true};
  if (!parse_host_port(hello.advertise, &contact.host, &contact.port) || contact.port == 0)
    return {"the peer did not report its address"};
  if (contacts_.size() >= kMaxContacts)
    return {
        "this controller has too many connections from controllers that are not cluster members"};
  contacts_[hello.node] = std::move(contact);
  connect();
  return {};
}

void PeerRegistry::remember_founder(NodeId id, const InstanceId& instance) {
  instances_[id] = instance;
  std::string items;
  append_instance_item(id, instance, &items);
  raft_->log().writer()->enqueue(std::move(items));
}

Members PeerRegistry::with_founder_tags(Members members) const {
  for (Member& member : members.all) {
    if (member.tag != 0) continue;
    if (member.id == raft_->options().self)
      member.tag = dir_->instance().lo;
    else if (const auto seen = instances_.find(member.id); seen != instances_.end())
      member.tag = seen->second.lo;
  }
  return members;
}

void PeerRegistry::on_refused(NodeId peer, const Hello& hello, const std::string& why) {
  const Options& options = raft_->options();
  if (candidate_ && candidate_->probing && candidate_->member.id == peer) {
    if (hello.node == peer && hello.retry && hello.cluster == dir_->cluster()) return;
    candidate_->problem = why;
    // A node that has just started may not have reached the cluster yet. It gets the full time.
    if (hello.node == peer && hello.retry && hello.cluster == 0) return;
    candidate_->until_ms = std::min(candidate_->until_ms, raft_->now_ms() + kDoubtfulMs);
    return;
  }
  if (hello.node == peer && hello.was_led && !hello.retry && is_empty_founder()) {
    // Otherwise, only this node has refused the connection.
    if (!hello.refused.empty() && hello.cluster == dir_->cluster()) is_refused_by_survivor_ = true;
    // So that other empty founders are checked again.
    if (survivors_.insert(peer).second) reconnect();
  }
  if (hello.node != peer || hello.refused.empty() || why != hello.refused) return;
  if (raft_->configurations().members().all.empty()) {
    if (hello.cluster != dir_->cluster() || waits_to_join_) return;
    waits_to_join_ = true;
    spdlog::info(
        "consensus: this controller is waiting to be added: run `xce cluster add {}={}` (or `xce "
        "cluster replace` if controller {} already exists)",
        options.self, own_address(), options.self);
    return;
  }
  const bool joins = options.join || was_newcomer_;  // after --prepare-join, there is no --join
  if (hello.removed && (caught_up_once_ || !joins) && hello.cluster == dir_->cluster() &&
      hello.conf_index > raft_->configurations().applied_index())
    raft_->fail(absl::FailedPreconditionError(
        absl::StrCat("controller ", options.self,
                     " (this controller) was removed from the cluster, as reported by controller ",
                     peer, ". Stop this process. The data directory ", options.data_dir,
                     " is no longer usable. To rejoin, start this controller with --join and an "
                     "empty data directory, then run `xce cluster add ",
                     options.self, "`")));
}

void PeerRegistry::on_entries(uint64_t leader_commit) {
  if (caught_up_once_ || !raft_->running() || raft_->applied() < leader_commit) return;
  const Member* const self = raft_->configurations().applied_members().find(raft_->options().self);
  caught_up_once_ = self != nullptr && self->voter;
}

std::string PeerRegistry::own_address() const {
  const Options& options = raft_->options();
  const Member* const self = raft_->configurations().members().find(options.self);
  return self != nullptr ? address_text(self->host, self->port)
                         : address_text(options.advertise_host, options.advertise_port);
}

uint64_t PeerRegistry::history_of(NodeId id) const {
  const auto found = histories_.find(id);
  return found == histories_.end() ? 0 : found->second;
}

std::string PeerRegistry::checkpoint() const {
  std::string items;
  append_term_vote_item(xce_core_term(raft_->core()), xce_core_vote(raft_->core()), &items);
  for (const auto& [node, instance] : instances_) append_instance_item(node, instance, &items);
  return items;
}

}  // namespace xce::consensus
