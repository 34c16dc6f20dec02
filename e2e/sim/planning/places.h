// The places that the scheduler has planned for waiting jobs, and the room that they leave. PURE.
//
// The manual leaves the hosts of a place to the scheduler, and the times of later places depend on
// them. The checker therefore reads the places, and verifies them.
#ifndef XCE_E2E_SIM_PLANNING_PLACES_H_
#define XCE_E2E_SIM_PLANNING_PLACES_H_

#include <cstdint>
#include <string>
#include <vector>

#include "e2e/sim/planning/placements.h"

namespace xce::planning {

// What is set aside for a job on one host.
struct SetAside {
  JobId job = 0;
  std::string queue;
  Alloc share;  // without a host: licenses. Its entry "gpu" includes the cards of named types.
  bool is_exclusive = false;
  bool is_firm = false;        // room that is being made, or that goes with hosts of a pool
  int64_t from_ms = 0;         // when the victims are preempted
  int64_t start_ms = kNoTime;  // of the job, unless it is firm
  int64_t end_ms = kNoTime;
  std::vector<JobId> victims;
};
using Places = std::vector<SetAside>;

// A place need not name its cards, or say whether its CPUs are reserved ones.
enum class Case : uint8_t { kWorst, kBest };

// The placements with which the job can run from the world's time on, beside these places. Empty if
// it lacks licenses.
std::vector<Placement> placements_beside(const World& world, const Request& job,
                                         const Places& places, Case assumed);

}  // namespace xce::planning

#endif  // XCE_E2E_SIM_PLANNING_PLACES_H_
