// Slurm counts a job as running during its prolog. During its epilog it is COMPLETING, but its
// accounting record has ended and its CPUs are shown as free. No I/O.
#ifndef XCE_SLURM_DISPLAY_COMPLETING_H_
#define XCE_SLURM_DISPLAY_COMPLETING_H_

#include <cstdint>
#include <vector>

#include "model/types/host.h"
#include "model/types/job.h"
#include "slurm/display/host_rows.h"

namespace xce::slurm {

// The job or earlier attempt as sacct shows it. It starts at its placement, as its charge does.
Job as_accounted(Job job);
// Call before that. A job that is being stopped gets the state of its cause, as in Slurm. If it may
// restart, only its own commands see that state, because workflow managers would take it for final.
Job with_cause_of_stop(Job job, int64_t now_ms, bool is_own);

// The waiting tasks whose array is at its limit only because of an epilog. It omits those that
// were requeued behind other waiting tasks.
std::vector<Job*> tasks_behind_epilogs(std::vector<Job>* jobs);
// Gives such a task Slurm's reason: it waits for resources, or for a host of its queue.
void explain_by_hosts(const std::vector<HostRow>& rows, Job* task);

// Whether a job keeps a share of the host only because of an epilog on another host.
bool awaits_other_epilogs(const Host& host);
// Marks such hosts as planned if a job for several hosts is next in one of their queues.
void plan_hosts_after_epilogs(const std::vector<HostRow>& rows, std::vector<Job> jobs,
                              Facts* facts);

// Whether a job waits for an epilog on the host.
bool runs_epilog(const Host& host);
// The allocated CPUs without those of completing jobs.
uint32_t busy_cpus(const Host& host);

}  // namespace xce::slurm

#endif  // XCE_SLURM_DISPLAY_COMPLETING_H_
