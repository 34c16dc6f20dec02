// A step that runs several programs as one MPI world, each on hosts of its own: "srun a : b". PURE.
//
// Step::part_hosts lists the hosts of each part. A step has only one environment and one list of
// arguments, so what differs between its parts travels in extra entries of the environment, which
// only the job's owner can read. Each worker puts its own part in place before it starts anything.
#ifndef XCE_SUBMISSION_HETJOB_STEP_PARTS_H_
#define XCE_SUBMISSION_HETJOB_STEP_PARTS_H_

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "model/types/job.h"

namespace xce::hetjob {

struct StepPart {
  std::vector<std::string> options;  // of xce_step, in addition to those of the whole step
  std::vector<std::string> command;
  std::vector<std::string> env;
  std::string work_dir;
};

// The environment of a step with these parts. Entries that all of them have are stored once.
std::vector<std::string> pack_step_parts(const std::vector<StepPart>& parts);

// The part that runs on the host. Nothing: the step has no parts, or none there.
std::optional<size_t> step_part_on(const Step& step, const std::string& host);

// Turns the step's arguments for xce_step, its environment and its directory into those of one part.
void unpack_step_part(size_t part, std::vector<std::string>* args, std::vector<std::string>* env,
                      std::string* work_dir);

}  // namespace xce::hetjob

#endif  // XCE_SUBMISSION_HETJOB_STEP_PARTS_H_
