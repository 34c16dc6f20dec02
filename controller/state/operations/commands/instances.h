// The life of a pool's host, from the intent to start it until its instance is known to be gone.
// PURE. docs/internals/pools.md explains why these rules keep the promise.
//
//   start ──► starting ──join──► running ──► draining ──► stopping ──gone──► (removed)
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_COMMANDS_INSTANCES_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_COMMANDS_INSTANCES_H_

#include "controller/state/tables/tables.h"

namespace xce::state {

Result control_pools(ApplyContext& context, const Command& command, const PoolControl& control);

// Whether the worker may join as `host`, which is null if the cluster has no such host.
Result check_instance_join(const Host* host, const Join& join);
// Whether a drained host may take jobs again.
Result check_instance_resume(const ApplyContext& context, const Host& host);
// A worker has joined. Call it after the host's attributes have been stored.
void join_instance(ApplyContext& context, Host& host, const Join& join);

// Takes a pool's host out of the cluster. Its record stays until the provider confirms the stop.
void begin_stop(ApplyContext& context, Host& host, const CodedText& reason);

// Call it before a user drains or stops a host. If a pool is still starting that host, the start has
// failed: the scripts of Slurm's power saving report a lack of capacity in this way.
void fail_start(ApplyContext& context, const Host& host, const CodedText& error);

// Brings the instances of the changed hosts, their owners and their meters up to date with their
// jobs and drains. Runs at the end of each entry.
void follow_instances(ApplyContext& context);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_COMMANDS_INSTANCES_H_
