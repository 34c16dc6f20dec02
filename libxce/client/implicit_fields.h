// Fields that commands set although the user did not ask for them. When the controllers are too old
// for such a field, libxce leaves it out. Any other field that is too new makes the request fail.
#ifndef XCE_LIBXCE_CLIENT_IMPLICIT_FIELDS_H_
#define XCE_LIBXCE_CLIENT_IMPLICIT_FIELDS_H_

#include <cstdint>

#include "xce/client.h"

namespace xce::client {

enum ImplicitField : uint32_t {
  kImplicitLimits = 1U << 0,       // resource_limits of a Slurm job or of a step
  kImplicitLayout = 1U << 1,       // fill_hosts and whole_hosts of a Slurm job; Step::movable
  kImplicitOutputDirs = 1U << 2,   // create_output_dirs and always_truncate
  kImplicitComplete = 1U << 3,     // PolicyControl::complete
  kImplicitEnvironment = 1U << 4,  // Step::own_environment
  kImplicitStepShare = 1U << 5,    // Step::gpus, gpu_type and memory_mb
  kImplicitSubmitBound = 1U << 6,  // JobFilter::submitted_until_ms
  kImplicitLending = 1U << 7,      // JobControl::lend_cpus
  kImplicitGivenTasks = 1U << 8,   // tasks_given
};

inline constexpr uint32_t kImplicitByDefault = kImplicitLimits | kImplicitLayout |
                                               kImplicitOutputDirs | kImplicitComplete |
                                               kImplicitLending | kImplicitGivenTasks;

// Sets whether the context's later requests may lose `field`. Threads: any.
void set_implicit(xcecli_ctx_t ctx, ImplicitField field, bool implicit);

}  // namespace xce::client

#endif  // XCE_LIBXCE_CLIENT_IMPLICIT_FIELDS_H_
