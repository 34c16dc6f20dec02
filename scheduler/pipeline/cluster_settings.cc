#include "scheduler/pipeline/cluster_settings.h"

#include <cstddef>
#include <cstdint>

namespace xce::sched {
namespace {

Backfill backfill_of(const Scheduling& settings) {
  if (settings.backfill == "none") return Backfill::kNone;
  if (settings.backfill == "easy") return Backfill::kEasy;
  return settings.backfill == "conservative" ? Backfill::kConservative : Backfill::kShortest;
}

}  // namespace

OrderSettings order_settings_of(const Scheduling& settings) {
  OrderSettings order;
  order.smallest_first = settings.smallest_first;
  order.overdue_after_s = settings.overdue_after_s;
  order.weights = {settings.priority_weight_age,        settings.priority_weight_size,
                   settings.priority_weight_fair_share, settings.priority_weight_qos,
                   settings.priority_weight_queue,      settings.priority_max_age_s,
                   settings.priority_favor_small};
  return order;
}

void ClusterSettings::configure(PipelineOptions* options) {
  constexpr size_t kPastJobsOfFairShare = 20'000;
  const std::lock_guard<std::mutex> lock(mutex_);
  have_changed_ = false;
  options->round.backfill = backfill_of(current_);
  options->order = order_settings_of(current_);
  options->fair_share_half_life_ms = int64_t{current_.fair_share_half_life_s} * 1000;
  if (current_.fair_share_half_life_s != 0) options->session.past_jobs = kPastJobsOfFairShare;
  options->reasons.end_hopeless = current_.dead_dependencies == "end";
  options->accepts_settings = [this](const Scheduling& stored) { return accept(stored); };
}

bool ClusterSettings::have_changed() const {
  const std::lock_guard<std::mutex> lock(mutex_);
  return have_changed_;
}

bool ClusterSettings::accept(const Scheduling& stored) {
  const std::lock_guard<std::mutex> lock(mutex_);
  const bool had_initial = std::exchange(has_initial_, false);
  if (are_same(stored, current_)) return !have_changed_;
  if (had_initial) {
    log_(XCE_LOG_WARN,
         "this scheduler's initial scheduling settings differ from the cluster's, and have no "
         "effect; remove them, and change [scheduling] with 'xce config apply'");
  }
  log_(XCE_LOG_INFO, "joining again with the cluster's scheduling settings");
  current_ = stored;
  have_changed_ = true;
  return false;
}

void ClusterSettings::store_initial(client::Link* link) {
  PolicyControl control;
  {
    const std::lock_guard<std::mutex> lock(mutex_);
    if (!has_initial_) return;
    control.policy = policy_with(current_);
  }
  if (link->write(control) < 0) return;
  log_(XCE_LOG_INFO, "stored this scheduler's scheduling settings in the cluster's configuration");
}

}  // namespace xce::sched
