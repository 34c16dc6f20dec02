// Adapts a demand to the jobs that have started since it was found. PURE.
//
// A plan gives new hosts to the first waiting jobs, and real rounds start just those meanwhile. If
// their hosts were dropped, a pool would never grow under a backlog of short jobs.
#ifndef XCE_SCHEDULER_POOLS_SUCCESSORS_H_
#define XCE_SCHEDULER_POOLS_SUCCESSORS_H_

#include <vector>

#include "scheduler/pools/demand.h"

namespace xce::sched {

// A host whose owner no longer waits goes to a waiting job that asks for no more, or is removed.
void pass_to_successors(const View& view, std::vector<NewHost>* hosts);

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POOLS_SUCCESSORS_H_
