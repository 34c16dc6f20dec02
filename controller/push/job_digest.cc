#include "controller/push/job_digest.h"

#include <memory>
#include <utility>

namespace xce::push {

bool may_launch(const Job& job) {
  return job.state == JobState::kStarting && job.desired != Desired::kKill;
}

Job digest_of(Job job) {
  job.spec.body = nullptr;
  job.spec.options.clear();
  if (job.allocs.size() > 1) job.allocs = {job.allocs.front()};
  if (job.spec.step != nullptr) {
    Step step;
    step.job = job.spec.step->job;
    step.attempt = job.spec.step->attempt;
    step.number = job.spec.step->number;
    job.spec.step = std::make_shared<const Step>(std::move(step));
  }
  if (!job.attempts->earlier.empty() || !job.attempts->kept_hosts.empty()) {
    AttemptLog log = job.attempts;
    log.earlier.clear();
    log.kept_hosts.clear();
    job.attempts = std::move(log);
  }
  return job;
}

}  // namespace xce::push
