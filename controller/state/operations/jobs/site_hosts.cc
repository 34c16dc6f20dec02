#include "controller/state/operations/jobs/site_hosts.h"

#include <algorithm>

#include "controller/state/operations/jobs/attempt_log.h"
#include "libxce/layout/job_hosts.h"

namespace xce::state {

void list_hosts_for_site(const Tables& tables, Job& job) {
  if (job.allocs.size() < 2 || !tables.follows(rule::kPrologsOnEveryHost)) return;
  const bool needed = std::any_of(job.allocs.begin(), job.allocs.end(), [&](const Alloc& alloc) {
    tables.count_progress();
    const HostAttrs& attrs = tables.hosts.find(alloc.host)->attrs;
    return attrs.has_prolog || attrs.has_epilog;
  });
  if (!needed) return;
  edit_attempts(job, [&job](AttemptLog& log) { log.job_hosts = layout::fold_hosts(job.allocs); });
  tables.count_progress(job.allocs.size());
}

}  // namespace xce::state
