// The modes of backfill (Lifka, "The ANL/IBM SP scheduling system", 1995; Mu'alem and Feitelson,
// "Utilization, predictability, workloads, and user runtime estimates in scheduling the IBM SP2
// with backfilling", 2001). PURE.
#ifndef XCE_SCHEDULER_POLICY_PLACEMENT_BACKFILL_H_
#define XCE_SCHEDULER_POLICY_PLACEMENT_BACKFILL_H_

#include <cstdint>

namespace xce::sched {

// What may happen while the first job in line waits for hosts.
enum class Backfill : uint8_t {
  kNone,          // nothing: strictly first come, first served
  kEasy,          // jobs start that do not delay the first in line
  kShortest,      // the same, and of those the shortest go first
  kConservative,  // jobs start that delay none of those before them
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_PLACEMENT_BACKFILL_H_
