// The line in a job's error output that says why the job was stopped.
#ifndef XCE_WORKER_SHEPHERD_STOP_NOTICE_H_
#define XCE_WORKER_SHEPHERD_STOP_NOTICE_H_

#include <ctime>
#include <string>

#include "worker/common/job_files.h"

namespace xce::worker {

// Returns the line, with its newline. Jobs submitted with Slurm's commands get Slurm's wording,
// which workflow tools search for.
std::string stop_notice(const ShepherdSpec& spec, StopCause cause, const HostFault& fault,
                        const std::tm& now);

// The same for a job that exceeded its memory limit.
std::string memory_notice(const ShepherdSpec& spec);

// Appends `line` to an existing file with the permissions of the job's user. A child process does
// the writing, so a file server that hangs delays the caller by at most 200 ms. Errors are ignored.
// The caller must be the job's shepherd, which kills that child with the job.
void append_notice(const ShepherdSpec& spec, const std::string& path, const std::string& line);

}  // namespace xce::worker

#endif  // XCE_WORKER_SHEPHERD_STOP_NOTICE_H_
