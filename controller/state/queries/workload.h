// Sums over the unfinished jobs, for metrics. PURE.
#ifndef XCE_CONTROLLER_STATE_QUERIES_WORKLOAD_H_
#define XCE_CONTROLLER_STATE_QUERIES_WORKLOAD_H_

#include <cstddef>
#include <vector>

#include "model/types/reply.h"

namespace xce::state {

struct Tables;

// Longer names, which only a cluster without accounts accepts, are shortened in WorkloadRow.
inline constexpr size_t kMaxWorkloadAccountBytes = 64;

// See State::workload().
std::vector<WorkloadRow> sum_workload(const Tables& tables, JobId after, JobId* next_after);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_QUERIES_WORKLOAD_H_
