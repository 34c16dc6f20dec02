// What a job inherits from the process that submits it. Every client collects it here. Any thread.
#ifndef XCE_SUBMISSION_INHERITANCE_INHERITANCE_H_
#define XCE_SUBMISSION_INHERITANCE_INHERITANCE_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "model/types/job.h"

namespace xce {

struct Inheritance {
  std::string directory;
  std::vector<std::string> environment;  // KEY=VALUE
  uint16_t umask = 022;
  std::string limits;  // see common/base/resource_limits.h
};

// That of this process. InvalidArgument, with a code, if its directory has been deleted. From
// outside the cluster (model/tunnel/login.h), the directory is the user's home there, and nothing
// that describes this machine is included.
absl::StatusOr<Inheritance> own_inheritance();

// Makes the job's directory absolute. One that begins with '~' is left for the controllers.
void inherit_directory(const std::string& directory, JobSpec* job);
// Fills in those that the job does not have. The limit on locked memory is left to the host, whose
// network may need it to be high.
void inherit_umask_and_limits(const Inheritance& from, JobSpec* job);
// Both of these, and the variables that the job does not set itself. The job must have a body.
void inherit(const Inheritance& from, JobSpec* job);

}  // namespace xce

#endif  // XCE_SUBMISSION_INHERITANCE_INHERITANCE_H_
