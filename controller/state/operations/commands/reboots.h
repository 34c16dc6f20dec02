// Planned reboots. Each host has its own in Host::reboot. PURE.
//
//   waiting --idle, its turn--> issued --new boot ID--> checking --no fault--> none
//                                  +--timeout or error--> failed <--timeout--+
//
// A host has its turn while fewer than `at_once` hosts are issued, checking or failed. Failed hosts
// count, so that a bad kernel stops the plan.
//
// A worker gets the order only in the answer to a join, which names its boot ID. A new boot ID also
// completes a waiting reboot. So neither a late message nor a restored backup reboots a host twice.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_COMMANDS_REBOOTS_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_COMMANDS_REBOOTS_H_

#include "model/types/command.h"
#include "model/types/host.h"

namespace xce::state {

struct ApplyContext;

// Refuses fields that the control's action would ignore, and values out of range.
Result check_reboot_options(const HostControl& control);
// HostAction::kReboot or kCancelReboot. A refusal changes no host.
Result control_reboots(ApplyContext& context, const Identity& who, const HostControl& control);
// HostAction::kRebootOverdue.
void fail_overdue_reboot(ApplyContext& context, Host& host);
// The host is being resumed, which ends its reboot unless that is issued. Returns a notice, if any.
CodedText drop_reboot(ApplyContext& context, Host& host);
// The host's worker has joined. Returns the order that it must carry out, or 0.
Index follow_reboot(ApplyContext& context, Host& host, const Join& join, bool new_boot);
// Issues the reboots that are due. Runs at the end of each entry.
void issue_reboots(ApplyContext& context);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_COMMANDS_REBOOTS_H_
