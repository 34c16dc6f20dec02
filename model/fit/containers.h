// Which hosts can run a job's container. The state machine and the scheduler both decide with these
// functions. PURE.
#ifndef XCE_MODEL_FIT_CONTAINERS_H_
#define XCE_MODEL_FIT_CONTAINERS_H_

#include "model/container/container_options.h"
#include "model/types/host.h"
#include "model/types/job.h"

namespace xce::fit {

// Also works on a job whose private fields have been removed.
inline bool needs_container_runtime(const JobOptions& options) {
  return options.hides_container || has_container(options);
}

// Older workers and a pool's future hosts report nothing, and are assumed to have a runtime.
inline bool has_container_runtime(const HostAttrs& host) { return !host.lacks_container_runtime; }

}  // namespace xce::fit

#endif  // XCE_MODEL_FIT_CONTAINERS_H_
