// The privileges and names of callers. PURE.
#ifndef XCE_CONTROLLER_STATE_TABLES_IDENTITY_H_
#define XCE_CONTROLLER_STATE_TABLES_IDENTITY_H_

#include <string>

#include "common/base/version.h"
#include "model/access/roles.h"
#include "model/types/command.h"

namespace xce::state {

// Whether this caller may do an administrator's work: root, a user with that role, the primary
// itself, the apiserver, the scheduler.
bool is_privileged(const Identity& who);
// Whether the table of rights gives this caller the right over everything.
bool has_right(const Identity& who, authz::Right right);
// The right that an operation on the site needs.
authz::Right right_for(const PolicyControl& control);
authz::Right right_for(const InstanceChange& change);
// Whether queues and accounts admit this caller's jobs without asking whose they are. The apiserver
// and administrators other than root submit as the users that they are.
bool is_exempt(const Identity& who);
// Whether a user's limits of connections, watches and requests bind this caller: a person who is no
// administrator.
bool is_limited(const Identity& who);

// The refusal for a caller who is blocked, or whose portal is; otherwise nothing.
CodedText refusal_if_blocked(const AccessPolicy& policy, const Identity& who);

// The name of a caller who is root on a worker's machine, but has no certificate of their own.
inline constexpr char kRootOnWorker[] = "root on a worker";
// Such a caller changes nothing, but sees what the worker's key would show anyway.
inline bool is_root_on_worker(const Identity& who) {
  return who.voucher == Role::kWorker && who.user == kRootOnWorker;
}

// Whose share a request of this identity uses up: a user's name; of a daemon "worker:n1".
std::string owner_of(const Identity& who);

// "alice", "root", "the scheduler": for messages. A long name is cut.
std::string words_for(const Identity& who, ClusterVersion version);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_TABLES_IDENTITY_H_
