// The resources of a job as Slurm's JSON documents (slurm/json) list them.
#ifndef XCE_SLURM_DISPLAY_JSON_H_
#define XCE_SLURM_DISPLAY_JSON_H_

#include <cstdint>
#include <string>
#include <vector>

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

}  // namespace xce::slurm

#endif  // XCE_SLURM_DISPLAY_JSON_H_
