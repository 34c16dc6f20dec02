#include "controller/service/admin/status.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "controller/service/writes/cluster_identity.h"
#include "common/base/version.h"
#include "xce/config.h"

namespace xce::service {
namespace {

const char* word(consensus::NodeRole role) {
  switch (role) {
    case consensus::NodeRole::kLeader: return "leader";
    case consensus::NodeRole::kFollower: return "follower";
    case consensus::NodeRole::kCandidate: return "candidate";
    case consensus::NodeRole::kUnavailable: break;
  }
  return "unknown";
}

// With --single and without --advertise, the member's address is only a placeholder.
void show_listening_address(const LocalNode& local, NodeStatus* member) {
  const bool is_placeholder = member->host == XCE_DEFAULT_HOST && member->port == XCE_DEFAULT_PORT;
  if (local.port() == 0 || (!is_placeholder && member->port != 0)) return;
  if (local.host() != "0.0.0.0" && local.host() != "::") member->host = local.host();
  member->port = local.port();
}

}  // namespace

ClusterStatus StatusReporter::cluster_status() const {
  ClusterStatus status;
  const consensus::RoleInfo& role = node_->role();
  const consensus::LogStatus log = replica_->log();
  status.commit = log.commit;
  status.last_index = log.last_index;
  status.heartbeat_ms = static_cast<uint32_t>(log.heartbeat_ms);
  status.election_timeout_ms = static_cast<uint32_t>(log.election_timeout_ms);
  const state::Lineage& lineage = state_->lineage();
  status.cluster_id = public_cluster_id(*state_, *replica_);
  status.founder_id = lineage.founder_id != 0 ? lineage.founder_id : status.cluster_id;
  status.restored_ms = lineage.restored_ms;
  status.node_id = node_->id();
  status.role = word(role.role);
  status.leader_id = role.leader;
  status.term = role.term;
  status.applied = std::max(log.applied, state_->applied());
  status.uptime_ms = static_cast<int64_t>((time_->now_us() - started_us_) / 1000);
  const auto stats = state_->stats();
  status.jobs_pending = stats.pending;
  status.jobs_running = stats.running;
  status.jobs_finished = stats.finished;
  status.sessions = stats.sessions;
  status.last_election_ms = node_->elections().last_ms;
  status.last_election_took_ms = node_->elections().last_took_ms;
  status.ready = node_->serving();
  status.version = version_text(state_->version());
  status.slurm_release = state_->slurm_release();
  status.cluster_name = state_->cluster_name();
  status.last_backup_ms = state_->last_backup_ms();
  status.disk = node_->disk();
  if (!node_->serving() || !scheduler_->gone()) status.scheduler = state_->scheduler().name;
  status.alarms = alarms_->list();
  status.nodes = replica_->nodes();
  for (NodeStatus& node : status.nodes) {
    if (node.id == node_->id()) {
      node.role = status.role;
      if (status.nodes.size() == 1) show_listening_address(*node_, &node);
    } else {
      node.role = node.id == role.leader ? "leader" : node.connected ? "follower" : "unknown";
    }
    if (!node.voter && node.role != "unknown") node.role = "joining";
  }
  return status;
}

std::string StatusReporter::trouble() const {
  const consensus::LogStatus log = replica_->log();
  std::string words = log.state_alarm;
  for (const std::string* const more :
       {&log.snapshot_trouble, &node_->shortage(), &time_->warning(), &reach_->warning()})
    if (!more->empty()) absl::StrAppend(&words, words.empty() ? "" : "; ", *more);
  return words;
}

Body StatusReporter::body_for(OpCode ask) const {
  ClusterStatus status = cluster_status();
  if (ask == OpCode::kClusterConf)
    return ClusterConf{std::move(status.nodes), status.heartbeat_ms, status.election_timeout_ms,
                       status.cluster_id};
  if (std::string words = trouble(); node_->disk_ok() && !words.empty())
    status.disk = std::move(words);
  for (const NodeStatus& node : status.nodes)
    status.alarms.insert(status.alarms.end(), node.alarms.begin(), node.alarms.end());
  return status;
}

}  // namespace xce::service
