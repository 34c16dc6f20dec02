// What a job asks of its hosts, and whether allocations, or the cluster, give it that. PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_JOBS_FITTING_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_JOBS_FITTING_H_

#include <cstddef>
#include <cstdint>
#include <vector>

#include "controller/state/operations/jobs/admission/job_shape.h"
#include "model/types/command.h"
#include "model/types/host.h"

namespace xce::state {

struct Tables;

// Hosts that one search for a job looks at, fewer with long lists of names. Beyond that, or when the
// command's work budget is spent, the job is assumed to fit.
inline constexpr size_t kMaxLooks = 10'000;

// Whether these are as many hosts and tasks as the job asks for.
bool has_shape(const std::vector<Alloc>& allocs, const JobSpec& spec);
// Whether the job may run on these hosts together: features, wanted and refused hosts, its queue's.
// The allocations must have the job's shape.
bool may_run_on(const Tables& tables, const JobSpec& spec, const std::vector<Alloc>& allocs);

// Whether what the job says of hosts can be understood; and if it must fit, whether any hosts of the
// cluster could ever run it. E_XCE_INVALID, with Result.why.
Result check_hosts(const Tables& tables, const JobSpec& spec, bool must_fit);
// The first half of that check, for only the texts that a modification has changed.
Result check_changed_hosts(const Tables& tables, const JobSpec& before, const JobSpec& spec);

// What the hosts lack for a job that does not fit, as one of the warnings of fit_warning().
CodedText shortage_of_hosts(const Tables& tables, const JobSpec& spec);
// Adds a pool whose hosts could take a part of the job if its maximum were not 0.
CodedText with_stopped_pool(const Tables& tables, const JobSpec& spec, const CodedText& refusal);

// A warning for an accepted job that the current hosts could never run; otherwise empty.
CodedText fit_warning(const Tables& tables, const JobSpec& spec);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_JOBS_FITTING_H_
