// The privileges and names of callers. PURE.
#ifndef XCE_CONTROLLER_STATE_TABLES_IDENTITY_H_
#define XCE_CONTROLLER_STATE_TABLES_IDENTITY_H_

#include <string>

#include "libxce/model/command.h"

namespace xce::state {

// Whether this caller may do an administrator's work: root, the primary itself, the apiserver, the
// scheduler.
bool is_privileged(const Identity& who);
// Whether a user's limits of connections, watches and requests bind this caller: a person who is no
// administrator.
bool is_limited(const Identity& who);

// Whose share a request of this identity uses up: a user's name; of a daemon "worker:n1".
std::string owner_of(const Identity& who);

// "alice", "root", "the scheduler": for messages. A long name is cut unless `whole`.
std::string words_for(const Identity& who, bool whole = false);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_TABLES_IDENTITY_H_
