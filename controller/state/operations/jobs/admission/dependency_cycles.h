// Finds the changes of dependencies after which a job would wait for itself. PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_DEPENDENCY_CYCLES_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_DEPENDENCY_CYCLES_H_

#include <cstdint>

#include "controller/state/tables/tables.h"

namespace xce::state {

// Whether `count` tasks of `job` from the ID `first` on could never start with the dependencies of
// `spec`. Follows at most 1,000 dependencies, and none that has an alternative.
bool waits_for_itself(const Tables& tables, const JobSpec& spec, const Job& job, JobId first,
                      uint32_t count);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_DEPENDENCY_CYCLES_H_
