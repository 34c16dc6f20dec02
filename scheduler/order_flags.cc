#include "scheduler/order_flags.h"

#include "common/base/flag_values.h"

namespace xce::sched {
namespace {

constexpr int64_t kCenturyS = 3'153'600'000;

void add_weight_flags(CLI::App* app, PriorityWeights* weights) {
  const auto add = [app](const std::string& name, uint32_t& weight, const std::string& factor) {
    app->add_option("--priority-weight-" + name, weight,
                    "weight of " + factor + " in the job's priority")
        ->check(in_range(int64_t{0}, int64_t{UINT32_MAX}))
        ->capture_default_str();
  };
  add("age", weights->age, "the time that a job has waited");
  add("size", weights->size, "a job's hosts and CPUs");
  add("fair-share", weights->fair_share, "the fair share of a job's user");
  add("qos", weights->qos, "the priority of a job's QOS");
  add("queue", weights->queue, "the priority factor of a job's queue");
  app->add_option("--priority-max-age-s", weights->max_age_s,
                  "seconds of waiting after which a job has the full weight of age")
      ->check(in_range(int64_t{0}, kCenturyS))
      ->capture_default_str();
  app->add_flag("--priority-favor-small", weights->favor_small,
                "give the weight of size to small jobs instead of large ones");
}

void add_preemption_flags(CLI::App* app, OrderSettings* order) {
  app->add_flag("--preempt-for-limits", order->preempt_for_limits,
                "let a job that waits for a limit preempt jobs that count against that limit");
  app->add_flag("--preempt-least-harm", order->preempt_least_harm,
                "preempt jobs last that do not restart, or whose account would fall below its "
                "guarantee");
  app->add_flag("--guarantees-count-only-gpus", order->guarantees_count_only_gpus,
                "count a job against guaranteed GPUs with only its GPUs, whatever CPUs and memory "
                "it takes");
}

}  // namespace

void add_order_flags(CLI::App* app, OrderFlags* flags) {
  app->add_option("--backfill", flags->backfill,
                  "backfill policy: none, easy (never delay the first pending job), shortest (the "
                  "same, and short jobs backfill first) or conservative (never delay any "
                  "higher-priority job)")
      ->check(one_of({"none", "easy", "shortest", "conservative"}))
      ->capture_default_str();
  app->add_flag("--smallest-first", flags->order.smallest_first,
                "among jobs of equal priority, start those first that are expected to use the "
                "least");
  app->add_option(
         "--overdue-after-s", flags->order.overdue_after_s,
         "longest time, in seconds, for which later jobs may use the part of a limit that a "
         "job needs, or pass it with --smallest-first")
      ->check(in_range(int64_t{0}, kCenturyS))
      ->capture_default_str();
  app->add_option("--fair-share-half-life-s", flags->fair_share_half_life_s,
                  "half-life of fair-share usage, in seconds (one week is 604800); 0 turns fair "
                  "share off, so jobs are first come, first served")
      ->check(in_range(int64_t{0}, kCenturyS))
      ->capture_default_str();
  add_weight_flags(app, &flags->order.weights);
  add_preemption_flags(app, &flags->order);
}

absl::Status check_order_flags(const OrderFlags& flags) {
  const PriorityWeights& weights = flags.order.weights;
  if (weights.fair_share != 0 && flags.fair_share_half_life_s == 0) {
    return absl::InvalidArgumentError(
        "--priority-weight-fair-share needs fair share; set --fair-share-half-life-s");
  }
  if (flags.order.smallest_first && weights.any()) {
    return absl::InvalidArgumentError(
        "--smallest-first cannot be combined with priority weights; use --priority-weight-size "
        "and --priority-favor-small instead");
  }
  return absl::OkStatus();
}

}  // namespace xce::sched
