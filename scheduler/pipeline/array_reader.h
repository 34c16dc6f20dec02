// Reads the indices of an array's tasks from the controllers, also of tasks that are archived.
#ifndef XCE_SCHEDULER_PIPELINE_ARRAY_READER_H_
#define XCE_SCHEDULER_PIPELINE_ARRAY_READER_H_

#include <optional>

#include "scheduler/pipeline/job_pages.h"
#include "scheduler/policy/view/array_indices.h"

namespace xce::sched {

// Empty indices if there is no such array, and nothing if the controllers cannot be asked now.
std::optional<ArrayIndices> read_array_indices(client::Link* link, JobId array_id,
                                               const LogFn& log);

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_PIPELINE_ARRAY_READER_H_
