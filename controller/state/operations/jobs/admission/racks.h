// Applies the rules of model/types/rack_rules.h to submissions and placements. PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_RACKS_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_RACKS_H_

#include <cstdint>
#include <vector>

#include "controller/state/tables/tables.h"
#include "model/types/host_choice.h"

namespace xce::state {

// With the compatibility 0.4, Slurm's --exclusive=topo means whole hosts while there are no racks.
void settle_exclusive_racks(const Tables& tables, JobSpec& spec);

// Refuses options that contradict each other or the topology.
Result check_rack_request(const Tables& tables, const JobSpec& spec);

// Why the racks could not hold the job even if they were idle. Empty if they might.
CodedText rack_shortage(const Tables& tables, const JobSpec& spec, const HostChoice& choice);

// Whether the job may have these hosts, which must exist, at that time.
bool racks_permit(const Tables& tables, const Job& job, const std::vector<Alloc>& allocs,
                  int64_t now_ms);

// Keep Tables::rack_holders up to date when a job gets or releases its hosts.
void hold_racks(Tables& tables, const Job& job);
void release_racks(Tables& tables, const Job& job);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_RACKS_H_
