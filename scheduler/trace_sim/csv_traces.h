// Traces of GPU clusters in CSV, recognized by their column names.
//
// Microsoft's ITP traces have submission_time, duration and num_gpu. Alibaba's 2023 trace has
// cpu_milli, memory_mib, num_gpu, gpu_milli, creation_time and deletion_time for tasks, and sn,
// cpu_milli, memory_mib, gpu and model for hosts. Errors name the file and the line.
#ifndef XCE_SCHEDULER_TRACE_SIM_CSV_TRACES_H_
#define XCE_SCHEDULER_TRACE_SIM_CSV_TRACES_H_

#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "scheduler/trace_sim/trace.h"

namespace xce::sched {

absl::StatusOr<Trace> parse_csv_jobs(std::string_view text, const std::string& file);
absl::StatusOr<std::vector<TraceHost>> parse_csv_hosts(std::string_view text,
                                                       const std::string& file,
                                                       std::vector<std::string>* warnings);

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_TRACE_SIM_CSV_TRACES_H_
