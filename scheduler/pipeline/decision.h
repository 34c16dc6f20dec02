// What the planner hands to the publisher: one command's worth of starts, evictions or reasons.
#ifndef XCE_SCHEDULER_PIPELINE_DECISION_H_
#define XCE_SCHEDULER_PIPELINE_DECISION_H_

#include <cstdint>
#include <new>
#include <vector>

#include "model/types/command.h"

namespace xce::sched {

struct Decision {
  uint64_t epoch = 0;
  std::vector<Dispatch> dispatches;  // already started in the view
  std::vector<Eviction> evictions;   // already noted in the view; when dispatches is empty
  std::vector<PendReason> reasons;   // when both are
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_PIPELINE_DECISION_H_
