// Which hosts can run a job's container. The state machine and the scheduler both decide with these
// functions. PURE.
#ifndef XCE_LIBXCE_FIT_CONTAINERS_H_
#define XCE_LIBXCE_FIT_CONTAINERS_H_

#include "libxce/container/container_options.h"
#include "libxce/model/host.h"
#include "libxce/model/job.h"

namespace xce::fit {

// Also works on a job whose private fields have been removed.
inline bool needs_container_runtime(const JobOptions& options) {
  return options.hides_container || has_container(options);
}

// Older workers and a pool's future hosts report nothing, and are assumed to have a runtime.
inline bool has_container_runtime(const HostAttrs& host) { return !host.lacks_container_runtime; }

}  // namespace xce::fit

#endif  // XCE_LIBXCE_FIT_CONTAINERS_H_
