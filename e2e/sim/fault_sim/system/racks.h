// The racks of a simulated cluster that has Feature::kRacks, and the check of placements in them.
//
// The first two thirds of the hosts are one rack, so its silence is a mass silence. Their workers
// report that location. The other hosts get theirs from the topology, which changes.
#ifndef XCE_E2E_SIM_FAULT_SIM_SYSTEM_RACKS_H_
#define XCE_E2E_SIM_FAULT_SIM_SYSTEM_RACKS_H_

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "e2e/sim/fault_sim/system/scene.h"

namespace xce::sim {

// Some instances of pools turn out to be here.
inline constexpr char kUnplannedRack[] = "spine/rack9";

// The setting of the worker on host n1, n2 and so on.
std::string own_location_of(const Setup& setup, int host);
// `choice` is any number. Choice 0 has no block sizes.
Topology make_topology(const Setup& setup, uint64_t choice);
// Gives some jobs options about racks. `choice` is any number.
void add_rack_options(uint64_t choice, uint32_t hosts, JobOptions* options);
// The hosts whose workers report the same location as this host's, starting with this one.
std::vector<std::string> rack_of(const Setup& setup, const std::string& host);
// Whether the racks of topology 0 can hold the job without the `dead` hosts.
bool fits_in_racks(const Setup& setup, const JobSpec& spec, const std::set<std::string>& dead);

// The job has just been placed. Uses neither the controller's nor the scheduler's code.
void check_racks(Scene& scene, const Job& job);

}  // namespace xce::sim

#endif  // XCE_E2E_SIM_FAULT_SIM_SYSTEM_RACKS_H_
