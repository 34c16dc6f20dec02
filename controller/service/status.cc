// Service: what a controller tells about itself and the cluster.
#include <algorithm>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "controller/service/service.h"
#include "libxce/base/host_port.h"
#include "libxce/base/version.h"
#include "libxce/wire/since.h"
#include "spdlog/spdlog.h"

namespace xce::service {
namespace {

const char* word(NodeRole role) {
  switch (role) {
    case NodeRole::kLeader: return "leader";
    case NodeRole::kFollower: return "follower";
    case NodeRole::kCandidate: return "candidate";
    case NodeRole::kUnavailable: break;
  }
  return "unknown";
}

}  // namespace

ClusterStatus Service::cluster_status() const {
  ClusterStatus status;
  const consensus::LogStatus log = replica_->log();
  status.commit = log.commit;
  status.last_index = log.last_index;
  status.heartbeat_ms = static_cast<uint32_t>(log.heartbeat_ms);
  status.election_timeout_ms = static_cast<uint32_t>(log.election_timeout_ms);
  status.cluster_id = replica_->cluster_id();
  status.node_id = options_.node_id;
  status.role = word(role_.role);
  status.leader_id = role_.leader;
  status.term = role_.term;
  status.applied = std::max(log.applied, state_->applied());
  status.uptime_ms = static_cast<int64_t>((clock_.monotonic_us() - started_us_) / 1000);
  const auto stats = state_->stats();
  status.jobs_pending = stats.pending;
  status.jobs_running = stats.running;
  status.jobs_finished = stats.finished;
  status.sessions = stats.sessions;
  status.last_election_ms = last_election_ms_;
  status.last_election_took_ms = last_election_took_ms_;
  status.ready = serving();
  status.version = version_text(state_->version());
  status.disk = disk_;
  if (!serving() || !scheduler_gone_) status.scheduler = state_->scheduler().name;
  status.nodes = replica_->nodes();
  for (NodeStatus& node : status.nodes) {
    if (node.id == options_.node_id) {
      node.role = status.role;
      if (own_port_ != 0) std::tie(node.host, node.port) = std::tie(own_host_, own_port_);
    } else {
      node.role = node.id == role_.leader ? "leader" : node.connected ? "follower" : "unknown";
    }
    if (!node.voter && node.role != "unknown") node.role = "joining";
  }
  return status;
}

// What an operator should hear while the disk is well; empty: nothing.
std::string Service::trouble() const {
  std::string words = replica_->log().snapshot_trouble;
  for (const std::string* const more : {&shortage_, &wrong_clocks_, &why_leading_})
    if (!more->empty()) absl::StrAppend(&words, words.empty() ? "" : "; ", *more);
  return words;
}

void Service::compare_clocks() {
  std::vector<NodeClock> known;
  std::vector<int64_t> clocks;
  size_t voters = 0;
  for (const NodeStatus& node : replica_->nodes()) {
    const int64_t clock_ms = node.id == options_.node_id ? clock_.wall_ms() : node.clock_ms;
    if (node.voter) ++voters;
    if (clock_ms == 0) continue;
    known.push_back({node.id, clock_ms});
    if (node.voter) clocks.push_back(clock_ms);
  }
  cluster_clock_.agree(std::move(clocks), voters, clock_.monotonic_us() / 1000);
  std::string wrong = cluster_clock_.agreed() ? wrong_clocks(known, time_ms()) : "";
  if (wrong == wrong_clocks_) return;
  wrong_clocks_ = std::move(wrong);
  if (wrong_clocks_.empty())
    spdlog::info("the controllers' clocks agree again");
  else
    spdlog::warn("{}. Until then the others' clocks count", wrong_clocks_);
}

// The newest version that every controller knows.
void Service::find_common_version() {
  common_version_ = own_version();
  for (const NodeStatus& node : replica_->nodes())
    common_version_ =
        std::min(common_version_, node.connected ? version_of(node.release) : ClusterVersion{0});
}

// That an operation needs and the cluster does not have yet; 0: none.
ClusterVersion Service::missing_version(const Op& op) const {
  if (own_version() <= state_->version()) return 0;
  const ClusterVersion needed = wire::version_needed(op);
  return needed > state_->version() ? needed : 0;
}

void Service::cluster(const Request& request) {
  ClusterStatus status = cluster_status();
  if (std::string words = trouble(); status.disk == "ok" && !words.empty())
    status.disk = std::move(words);
  Answer reply = answer_to(request);
  if (request.ask == OpCode::kClusterConf)
    reply.body = ClusterConf{std::move(status.nodes), status.heartbeat_ms,
                             status.election_timeout_ms, status.cluster_id};
  else
    reply.body = std::move(status);
  answer(std::move(reply));
}

// Where the controllers are; empty: there is only one, which may not know where it is found.
std::vector<HostPort> Service::members() const {
  std::vector<HostPort> out;
  const std::vector<consensus::Member>& members = replica_->members().all;
  for (const consensus::Member& member : members)
    if (members.size() > 1) out.push_back({member.host, member.port});
  return out;
}

// A client knows the controllers by the answer to its hello. When they change, that is answered
// again, whatever the client does or does not send. A standby does so, too: those who are connected
// to it came when it was the primary, and need not have noticed that it no longer is.
void Service::tell_members() {
  std::vector<HostPort> now = members();
  if (now == told_members_) return;
  told_members_ = std::move(now);
  for (const auto& [id, conn] : conns_) {
    Request hello;
    hello.conn = id;
    hello.seq = conn.hello_seq;
    hello.who = conn.who;
    hello.ask = OpCode::kHello;
    Answer again = answer_to(hello);
    if (!serving()) fill_refusal(&again);
    again.body = hello_body(hello);
    again.counted = false;  // nobody waits for it
    outgoing_.emplace_back(std::move(again));
  }
}

Telemetry Service::telemetry() const {
  Telemetry out;
  out.taken_us = clock_.monotonic_us();
  out.cluster = cluster_status();
  out.trouble = trouble();
  for (const NodeStatus& node : out.cluster.nodes)
    if (node.id == role_.leader) out.primary = address_text(node.host, node.port);
  out.jobs = state_->stats().states;
  out.hosts = host_counts_;
  out.requests = requests_;
  out.elections = elections_;
  out.proposal_commands = writes_.commands_an_entry();
  out.writes_under_way = writes_.under_way();
  out.writes_under_way_bytes = writes_.under_way_bytes();
  out.reads_waiting = barrier_reads_.size() + waiting_reads_ + queue_.size();
  out.disk = replica_->disk();
  return out;
}

}  // namespace xce::service
