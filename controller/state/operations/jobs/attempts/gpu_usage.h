// The use of an attempt's GPUs, and a queue's rules for idle GPUs. PURE.
// See "GPU usage" in docs/internals/attempts.md.
//
// Only a warning, its withdrawal and the order to stop make an event, because each event of a job
// goes to all of its hosts.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_GPU_USAGE_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_GPU_USAGE_H_

#include <string>

#include "controller/state/tables/tables.h"

namespace xce::state {

// Adds a worker's report with SiteEvent::kGpuUsage to its attempt, which may have just ended.
void add_gpu_usage(ApplyContext& context, const std::string& host, const Report& report);

// Applies the rules of the job's queue. The report comes from the primary, which has found that all
// of the attempt's GPUs were idle for `idle_s` (controller/service/monitors/idle_gpu_monitor.h). It
// is ignored unless its `last_busy_ms` is still the attempt's.
void judge_idle_gpus(ApplyContext& context, const Report& report);

// Whether the running script is being stopped for that, with the reason in `outcome_reason`.
bool is_stopped_for_idle_gpus(const Job& job);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_GPU_USAGE_H_
