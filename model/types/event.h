// Events: what changed, for those who subscribed. Level triggered: each carries the new state.
// PURE.
#ifndef XCE_MODEL_TYPES_EVENT_H_
#define XCE_MODEL_TYPES_EVENT_H_

#include <string>
#include <variant>

#include "model/types/host.h"
#include "model/types/job.h"
#include "model/types/policy.h"

namespace xce {

struct JobRemoved {
  JobId id = 0;
  uint32_t tasks = 1;  // ids from `id` on
};
struct HostRemoved {
  std::string name;
};
struct QueueRemoved {
  std::string name;
};
struct ReservationRemoved {
  std::string name;
};
struct PolicyRemoved {
  Policy policy;  // its kind and names
};
struct SchedulerChanged {  // who is the active scheduler
  uint64_t epoch = 0;
  std::string name;
};
struct OutboxApplied {  // to the worker of that host
  std::string host;
  uint64_t seq = 0;
};

// A Job event carries the job with its body, so that the worker's push can hold it; other pushes
// leave it out.
using Event =
    std::variant<Job, JobRemoved, Host, HostRemoved, Queue, QueueRemoved, SchedulerChanged,
                 OutboxApplied, Reservation, ReservationRemoved, Policy, PolicyRemoved>;

}  // namespace xce

#endif  // XCE_MODEL_TYPES_EVENT_H_
