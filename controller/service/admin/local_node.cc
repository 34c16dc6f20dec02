#include "controller/service/admin/local_node.h"

#include "spdlog/spdlog.h"

namespace xce::service {

// The time since the last message of the former leader. Its absence began then, not when it was
// detected.
uint64_t LocalNode::silence_ms(uint64_t leader) const {
  if (leader == id_) return 0;
  for (const NodeStatus& node : replica_->nodes())
    if (node.id == leader && node.last_contact_ms > 0)
      return static_cast<uint64_t>(node.last_contact_ms);
  return 0;
}

void LocalNode::set_role(const consensus::RoleInfo& role, uint64_t now_ms) {
  const consensus::RoleInfo before = std::exchange(role_, role);
  if (role.leader == 0 && before.leader != 0)
    leaderless_since_ms_ = now_ms - silence_ms(before.leader);
  if (role.leader == 0 || (before.leader == role.leader && before.term == role.term)) return;
  ++elections_.count;
  elections_.last_ms = time_->time_ms();
  elections_.last_took_ms =
      leaderless_since_ms_ == 0 ? 0 : static_cast<int64_t>(now_ms - leaderless_since_ms_);
  leaderless_since_ms_ = 0;
  spdlog::info("term {}: node {} leads", role.term, role.leader);
}

void LocalNode::set_failed(std::string why) {
  spdlog::critical(
      "{}. This controller is out of service until it is repaired; the other controllers keep "
      "running.",
      why);
  disk_ = std::move(why);
}

void LocalNode::set_shortage(std::string why) {
  if (why.empty() != shortage_.empty()) {
    if (why.empty())
      spdlog::info("enough memory is available again; accepting new jobs");
    else
      spdlog::error(
          "{}. New jobs are refused until some existing jobs end. Give the controller more memory",
          why);
  }
  shortage_ = std::move(why);
}

}  // namespace xce::service
