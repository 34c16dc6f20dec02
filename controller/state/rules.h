// Rules of the state machine that differ between releases. Controllers of several releases must apply
// an entry alike, so a new rule names the version of the cluster from which on it holds
// (docs/internals/storage.md). PURE.
#ifndef XCE_CONTROLLER_STATE_RULES_H_
#define XCE_CONTROLLER_STATE_RULES_H_

#include <cstddef>

#include "libxce/base/version.h"
#include "libxce/model/command.h"

namespace xce::state {

// Records of ended jobs that are kept; those that ended first depart, into the history. Enough for
// what is asked of jobs that have just ended (listing, requeue) and for daemons that were away for a
// moment.
inline constexpr size_t kMaxEndedJobs = 10000;
size_t max_ended_jobs(ClusterVersion version);

// 0.3: jobs and refusals tell why in a word, a signal is an event that ends nothing by itself, a
// running job can be held for later, and steps can wait for each other.
inline constexpr ClusterVersion kSlurmVersion = 3;
// The rules that are new in 0.4.
inline constexpr ClusterVersion kVersion04 = 4;
// The rules that are new in 0.5.
inline constexpr ClusterVersion kVersion05 = 5;
// Of one job, that run or wait.
constexpr size_t max_steps(ClusterVersion version) {
  return version < kSlurmVersion ? 1000 : 10'000;
}
// Takes out what an older controller would not have put there.
inline void keep_to(ClusterVersion version, Job* job) {
  if (version >= kSlurmVersion) return;
  job->why = Why::kNone;
  job->ended_by = 0;
}
inline void keep_to(ClusterVersion version, Result* result) {
  if (version < kSlurmVersion) result->why = Why::kNone;
}

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_RULES_H_
