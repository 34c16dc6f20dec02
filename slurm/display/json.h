// What --json prints: the documents of Slurm 22.05, as far as XCE knows what they tell. The rest of
// their keys are there with the values that Slurm gives when there is nothing to tell.
#ifndef XCE_SLURM_DISPLAY_JSON_H_
#define XCE_SLURM_DISPLAY_JSON_H_

#include <string>
#include <vector>

#include "slurm/display/host_rows.h"
#include "slurm/display/rows.h"

namespace xce::slurm {

std::string queue_json(const std::vector<JobRow>& rows);    // squeue: "jobs"
std::string account_json(const std::vector<JobRow>& rows);  // sacct: "jobs" with their "steps"
// sinfo: "nodes". One row a host and queue.
std::string host_json(const std::vector<HostRow>& rows);

}  // namespace xce::slurm

#endif  // XCE_SLURM_DISPLAY_JSON_H_
