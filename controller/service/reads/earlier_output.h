// Whether a job's worker can serve the output of an earlier attempt. PURE.
#ifndef XCE_CONTROLLER_SERVICE_READS_EARLIER_OUTPUT_H_
#define XCE_CONTROLLER_SERVICE_READS_EARLIER_OUTPUT_H_

#include "controller/state/state.h"
#include "model/types/command.h"

namespace xce::service {

// Returns why the output cannot be read, or an empty value. A worker before 0.6 would report it as
// empty.
CodedText earlier_output_refusal(const state::State& state, const Job& job, Stream stream);

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SERVICE_READS_EARLIER_OUTPUT_H_
