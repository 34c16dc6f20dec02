// Which questions the submit filter is asked about one request, and how its answers combine. PURE.
//
//   submission    the job; with --retry-memory also the job with the memory of its last retry
//   requeue       the same for each of Request::filter_jobs, but the filter cannot change them
//   modification  the changes
#ifndef XCE_CONTROLLER_FILTER_JUDGE_H_
#define XCE_CONTROLLER_FILTER_JUDGE_H_

#include <functional>
#include <string>

#include "controller/service/request.h"

namespace xce::service {

// Runs the filter once with this input, and applies its changes to `op`.
using RunFilter = std::function<FilterVerdict(const std::string& input, Op* op)>;

// The verdict on the whole request. Changes a submission as the filter asks.
FilterVerdict judge_request(Request* request, const RunFilter& run);

}  // namespace xce::service

#endif  // XCE_CONTROLLER_FILTER_JUDGE_H_
