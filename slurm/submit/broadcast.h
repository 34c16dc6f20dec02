// Copies a file to the hosts of a running job, for sbcast and srun --bcast. The file travels
// through the standard input of a step. I/O; main thread.
#ifndef XCE_SLURM_SUBMIT_BROADCAST_H_
#define XCE_SLURM_SUBMIT_BROADCAST_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "frontend/launch/tasks.h"
#include "frontend/session/session.h"

namespace xce::slurm {

struct Broadcast {
  JobId job = 0;
  std::string source;
  std::string destination;                // an absolute path of a file or directory
  std::vector<std::string> hosts;         // empty: all hosts of the job
  bool force = false;                     // replace an existing file
  bool preserve = false;                  // keep the modification time
  cli::Allocation* allocation = nullptr;  // of the job, if this process holds it
};

// On each host, the file appears complete or not at all. Aborted names the hosts that failed.
// The file is streamed, so only the hosts' disks limit its size.
absl::Status broadcast(cli::Session& session, const Broadcast& copy);

}  // namespace xce::slurm

#endif  // XCE_SLURM_SUBMIT_BROADCAST_H_
