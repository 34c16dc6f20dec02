// Checks that no job enters a queue or starts against a rule of the site. The rules are read from
// the reference state, but are evaluated here without the controller's or the scheduler's code.
#ifndef XCE_E2E_SIM_FAULT_SIM_SYSTEM_ADMISSION_CHECKS_H_
#define XCE_E2E_SIM_FAULT_SIM_SYSTEM_ADMISSION_CHECKS_H_

#include <cstdint>
#include <vector>

#include "e2e/sim/fault_sim/system/scene.h"

namespace xce::sim {

// What a user's accepted request has decided about a job.
struct Decided {
  bool queue = false;       // that it is in its queue
  bool time_limit = false;  // its time limit
  bool account = false;     // that it counts against its account
  bool requeued = false;    // the request was a requeue
  bool for_owner = false;   // by a coordinator, so the owner's Unix groups are not checked
};
void check_admitted(Scene& scene, const Job& job, Decided decided);
// A user's submission or requeue of the job was accepted. Checks the request limit `jobs`.
void check_job_count(Scene& scene, const Job& job);

// The job's newest attempt has just been placed.
void check_placement(Scene& scene, JobFacts& job);
// Whether the account of `job`, or one above it, has had a guarantee that lets it preempt `victim`.
bool has_guarantee_over(const Scene& scene, const JobSpec& job, const JobSpec& victim);
// If the eviction has stopped its job: whether the waiting job had a right to that.
void check_eviction(Scene& scene, const Eviction& eviction);

// Whether a limit, a license, a budget or a stopped queue certainly keeps the pending job waiting.
bool is_held_by_limit(const Scene& scene, const Job& job);

// The account's CPU seconds so far.
uint64_t charged_cpu_s(const Scene& scene);
// The log entry that released these attempts charged `cpu_s` to the account.
void check_charge(Scene& scene, const std::vector<const AttemptFacts*>& released, uint64_t cpu_s);

// Whether the queue's users and groups exclude the job. Each user has a group of the same name.
bool excludes(const Queue& queue, const JobSpec& spec);

}  // namespace xce::sim

#endif  // XCE_E2E_SIM_FAULT_SIM_SYSTEM_ADMISSION_CHECKS_H_
