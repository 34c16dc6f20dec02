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
