// Turns how a job's processes ended into its final state, exit code and message. To find out
// whether the job's output met a full disk, it asks the file systems, for a second at most.
#ifndef XCE_WORKER_SHEPHERD_OUTCOME_H_
#define XCE_WORKER_SHEPHERD_OUTCOME_H_

#include <cstdint>
#include <string>

#include "worker/lifecycle/job_end.h"
#include "worker/shepherd/job_cgroup.h"
#include "worker/common/job_files.h"

namespace xce::worker {

// Fills in the outcome, exit code, signal, reason and message.
void tell_outcome(const ShepherdSpec& spec, const Course& course, const JobCgroup& cgroup,
                  const std::string& stdout_file, const std::string& stderr_file, StatusExit* exit);

}  // namespace xce::worker

#endif  // XCE_WORKER_SHEPHERD_OUTCOME_H_
