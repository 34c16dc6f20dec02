// Scripts and steps that may still be running on a host, although their job has ended or the
// controllers have given them up. Each host lists its own in Host::unfenced. While a job has such a
// run, it is not restarted, and its automatic successors and its dependents wait. These rules apply
// from cluster version 0.5, and to dependents from 0.8. PURE.
//
// A run leaves the list when
//   - its worker reports its end,
//   - its lease has expired,
//   - its host has rebooted, or was fenced or removed, or
//   - its host's worker has been back for kKillRemainsMs. A worker kills such processes as soon as it
//     joins, but reports nothing about a run that it never launched.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_UNFENCED_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_UNFENCED_H_

#include <cstddef>
#include <cstdint>

#include "controller/state/tables/tables.h"

namespace xce::state {

inline constexpr int64_t kKillRemainsMs = 300'000;
inline constexpr size_t kMaxUnfencedPerHost = 20'000;  // beyond it, the oldest is forgotten

// Lists a script or step on its host. Does nothing before cluster version 0.5.
void note_unfenced(ApplyContext& context, const Job& script_or_step);
// Lists the lost host of a job that an older release marked as unfenced.
void note_unfenced_of_04(ApplyContext& context, const Job& job);

// The script or step with this record ID and attempt has stopped.
void fence_run(ApplyContext& context, Host& host, JobId record, uint32_t attempt);
// The host's leases have expired.
void fence_leased_runs(ApplyContext& context, Host& host);
// Nothing that was given up on the host can still be running.
void fence_host(ApplyContext& context, Host& host);
// Applies kKillRemainsMs. Runs with each tick.
void fence_returned_hosts(ApplyContext& context);

// Clears AttemptLog::unfenced of the jobs in ApplyContext::fenced that have no such run left.
void settle_fenced_jobs(ApplyContext& context);

// The other job with an unfenced run or a remaining step that a singleton must wait for, or 0.
JobId unfenced_namesake(const Tables& tables, const Job& job);

// Whether a step of the job is alive, or a part of it is unfenced.
bool may_still_run(const Tables& tables, JobId job);

struct AwaitedRun {
  JobId job = 0;             // 0: none
  bool by_all_tasks = true;  // false: only by the task with the same index
};
// An ended job with an unfenced run or a remaining step on which the waiting job `id` depends. An
// archived task no longer counts as a part of its array.
AwaitedRun unfenced_dependency(const Tables& tables, JobId id);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ATTEMPTS_UNFENCED_H_
