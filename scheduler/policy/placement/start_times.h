// The times at which a job with unequal shares may find room in a plan. PURE.
//
// Room grows with a later start, until the job would run into a planned start or a reservation. These
// moments divide the future into *stretches*, each of which can be searched by bisection.
#ifndef XCE_SCHEDULER_POLICY_PLACEMENT_START_TIMES_H_
#define XCE_SCHEDULER_POLICY_PLACEMENT_START_TIMES_H_

#include <cstdint>
#include <vector>

#include "scheduler/policy/hosts/host_profile.h"

namespace xce::sched {

using Stretch = std::vector<int64_t>;  // ascending, and not empty

// In ascending order, from from_ms on. Times at which all hosts together lack room are left out. It
// looks at eight gaps between a host's reservations that are long enough, both from the first time and
// from the last change of the hosts, and at the ends of 64 gaps in all.
std::vector<Stretch> start_times(const std::vector<HostProfile>& profiles, const Demand& asks,
                                 const Where& where, int64_t duration_ms, int64_t from_ms);

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_PLACEMENT_START_TIMES_H_
