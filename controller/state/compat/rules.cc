#include "controller/state/compat/rules.h"

namespace xce::state {

size_t max_ended_jobs(ClusterVersion) { return kMaxEndedJobs; }

}  // namespace xce::state
