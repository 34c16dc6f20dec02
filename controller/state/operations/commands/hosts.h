// Hosts: joining, capacity, draining, loss. PURE.
//
//   UP           its worker is heard of
//   DRAINED      the same, but no job starts there: an operator wants it so, or its worker says
//                that it cannot (HostAttrs::fault). Also during a planned reboot (reboots.h)
//   UNREACHABLE  silent for the grace time: its jobs may well go on
//   GONE         silent for so long that the leases of its jobs with requeue have run out: they are
//                started elsewhere. The others count as running until the site timeout: see
//                lost_hosts.h. Also while a pool starts or stops the host (instances.h)
//
// A host's name belongs to the worker that joined with it first (HostAttrs::worker_id), until the
// host is removed.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_COMMANDS_HOSTS_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_COMMANDS_HOSTS_H_

#include <cstddef>

#include "model/types/command.h"
#include "model/types/host.h"

namespace xce::state {

struct ApplyContext;

inline constexpr size_t kMaxHostBytes = size_t{64} << 10;  // of what a host says of itself

Result join_host(ApplyContext& context, const Join& join);
// A lost host that is heard of again is up again.
void hear_from(ApplyContext& context, Host& host);
Result control_host(ApplyContext& context, const Command& command, const HostControl& control);
Result update_resvals(ApplyContext& context, const Command& command, const UpdateResvals& update);
Result lose_host(ApplyContext& context, const Command& command, const HostLost& lost);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_COMMANDS_HOSTS_H_
