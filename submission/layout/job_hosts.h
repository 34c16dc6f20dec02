// Describes a whole job to the prolog and epilog on each of its hosts. All but the first host get
// only a digest of the job (controller/push/job_digest.h), so the controllers add the hosts in a
// short form, and the worker expands them. PURE.
#ifndef XCE_SUBMISSION_LAYOUT_JOB_HOSTS_H_
#define XCE_SUBMISSION_LAYOUT_JOB_HOSTS_H_

#include <cstddef>
#include <optional>
#include <string>

#include "model/types/job.h"

namespace xce::layout {

inline constexpr size_t kMaxJobHostsBytes = size_t{256} << 10;

// Empty if its texts would exceed kMaxJobHostsBytes.
JobHosts fold_hosts(const Allocation& allocs);

// The options from which the site's programs get variables.
JobOptions options_for_site(const JobOptions& options);

// The job as the site's programs on `host` see it, whether `record` is complete or a digest. It has
// no script, environment or earlier attempts, and `starts` omits the current attempt. Of the other
// hosts it may have only names, CPUs and tasks. Nothing: the record does not name all hosts.
std::optional<Job> job_for_site(const Job& record, const std::string& host);

}  // namespace xce::layout

#endif  // XCE_SUBMISSION_LAYOUT_JOB_HOSTS_H_
