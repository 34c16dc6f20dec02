// An API server trusts the controllers' answer about a token for kRightsLease after it has asked
// (apiserver/api/rights_cache.go). A write that takes access away therefore returns only once every
// earlier answer has expired.
#ifndef XCE_LIBXCE_CLIENT_REVOCATION_H_
#define XCE_LIBXCE_CLIENT_REVOCATION_H_

#include <chrono>
#include <thread>

#include "model/types/command.h"

namespace xce::client {

inline constexpr std::chrono::seconds kRightsLease(1);

// Each is called after its write has succeeded.
inline void await_revocation(const TokenControl& control) {
  if (control.action == TokenAction::kRevoke || control.action == TokenAction::kRevokeAll)
    std::this_thread::sleep_for(kRightsLease);
}

inline void await_revocation(const ConfigChange& change) {
  if (!change.check_only && !change.put.access->blocked_users.empty())
    std::this_thread::sleep_for(kRightsLease);
}

}  // namespace xce::client

#endif  // XCE_LIBXCE_CLIENT_REVOCATION_H_
