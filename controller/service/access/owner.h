// Makes the user who runs a private cluster its administrator (--owner-is-admin). PURE.
#ifndef XCE_CONTROLLER_SERVICE_ACCESS_OWNER_H_
#define XCE_CONTROLLER_SERVICE_ACCESS_OWNER_H_

#include <cstdint>

#include "controller/service/request.h"

namespace xce::service {

bool is_owner(uint32_t owner_uid, const Identity& who);

// If the request comes from the user with this UID and may need administrator privileges, gives it
// the identity that an API server uses for an administrator. Other requests stay the user's own,
// so that, for example, the owner's holds are not an administrator's holds.
void promote_owner(uint32_t owner_uid, Request* request);

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SERVICE_ACCESS_OWNER_H_
