// Recognizes the format of a trace or of a list of hosts by its content, and reads it.
#ifndef XCE_SCHEDULER_TRACE_SIM_FORMATS_H_
#define XCE_SCHEDULER_TRACE_SIM_FORMATS_H_

#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "scheduler/trace_sim/trace.h"

namespace xce::sched {

// The result has at least one job. Errors name the file.
absl::StatusOr<Trace> parse_trace(std::string_view bytes, const std::string& file);
// The result has from 1 to kMaxSimulatedHosts hosts, with distinct names. `warnings` may be null.
absl::StatusOr<std::vector<TraceHost>> parse_trace_hosts(
    std::string_view bytes, const std::string& file, std::vector<std::string>* warnings = nullptr);

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_TRACE_SIM_FORMATS_H_
