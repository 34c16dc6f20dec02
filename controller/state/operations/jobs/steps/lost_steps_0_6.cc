#include "controller/state/operations/jobs/steps/lost_steps_0_6.h"

#include <algorithm>

#include "controller/state/operations/jobs/attempts/attempt_log.h"

namespace xce::state {
namespace {

// Twice the usual error of a worker's times. A script that exits later than this may have learned
// of the order from the controllers, even if its worker has not.
constexpr int64_t kClockMarginMs = 100;

bool is_needed_by_script(const Tables& tables, const JobSpec& step, const Job& owner) {
  return tables.follows(rule::kLostSteps) && !owner.by_verdict &&
         step.options->launch != Launch::kHold && owner.spec.options->launch == Launch::kProgram &&
         !script_has_ended(owner);
}

bool has_loss_by(const Job& record, int64_t time_ms) {
  return record.attempts->outcome_ms != 0 && record.attempts->outcome_ms <= time_ms;
}

void keep_earliest_loss(ApplyContext& context, Job& record, int64_t time_ms) {
  if (has_loss_by(record, time_ms)) return;
  edit_attempts(record, [time_ms](AttemptLog& log) { log.outcome_ms = time_ms; });
  context.touch(record);
}

}  // namespace

void note_lost_step(ApplyContext& context, const JobSpec& step, JobId job) {
  Job& owner = context.tables.jobs.at(job);
  if (is_needed_by_script(context.tables, step, owner))
    keep_earliest_loss(context, owner, context.now_ms);
}

void note_stopped_step(ApplyContext& context, Job& step) {
  const Job& owner = *context.tables.jobs.find(step.spec.step->job);
  if (is_needed_by_script(context.tables, step.spec, owner) && !was_cancelled_alone(step, owner))
    keep_earliest_loss(context, step, context.now_ms);
}

void settle_stopped_step(ApplyContext& context, const Job& step) {
  if (step.attempts->outcome_ms == 0 || step.state == JobState::kCompleted) return;
  Job& owner = context.tables.jobs.at(step.spec.step->job);
  if (is_needed_by_script(context.tables, step.spec, owner))
    keep_earliest_loss(context, owner, step.attempts->outcome_ms);
}

bool was_cancelled_alone(const Job& step, const Job& job) {
  return step.attempts->stop == StopCause::kCancelled &&
         job.attempts->stop != StopCause::kCancelled;
}

bool ended_after_lost_step(const JobTable& jobs, const Job& job, int64_t end_ms, bool before_stop) {
  if (job.desired != Desired::kKill || script_has_ended(job)) return false;
  const IdSet& steps = jobs.steps_of(job.id);
  return has_loss_by(job, end_ms) || std::any_of(steps.begin(), steps.end(), [&](JobId id) {
           const Job& step = *jobs.find(id);
           const bool unaffected = before_stop && has_hosts(step.state) &&
                                   step.allocs.front().host == job.allocs.front().host;
           return step.spec.step->attempt == job.attempt &&
                  has_loss_by(step, unaffected ? end_ms - kClockMarginMs : end_ms);
         });
}

}  // namespace xce::state
