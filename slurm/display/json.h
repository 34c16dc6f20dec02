// The JSON documents of Slurm 22.05, and the values that they share with later ones (slurm/json).
// Keys for which XCE has no value have Slurm's empty value.
#ifndef XCE_SLURM_DISPLAY_JSON_H_
#define XCE_SLURM_DISPLAY_JSON_H_

#include <cstdint>
#include <string>
#include <vector>

#include "slurm/display/host_rows.h"
#include "slurm/display/rows.h"

namespace xce::slurm {

// An amount of a "trackable resource".
struct Tres {
  std::string type, name;  // "cpu" and "", or "gres" and "gpu"
  int id = 0;
  uint64_t count = 0;
};
Tres tres_named(const std::string& name, uint64_t count);  // "cpu", "gres/gpu"
// The same resources as in sacct's columns AllocTRES and ReqTRES.
std::vector<Tres> allocated_tres(const JobRow& row);
std::vector<Tres> requested_tres(const JobRow& row);
Job without_allocation(Job job);

std::string queue_json(const std::vector<JobRow>& rows);    // squeue: "jobs"
std::string account_json(const std::vector<JobRow>& rows);  // sacct: "jobs" with their "steps"
// sinfo: "nodes". One row a host and queue.
std::string host_json(const std::vector<HostRow>& rows);

}  // namespace xce::slurm

#endif  // XCE_SLURM_DISPLAY_JSON_H_
