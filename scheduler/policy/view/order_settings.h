// The settings that decide the order of waiting jobs (order/ranking.h) and of victims. PURE.
#ifndef XCE_SCHEDULER_POLICY_VIEW_ORDER_SETTINGS_H_
#define XCE_SCHEDULER_POLICY_VIEW_ORDER_SETTINGS_H_

#include <cstdint>

namespace xce::sched {

// Slurm's multifactor priority. Each weight multiplies a factor from 0 to 1.
struct PriorityWeights {
  uint32_t age = 0, size = 0, fair_share = 0, qos = 0, queue = 0;
  int64_t max_age_s = int64_t{7} * 86'400;  // the wait at which the age factor reaches 1
  bool favor_small = false;

  bool any() const { return (age | size | fair_share | qos | queue) != 0; }
};

struct OrderSettings {
  // Jobs that are expected to use less go first, for a while (order/backlog.h).
  bool smallest_first = false;
  // The longest that later jobs may pass a job for their size, or use the part of a limit that it
  // needs (View::is_overdue()).
  int64_t overdue_after_s = int64_t{7} * 86'400;
  PriorityWeights weights;
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_VIEW_ORDER_SETTINGS_H_
