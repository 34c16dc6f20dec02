#include "controller/state/operations/commands/origin.h"

#include <cstdint>

#include "xce/errnox.h"

namespace xce::state {

Result check_origin(const Tables& tables, const Command& command) {
  const uint32_t attempt = command.origin_attempt;
  if (attempt == 0 || !tables.follows(rule::kCheckOrigin) || command.who.role != Role::kUser)
    return {};
  const Job* const job = tables.jobs.find(command.origin_job);
  if (job == nullptr || job->spec.step || job->spec.user != command.who.user) return {};
  if (attempt > job->attempt || (attempt == job->attempt && has_hosts(job->state))) return {};
  // The last write of an attempt that ended normally may arrive after the report of that end.
  const bool replaced = attempt < job->attempt || job->allocs.empty();
  if (!replaced && job->state != JobState::kLost && !job->attempts->unfenced) return {};
  return refuse(E_XCE_STALE, "this request comes from attempt ", attempt, " of job ",
                command.origin_job, ", which ", replaced ? "has been replaced" : "was given up",
                "; if you are not inside that job, unset XCE_ATTEMPT");
}

}  // namespace xce::state
