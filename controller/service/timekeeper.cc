#include "controller/service/timekeeper.h"

#include <utility>
#include <vector>

#include "spdlog/spdlog.h"

namespace xce::service {

Timekeeper::Timekeeper(Clock clock, uint64_t node_id, const consensus::Replica* replica)
    : clock_(std::move(clock)),
      node_id_(node_id),
      replica_(replica),
      cluster_clock_(clock_.wall_ms(), now_ms()) {}

void Timekeeper::compare_clocks() {
  std::vector<NodeClock> known;
  std::vector<int64_t> clocks;
  size_t voters = 0;
  for (const NodeStatus& node : replica_->nodes()) {
    const int64_t clock_ms = node.id == node_id_ ? clock_.wall_ms() : node.clock_ms;
    if (node.voter) ++voters;
    if (clock_ms == 0) continue;
    known.push_back({node.id, clock_ms});
    if (node.voter) clocks.push_back(clock_ms);
  }
  cluster_clock_.agree(std::move(clocks), voters, now_ms());
  std::string warning = agreed() ? wrong_clocks(known, time_ms()) : "";
  if (warning == warning_) return;
  warning_ = std::move(warning);
  if (warning_.empty())
    spdlog::info("the controllers' clocks agree again");
  else
    spdlog::warn("{}. Until the clocks agree, the cluster uses the time of the other controllers",
                 warning_);
}

}  // namespace xce::service
