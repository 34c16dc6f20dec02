#include "controller/client_port/older_client.h"

#include "controller/service/writes/scheduler_release.h"

namespace xce::service {

bool Recipient::is_older() const {
  return role == Role::kScheduler && release != 0 && release < own_version();
}

std::optional<Job> job_for_older(const Job& job, const Recipient& recipient) {
  if (!recipient.is_older()) return std::nullopt;
  // A job whose options the scheduler would ignore waits for a newer scheduler.
  if (job.state != JobState::kPending ||
      scheduler_release_for_job(job.spec).version <= recipient.release)
    return std::nullopt;
  Job seen = job;
  seen.state = JobState::kHeld;
  return seen;
}

const std::vector<Policy>& policies_for(const Recipient& recipient, const std::vector<Policy>& all,
                                        std::vector<Policy>* copy) {
  if (recipient.release == 0 || recipient.release >= version_of("0.8")) return all;
  for (const Policy& policy : all) {
    if (policy.kind != PolicyKind::kScheduling) copy->push_back(policy);
  }
  return *copy;
}

}  // namespace xce::service
