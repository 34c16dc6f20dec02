#include "controller/service/time/timekeeper.h"

#include <cstdlib>
#include <utility>
#include <vector>

#include "spdlog/spdlog.h"

namespace xce::service {

Timekeeper::Timekeeper(Clock clock, uint64_t node_id, const consensus::Replica* replica)
    : clock_(std::move(clock)),
      node_id_(node_id),
      replica_(replica),
      cluster_clock_(clock_.wall_ms(), now_ms()),
      steady_(clock_.load_anchor ? clock_.load_anchor() : std::nullopt),
      saved_anchor_ms_(steady_.anchor_ms()) {}

void Timekeeper::follow_entry(int64_t time_ms, int64_t clock_offset_ms, uint64_t now_ms) {
  steady_.follow(time_ms - clock_offset_ms, cluster_clock_.is_present(time_ms, now_ms), now_ms);
  follow(time_ms, now_ms);
}

void Timekeeper::on_new_entry(int64_t time_ms, uint64_t now_ms) {
  if (cluster_clock_.is_latest(time_ms, now_ms)) steady_.drop_anchor();
}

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
  const uint64_t now = now_ms();
  cluster_clock_.agree(std::move(clocks), voters, now, steady_.expected_ms(now));
  const int64_t offset_ms = steady_.offset_ms();
  const int64_t shown_ms = cluster_clock_.time_ms(now);
  if (cluster_clock_.is_present(shown_ms, now)) steady_.measure(shown_ms, now);
  if (const int64_t step_s = (steady_.offset_ms() - offset_ms) / 1000; step_s != 0) {
    spdlog::warn(
        "the controllers' clocks were set {} by {} seconds; the times of jobs move with them",
        step_s > 0 ? "forward" : "back", std::abs(step_s));
  }
  constexpr int64_t kAnchorToleranceMs = 250;
  if (const auto anchor_ms = steady_.anchor_ms();
      anchor_ms && clock_.save_anchor &&
      (!saved_anchor_ms_ || std::abs(*anchor_ms - *saved_anchor_ms_) > kAnchorToleranceMs)) {
    clock_.save_anchor(*anchor_ms);
    saved_anchor_ms_ = anchor_ms;
  }
  std::string warning = agreed() ? wrong_clocks(known, shown_ms) : "";
  if (warning == warning_) return;
  warning_ = std::move(warning);
  if (warning_.empty())
    spdlog::info("the controllers' clocks agree again");
  else
    spdlog::warn("{}. Until the clocks agree, the cluster uses the time of the other controllers",
                 warning_);
}

}  // namespace xce::service
