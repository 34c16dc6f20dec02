// A controller that keeps few ended jobs, so that small test data have a history: linked before the
// libraries, whose own definition then takes no part.
#include "controller/state/compat/rules.h"

size_t xce::state::max_ended_jobs(ClusterVersion) { return 10; }
