// When the controllers give up a silent first host, they assume how its script ended. The script's
// own result corrects that when it arrives, unless the job has started again. PURE.
//
// A script that outlives the assumption finds its steps killed and its requests refused, so even
// exit code 0 then says nothing about its work. Such an attempt is `disturbed`.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_LATE_RESULTS_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_LATE_RESULTS_H_

#include <string>

#include "controller/state/tables/tables.h"

namespace xce::state {

// Applies a worker's report, if it corrects an assumed outcome. A repetition changes nothing.
void correct_assumed_end(ApplyContext& context, const std::string& host, const Report& report);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_LATE_RESULTS_H_
