// Which writes the site's submit filter sees, and what it needs to know from the state: it runs on
// other threads. PURE.
#ifndef XCE_CONTROLLER_SERVICE_WRITES_FILTER_REQUEST_H_
#define XCE_CONTROLLER_SERVICE_WRITES_FILTER_REQUEST_H_

#include <cstddef>

#include "controller/service/request.h"
#include "controller/state/state.h"

namespace xce::service {

// The filter runs once for each job of a requeue. Tasks of an array that ask for the same are one.
inline constexpr size_t kMaxFilteredJobs = 500;

// Submissions except for steps, modifications and requeues.
bool needs_filter(const Op& op);

// Fills in the default queue and account of a submission, and Request::filter_jobs and
// largest_memory_mb. False: a requeue names more than kMaxFilteredJobs.
bool prepare_for_filter(const state::State& state, Request* request);

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SERVICE_WRITES_FILTER_REQUEST_H_
