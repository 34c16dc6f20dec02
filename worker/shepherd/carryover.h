// What a shepherd keeps from its brief jobs for later ones: their empty cgroups. Not thread-safe.
#ifndef XCE_WORKER_SHEPHERD_CARRYOVER_H_
#define XCE_WORKER_SHEPHERD_CARRYOVER_H_

#include <cstdint>
#include <memory>
#include <string>

#include "worker/common/job_files.h"
#include "worker/shepherd/job_cgroup.h"
#include "worker/shepherd/shepherd.h"

namespace xce::worker {

class Carryover {
 public:
  // The cgroups for a job: the kept ones if its user and limits are the same, or else new ones.
  std::unique_ptr<JobCgroup> cgroup_for(const ShepherdSpec& spec, const CgroupName& name,
                                        const CgroupLimits& limits);
  // Keeps the cgroups of a job that completed, unless it left traces in them.
  void keep_cgroup(const ShepherdSpec& spec, uint64_t peak_memory_kb,
                   std::unique_ptr<JobCgroup> cgroup);

 private:
  std::unique_ptr<JobCgroup> cgroup_;
  std::string cgroup_user_;
};

}  // namespace xce::worker

#endif  // XCE_WORKER_SHEPHERD_CARRYOVER_H_
