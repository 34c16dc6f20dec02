// The hosts that waiting jobs are about to get. A new scheduler has none, and the room then goes to
// the jobs in their order. PURE.
#ifndef XCE_SCHEDULER_POLICY_VIEW_BOOKINGS_H_
#define XCE_SCHEDULER_POLICY_VIEW_BOOKINGS_H_

#include <cstdint>
#include <map>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "model/types/types.h"
#include "scheduler/policy/hosts/gpu_choice.h"
#include "scheduler/policy/hosts/host_reservation.h"

namespace xce::sched {

struct Booking {
  NameId queue = 0;
  std::vector<std::pair<std::string, uint32_t>> hosts;  // in the order of ranks, with their tasks
  std::vector<std::string> vacated;                     // see Selection
  bool waits_for_ends = false;        // of running jobs, so that others may backfill
  bool awaits_reservation = false;    // it was promised for the time after one
  int64_t due_ms = 0;                 // by which its victims have left; 0: it has none
  std::map<size_t, GpuChoice> cards;  // by rank, for which its victims were chosen

  friend bool operator==(const Booking& a, const Booking& b) {
    return std::tie(a.queue, a.hosts, a.vacated, a.waits_for_ends) ==
           std::tie(b.queue, b.hosts, b.vacated, b.waits_for_ends);
  }
};

using Bookings = std::map<JobId, Booking>;

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_VIEW_BOOKINGS_H_
