// A submission becomes a job, or the tasks of an array under consecutive ids, which are one record
// while they wait. PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_COMMANDS_SUBMIT_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_COMMANDS_SUBMIT_H_

#include <optional>

#include "controller/state/tables/tables.h"

namespace xce::state {

// Adds the jobs, or refuses with E_XCE_PERM, E_XCE_INVALID, E_XCE_NOENT (queue), E_XCE_BUSY, or
// E_XCE_DUP_JOB (submit key).
Result submit(ApplyContext& context, const Command& command, const JobSpec& spec);

// Adds a job for a service, by the rules for a submission of its owner. Its request was accepted
// earlier by try_submit().
Result submit_replica(ApplyContext& context, const JobSpec& request);

// Only the controllers make a job a replica, so a copy of one is an ordinary job.
void drop_service_fields(JobSpec& spec);

// What submit() returns if the submit key has already made a job.
std::optional<Result> repeated_submission(const Tables& tables, const Identity& who, JobSpec spec);

// For a dry run: see State::try_submit().
Result try_submit(const Tables& tables, const Identity& who, int64_t now_ms, Job* job);

// Whether the modified request of a waiting job is well-formed. E_XCE_INVALID.
// `*workers_release` is a release that all workers are known to have, and spares the later jobs of a
// request a search of the hosts. It starts at 0.
Result check_change(const Tables& tables, const JobSpec& spec, ClusterVersion* workers_release);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_COMMANDS_SUBMIT_H_
