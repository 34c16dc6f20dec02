#include "controller/client_port/older_client.h"

#include "controller/service/writes/scheduler_release.h"
#include "controller/state/compat/rules.h"

namespace xce::service {

bool Recipient::is_older() const {
  return (role == Role::kScheduler || role == Role::kWorker) && release != 0 &&
         release < own_version();
}

std::optional<Job> job_for_older(const Job& job, const Recipient& recipient) {
  if (!recipient.is_older()) return std::nullopt;
  // A job whose options the scheduler would ignore waits for a newer scheduler.
  const bool must_wait = recipient.role == Role::kScheduler && job.state == JobState::kPending &&
                         scheduler_release_for_job(job.spec).version > recipient.release;
  // A daemon of 0.7 gives a job without a compatibility the meanings of 0.4. With slurm_rules, it
  // treats singleton arrays, time limits, reservations and suspensions as this release does.
  const bool needs_slurm_rules =
      recipient.release == state::kVersion07 && job.compatibility == Compatibility::kUnset;
  if (!must_wait && !needs_slurm_rules) return std::nullopt;
  Job seen = job;
  if (must_wait) seen.state = JobState::kHeld;
  if (needs_slurm_rules) seen.slurm_rules = true;
  return seen;
}

}  // namespace xce::service
