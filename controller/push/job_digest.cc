#include "controller/push/job_digest.h"

#include <memory>
#include <utility>

namespace xce::push {

bool may_launch(const Job& job) {
  return job.state == JobState::kStarting && job.desired != Desired::kKill;
}

Job without_step_lists(Job step) {
  const Step& from = *step.spec.step;
  step.spec.step = std::make_shared<const Step>(Step{
      from.job, {}, from.attempt, from.array_id, from.array_index, from.number, {}, from.share});
  return step;
}

Job digest_of(Job job) {
  job.spec.body = nullptr;
  job.spec.options.clear();
  if (job.allocs.size() > 1) job.allocs = {job.allocs.front()};
  if (job.spec.step != nullptr) job = without_step_lists(std::move(job));
  if (!job.attempts->earlier.empty() || !job.attempts->kept_hosts.empty()) {
    AttemptLog log = job.attempts;
    log.earlier.clear();
    log.kept_hosts.clear();
    job.attempts = std::move(log);
  }
  return job;
}

}  // namespace xce::push
