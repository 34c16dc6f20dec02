// What a shepherd keeps from its brief jobs for later ones: their empty cgroups, and the duty to
// sync their results if the worker does not collect them. Not thread-safe.
#ifndef XCE_WORKER_SHEPHERD_CARRYOVER_H_
#define XCE_WORKER_SHEPHERD_CARRYOVER_H_

#include <cstdint>
#include <deque>
#include <memory>
#include <string>

#include "worker/shepherd/job_cgroup.h"
#include "worker/shepherd/job_files.h"
#include "worker/shepherd/shepherd.h"

namespace xce::worker {

class Carryover {
 public:
  Carryover() = default;
  ~Carryover() { sync_results(INT64_MAX); }
  Carryover(const Carryover&) = delete;
  Carryover& operator=(const Carryover&) = delete;

  // The cgroups for a job: the kept ones if its user and limits are the same, or else new ones.
  std::unique_ptr<JobCgroup> cgroup_for(const ShepherdSpec& spec, const CgroupName& name,
                                        const CgroupLimits& limits);
  // Keeps the cgroups of a job that completed without steps, unless it left traces in them.
  void keep_cgroup(const ShepherdSpec& spec, uint64_t peak_memory_kb,
                   std::unique_ptr<JobCgroup> cgroup);

  // Notes a result that was written without a sync.
  void add_result(const std::string& job_dir, int64_t due_ms);
  int64_t next_due_ms() const { return results_.empty() ? INT64_MAX : results_.front().due_ms; }
  // Syncs the results that are due. The worker removes a job's directory once the controllers have
  // its result, so normally nothing is left to sync.
  void sync_results(int64_t now_ms);

 private:
  struct Result {
    std::string status_file;
    int64_t due_ms;
  };

  std::unique_ptr<JobCgroup> cgroup_;
  std::string cgroup_user_;
  std::deque<Result> results_;
};

}  // namespace xce::worker

#endif  // XCE_WORKER_SHEPHERD_CARRYOVER_H_
