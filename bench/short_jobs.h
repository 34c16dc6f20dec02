// Rate and CPU time of many `true` jobs on one worker, beside HyperQueue, Slurm and xargs.
#ifndef XCE_BENCH_SHORT_JOBS_H_
#define XCE_BENCH_SHORT_JOBS_H_

#include "bench/bench.h"

namespace xce::bench {

// Jobs that four clients submit one by one.
void measure_short_jobs(Run* run, Cluster* cluster);
// The tasks of one array.
void measure_short_array(Run* run, Cluster* cluster);

}  // namespace xce::bench

#endif  // XCE_BENCH_SHORT_JOBS_H_
