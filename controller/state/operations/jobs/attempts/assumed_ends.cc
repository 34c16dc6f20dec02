#include "controller/state/operations/jobs/attempts/assumed_ends.h"

#include <cstdint>

#include "controller/state/operations/jobs/attempts/attempt_log.h"
#include "model/types/attempt_numbers.h"

namespace xce::state {

void note_assumed_end(ApplyContext& context, Job& job) {
  if (!context.tables.follows(rule::kLateResults) ||
      is_reachable(context.tables, job.allocs.front().host))
    return;
  edit_attempts(job, [&](AttemptLog& log) {
    // After a verdict, the script has no result of its own.
    log.assumed_ms = log.stopping_ms == 0 ? context.now_ms : 0;
    log.disturbed = job.steps != 0;
  });
}

void keep_assumption(const Job& ended, Job& job) {
  if (ended.attempts->assumed_ms == 0) return;
  edit_attempts(job, [&ended](AttemptLog& log) {
    log.assumed_ms = ended.attempts->assumed_ms;
    log.disturbed = ended.attempts->disturbed;
    log.assumed_allocs = ended.allocs.get();
  });
}

void note_refused_write(Tables& tables, JobId id, uint32_t attempt) {
  const Job* const job = tables.jobs.find(id);
  if (job != nullptr && job->attempts->assumed_ms != 0 && attempt_number(*job) == attempt)
    edit_attempts(tables.jobs.at(job->id), [](AttemptLog& log) { log.disturbed = true; });
}

}  // namespace xce::state
