#include "controller/state/operations/jobs/admission/queue_time.h"

#include <utility>

#include "controller/state/operations/jobs/attempts/attempt_log.h"
#include "controller/state/tables/tables.h"
#include "model/fit/time_limit.h"

namespace xce::state {
namespace {

// The job's queue if the job could run for longer than that allows, or else null.
const Queue* outlasted_queue(const Tables& tables, const JobSpec& spec) {
  const auto found = tables.queues.find(spec.queue);
  if (spec.step || found == tables.queues.end() || found->second.max_time_s == 0) return nullptr;
  const Queue& queue = found->second;
  return spec.time_limit_s == 0 || spec.time_limit_s > queue.max_time_s ? &queue : nullptr;
}

}  // namespace

void default_time_limit(ApplyContext& context, Job& job) {
  const fit::DefaultTime when = context.tables.default_time_of(job);
  if (!context.tables.follows(rule::kAdminTimeLimit) || when == fit::DefaultTime::kNever) return;
  const auto queue = context.tables.queues.find(job.spec.queue);
  if (queue == context.tables.queues.end()) return;
  const uint32_t limit_s = fit::default_time_s(queue->second, when);
  if (limit_s == 0) return;
  JobSpec spec = job.spec;
  spec.time_limit_s = limit_s;
  context.tables.jobs.set_spec(job, std::move(spec));
}

void keep_time_limits_of_04(ApplyContext& context) {
  JobTable& jobs = context.tables.jobs;
  for (const JobState state : {JobState::kPending, JobState::kHeld}) {
    for (const JobId id : jobs.of_state(state)) {
      context.count_progress();
      if (jobs.step_with(id) != nullptr) continue;
      if (outlasted_queue(context.tables, jobs.find(id)->spec) == nullptr) continue;
      Job& job = jobs.at(id);
      edit_attempts(job, [](AttemptLog& log) { log.admin_time_limit = true; });
      context.touch(job);
    }
  }
}

}  // namespace xce::state
