// What the controllers, the workers and the commands share of the verdict protocol
// (e2e/sim/verdict/README.md). PURE.
#ifndef XCE_MODEL_TYPES_VERDICTS_H_
#define XCE_MODEL_TYPES_VERDICTS_H_

#include "model/types/job.h"

namespace xce {

// Whether the job runs a script, and the script's shepherd has not yet reported a stop or an end.
inline bool lacks_verdict(const Job& job) {
  return job.by_verdict && has_hosts(job.state) && job.spec.options->launch == Launch::kProgram &&
         job.attempts->stopping_ms == 0 && job.attempts->outcome == JobState::kPending;
}

// Whether such a job has been ordered to stop. Its script must not notice that before its shepherd.
inline bool awaits_verdict(const Job& job) {
  return job.desired == Desired::kKill && lacks_verdict(job);
}

// Whether a step's time limit is the one that it asked for, and not the rest of its job's.
inline bool has_own_time_limit(const JobSpec& step) {
  return step.step->own_time_limit_s == step.time_limit_s;
}

// The run time before which a step does not time out. The limit that it has inherited may be
// outdated, so a step of a script keeps only its own until the script is out of time.
inline uint32_t earliest_timeout_s(const Job& step) {
  if (!step.by_verdict || step.attempts->stopping_ms != 0) return 0;
  const uint32_t own_s = step.spec.step->own_time_limit_s;
  return own_s != 0 ? own_s : UINT32_MAX;
}

}  // namespace xce

#endif  // XCE_MODEL_TYPES_VERDICTS_H_
