// For a job that ends within 100 ms, forks, cgroups and disk syncs are most of the cost. XCE
// reduces them as follows:
// - The job's first process starts without waiting for the shepherd, unless the job has a lease, a
//   PAM session or a container.
// - After a job without a lease, the shepherd waits 100 ms to be reused for another job. Its
//   process is named `xce-idle` meanwhile.
// - On cgroup v1, the next job with the same user and limits reuses the cgroup. That job would be
//   charged for the files still cached there, so the cgroup is reused only if they total at most 4
//   MiB.
// - On cgroup v2, a cgroup cannot be renamed for reuse. The shepherd instead forks the job directly
//   into a new cgroup, which avoids a global kernel lock. This needs Linux 5.7, and is not done
//   with PAM.
// - The worker writes the results of several jobs with one sync, and does not wait for the
//   shepherds' own syncs. When many jobs end, it collects results for up to 20 ms.
#include "worker/shepherd/carryover.h"

#include <utility>

namespace xce::worker {
namespace {

// A cgroup keeps its peak and the charges for cached files, so this bounds what a job inherits.
constexpr uint64_t kMaxInheritedMemoryKb = 4096;

}  // namespace

std::unique_ptr<JobCgroup> Carryover::cgroup_for(const ShepherdSpec& spec, const CgroupName& name,
                                                 const CgroupLimits& limits) {
  if (cgroup_ != nullptr && name.step.empty() && cgroup_user_ == spec.job.spec.user &&
      cgroup_->rename_for(spec.cgroups, name.job, limits))
    return std::move(cgroup_);
  cgroup_.reset();
  return std::make_unique<JobCgroup>(spec.cgroups, name.job, name.step, limits);
}

void Carryover::keep_cgroup(const ShepherdSpec& spec, uint64_t peak_memory_kb,
                            std::unique_ptr<JobCgroup> cgroup) {
  if (peak_memory_kb > kMaxInheritedMemoryKb || !cgroup->can_be_renamed() ||
      cgroup->refused_a_process())
    return;
  cgroup_ = std::move(cgroup);
  cgroup_user_ = spec.job.spec.user;
}

}  // namespace xce::worker
