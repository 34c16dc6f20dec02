// An array has an ID that none of its tasks has. Where a request needs one job, that ID means the
// array's first task. PURE.
#ifndef XCE_CONTROLLER_SERVICE_ARRAY_IDS_H_
#define XCE_CONTROLLER_SERVICE_ARRAY_IDS_H_

#include <cstddef>
#include <vector>

#include "controller/state/state.h"
#include "model/types/command.h"
#include "model/types/job.h"

namespace xce::service {

// The first task's ID if `id` is an array's and that task is not archived. Otherwise `id`.
JobId job_meant(const state::State& state, JobId id);

// Applies job_meant() to the jobs that a control or a step names.
void name_first_tasks(const state::State& state, Op* op);

// The IDs to look up for these. Only the history can tell whether an archived ID is an array's, so
// the next ID is added, and drop_unasked() must be applied to the result.
std::vector<JobId> with_first_tasks(const state::State& state, std::vector<JobId> asked);

// Keeps the jobs that answer for one of the IDs, and returns how many it has dropped.
size_t drop_unasked(std::vector<JobId> asked, std::vector<Job>* jobs);

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SERVICE_ARRAY_IDS_H_
