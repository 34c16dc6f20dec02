// Slurm's commands describe a job's request in its environment when they submit it. An update, a
// submit filter, a queue or a retry with more memory can change that request later. PURE.
#ifndef XCE_WORKER_AGENT_REQUEST_VARIABLES_H_
#define XCE_WORKER_AGENT_REQUEST_VARIABLES_H_

#include <string>
#include <vector>

#include "model/types/job.h"

namespace xce::worker {

// Corrects the variables for tasks, CPUs per task and memory in `env`. `request` is the job's
// as the controllers have it, not this host's share.
void refresh_request_variables(const JobSpec& request, std::vector<std::string>* env);

}  // namespace xce::worker

#endif  // XCE_WORKER_AGENT_REQUEST_VARIABLES_H_
