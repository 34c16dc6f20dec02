#include "controller/state/operations/commands/origin.h"

#include <cstdint>

#include "model/codes/jobs.h"
#include "model/types/attempt_numbers.h"

namespace xce::state {

Result check_origin(const Tables& tables, const Command& command) {
  const uint32_t attempt = command.origin_attempt;
  if (attempt == 0 || command.who.role != Role::kUser) return {};
  const Job* const job = tables.jobs.find(command.origin_job);
  // The state no longer says how an archived job's attempts ended.
  if (job == nullptr && command.origin_job != 0 && command.origin_job < tables.jobs.next_id())
    return refuse(code::kOriginAttemptGivenUp(attempt, command.origin_job));
  if (job == nullptr || job->spec.step || job->spec.user != command.who.user) return {};
  const uint32_t newest = attempt_number(*job);
  if (attempt == newest && has_hosts(job->state)) return {};
  if (attempt > newest && job->restores == 0) return {};  // otherwise the lost cluster's
  // The last write of an attempt that ended normally may arrive after the report of that end.
  const bool replaced = attempt != newest || job->allocs.empty();
  if (!replaced && job->state != JobState::kLost && !job->attempts->unfenced) return {};
  return refuse(replaced ? code::kOriginAttemptReplaced(attempt, command.origin_job)
                         : code::kOriginAttemptGivenUp(attempt, command.origin_job));
}

}  // namespace xce::state
