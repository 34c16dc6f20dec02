// What the trace simulator replays: jobs, the hosts that run them, and faults. PURE.
#ifndef XCE_SCHEDULER_TRACE_SIM_TRACE_H_
#define XCE_SCHEDULER_TRACE_SIM_TRACE_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "model/types/job.h"

namespace xce::sched {

// Any larger number in a trace is a mistake, and sums of such numbers do not overflow.
inline constexpr double kLargestTraceNumber = 1e12;
inline constexpr size_t kMaxSimulatedHosts = 1'000'000;

struct TraceJob {
  int64_t number = 0;      // as in the trace
  int64_t submit_s = 0;    // since the trace's beginning
  int64_t run_s = 0;       // how long it ran
  int64_t estimate_s = 1;  // its time limit, which is at least run_s; 0: none
  uint32_t cpus = 1;       // in total, in Trace::units_per_cpu
  int64_t user = -1;       // -1: unknown
  int64_t group = -1;      // likewise
  // If set, the job asks for exactly this instead of `cpus` anywhere.
  std::shared_ptr<const JobSpec> request = nullptr;
  // If not 0, the job asks for this many GPUs on the fewest hosts, with one CPU on each.
  uint32_t gpus = 0;
};

struct Trace {
  std::vector<TraceJob> jobs;  // by submission, then as in the trace
  uint32_t cpus = 0;           // MaxProcs, or else MaxNodes; 0: unknown
  uint32_t units_per_cpu = 1;  // 1000 if the trace has parts of CPUs
  bool has_times = true;       // false: it is only a list of requests
  size_t no_run_time = 0;      // jobs left out because their run time or CPUs are unknown
  size_t partial = 0;          // lines left out that describe a part of a job (status 2, 3 or 4)
  size_t no_estimate = 0;      // jobs whose run time is taken as the estimate
  size_t raised = 0;           // jobs that ran longer than asked for: their run time is taken
  std::vector<std::string> warnings;  // of lines that were probably misread
};

struct TraceHost {
  std::string name, location;
  uint32_t cpus = 0;
  uint64_t memory_mb = 0;
  std::vector<Gres> gres;
  std::vector<std::string> features;
  uint32_t weight = 0;
};

struct TraceFault {
  int64_t time_s = 0;  // since the first submission
  std::string host;
  bool repaired = false;
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_TRACE_SIM_TRACE_H_
