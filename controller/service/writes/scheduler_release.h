// The release that a scheduler needs to enforce what a request sets. An older scheduler would ignore
// the setting. PURE.
#ifndef XCE_CONTROLLER_SERVICE_WRITES_SCHEDULER_RELEASE_H_
#define XCE_CONTROLLER_SERVICE_WRITES_SCHEDULER_RELEASE_H_

#include "common/base/version.h"
#include "controller/state/state.h"
#include "model/types/command.h"
#include "model/types/daemon_release.h"

namespace xce::service {

DaemonRelease scheduler_release_for_op(const Op& op);
DaemonRelease scheduler_release_for_job(const JobSpec& spec);
// For the queues, accounts and QOS that exist. Visits all of them.
DaemonRelease scheduler_release_for_site(const state::State& state);

// Makes a placement outdated if a scheduler of `release` ignores a setting of the job's queue,
// accounts or QOS, so that the job keeps waiting. While any such setting exists, also removes the
// evictions, because they may be meant for such a job.
void void_decisions_of_older_scheduler(const state::State& state, ClusterVersion release,
                                       Dispatches* dispatches);

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SERVICE_WRITES_SCHEDULER_RELEASE_H_
