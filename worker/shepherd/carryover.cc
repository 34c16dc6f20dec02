#include "worker/shepherd/carryover.h"

#include <fcntl.h>
#include <unistd.h>

#include <utility>

#include "libxce/base/unique_fd.h"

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

void Carryover::add_result(const std::string& job_dir, int64_t due_ms) {
  results_.push_back({job_dir + "/" + kStatusFile, due_ms});
}

void Carryover::sync_results(int64_t now_ms) {
  for (; !results_.empty() && results_.front().due_ms <= now_ms; results_.pop_front()) {
    const UniqueFd status(open(results_.front().status_file.c_str(), O_RDONLY | O_CLOEXEC));
    if (status) fdatasync(status.get());
  }
}

}  // namespace xce::worker
