// How costs grow with large steps, workflows, histories and queues. A benchmark that gets a wrong
// or incomplete answer returns an error instead of adding its row.
#ifndef XCE_BENCH_ROWS_GROWTH_H_
#define XCE_BENCH_ROWS_GROWTH_H_

#include "absl/status/status.h"
#include "bench/bench.h"

namespace xce::bench::growth {

// What "--only growth" selects. kill-big is in rows_queue.cc.
inline constexpr const char* kRows[] = {"wide-step",  "many-steps", "fan-in",
                                        "sacct-hour", "squeue",     "failover-start",
                                        "kill-big",   "privacy",    "turns"};

// Each of these does nothing unless the settings want one of its rows.
absl::Status wide_step(Run* run);      // rows_growth_steps.cc
absl::Status many_steps(Run* run);     // rows_growth_steps.cc
absl::Status fan_in(Run* run);         // rows_growth_fan_in.cc
absl::Status sacct_hour(Run* run);     // rows_growth_history.cc
absl::Status long_queue(Run* run);     // rows_growth_queue.cc: squeue and failover-start
absl::Status private_lists(Run* run);  // rows_growth_privacy.cc
absl::Status turns(Run* run);          // rows_turns.cc

inline void measure_all(Run* run) {
  for (auto* part : {wide_step, many_steps, fan_in, sacct_hour, long_queue, private_lists, turns})
    if (const absl::Status status = part(run); !status.ok()) run->failed(status.ToString());
}

}  // namespace xce::bench::growth

#endif  // XCE_BENCH_ROWS_GROWTH_H_
