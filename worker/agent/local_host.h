// This machine's disk and processes, for the supervisor.
#ifndef XCE_WORKER_AGENT_LOCAL_HOST_H_
#define XCE_WORKER_AGENT_LOCAL_HOST_H_

#include <memory>

#include "worker/agent/supervisor.h"
#include "worker/lifecycle/job_host.h"

namespace xce::worker {

std::unique_ptr<JobHost> make_local_host(const Supervisor::Options& options);

}  // namespace xce::worker

#endif  // XCE_WORKER_AGENT_LOCAL_HOST_H_
