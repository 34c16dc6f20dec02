// What the next release changes, for tests of upgrades: linked before the libraries, whose own
// definitions then take no part. Its name is made of the file VERSION.
#include <variant>

#include "controller/state/compat/rules.h"
#include "common/base/version.h"
#include "model/wire/since.h"

namespace xce {

// A rule that has changed: fewer ended jobs are kept.
size_t state::max_ended_jobs(ClusterVersion version) {
  return version < own_version() ? kMaxEndedJobs : 50;
}

// A field that is new: the comment of a job.
ClusterVersion wire::version_needed(const xce::Op& op) {
  const auto* const job = std::get_if<xce::JobSpec>(&op);
  return job != nullptr && !job->comment.empty() ? own_version() : 0;
}

}  // namespace xce
