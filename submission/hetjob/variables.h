// The variables that describe the parts of a heterogeneous job, such as SLURM_NTASKS_HET_GROUP_1.
// An entry is NAME=VALUE. PURE.
#ifndef XCE_SUBMISSION_HETJOB_VARIABLES_H_
#define XCE_SUBMISSION_HETJOB_VARIABLES_H_

#include <cstddef>
#include <string>
#include <vector>

namespace xce::hetjob {

// A command asks a worker for another value of one of the worker's own variables by putting this before
// the name: a step in some parts of a job sees only their hosts.
inline constexpr char kOverridePrefix[] = "XCE_SET_";

// Precedes the name of a part's variable that Slurm does not set, but that srun needs. An empty
// value says that the plain variable does not describe this part.
inline constexpr char kHiddenPrefix[] = "XCE_PART_";

// The names of a variable of one part: with _HET_GROUP_, and with the older _PACK_GROUP_.
std::vector<std::string> names_for_part(const std::string& name, size_t part);

// The environment as seen by one part. Its own variables replace those that describe the first part,
// except for the job's ID.
std::vector<std::string> environment_of_part(const std::vector<std::string>& env, size_t part);

}  // namespace xce::hetjob

#endif  // XCE_SUBMISSION_HETJOB_VARIABLES_H_
