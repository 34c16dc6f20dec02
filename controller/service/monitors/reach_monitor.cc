#include "controller/service/monitors/reach_monitor.h"

#include "absl/strings/str_cat.h"
#include "spdlog/spdlog.h"

namespace xce::service {
namespace {

constexpr uint64_t kRecentReportMs = 1000;  // a report this recent explains getting the role
constexpr uint64_t kWarningMs = 3600 * 1000;

}  // namespace

void ReachMonitor::on_became_primary(uint64_t now_ms) {
  stays_until_ms_ = now_ms + kStaysMs;
  // A report alone proves nothing: workers also probe the standbys while the primary is slow.
  if (!replica_->is_cut_off_confirmed()) return;
  if (last_report_.at_ms == 0 || now_ms - last_report_.at_ms >= kRecentReportMs) return;
  warning_ = absl::StrCat(
      "controller ", last_report_.primary,
      " handed the primary role over to this controller because ", last_report_.hosts,
      " hosts could not reach the old primary; check the old primary's network connection");
  spdlog::warn("{}", warning_);
}

void ReachMonitor::check(uint64_t now_ms) {
  reach_.set_spread(reconnect_spread_ms(*options_, state_->hosts().size()));
  const Reach::Count here = reach_.count(state_->hosts(), now_ms);
  if (!node_->serving()) {
    const consensus::RoleInfo& role = node_->role();
    if (here.cut_off == 0 || role.role != consensus::NodeRole::kFollower || role.leader == 0)
      return;
    last_report_ = {role.leader, here.cut_off, now_ms};
    replica_->tell_cut_off(static_cast<uint32_t>(here.cut_off));
    return;
  }
  if (now_ms < stays_until_ms_) return;
  if (now_ms - stays_until_ms_ > kWarningMs) warning_.clear();
  NodeStatus best;
  for (const NodeStatus& node : replica_->nodes())
    if (node.voter && node.connected && node.cut_off > best.cut_off) best = node;
  if (!Reach::better_there(here, best.cut_off)) return;
  stays_until_ms_ = now_ms + kStaysMs;
  spdlog::warn(
      "handing the primary role over to controller {}, because {} hosts can reach that controller "
      "but not this one. Only {} of {} hosts send heartbeats to this controller; check this "
      "controller's network connection",
      best.id, best.cut_off, here.heard, here.hosts);
  replica_->confirm_cut_off(best.id);
  replica_->transfer(best.id, [](const absl::Status& status) {
    if (!status.ok()) spdlog::warn("hand-over: {}", std::string(status.message()));
  });
}

}  // namespace xce::service
