// Gets tokens for the REST API, for `xce login` and `scontrol token`. I/O; any thread.
#ifndef XCE_FRONTEND_SESSION_LOGIN_H_
#define XCE_FRONTEND_SESSION_LOGIN_H_

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "frontend/session/settings.h"
#include "model/tls/pki.h"

namespace xce::cli {

inline const std::string kPki = "/etc/xce/pki";  // this machine's certificates

// The default lifetime of a token from `xce login`, and the longest that a cluster can allow.
inline constexpr uint32_t kLoginHours = 12, kMaxLoginHours = 365 * 24;

// A JWT, as apiserver/auth reads it, that is valid for `life_s` seconds.
std::string web_token(const std::string& secret, const net::CertIdentity& user, bool administrator,
                      int64_t life_s);

// Asks a controller's machine for a token for the user of these files. `hours` is its lifetime, or
// 0 for the default. `seconds`, unless it is 0, shortens that. FailedPrecondition: the cluster does
// not allow it.
absl::StatusOr<std::string> log_in(const std::string& address, const net::TlsFiles& files,
                                   uint32_t hours = 0, uint32_t seconds = 0);

// A token for this process's user, whose name is `user`. `life_s` is 0 for the default lifetime.
absl::StatusOr<std::string> own_token(const Masters& masters, const Tls& tls,
                                      const std::string& user, uint32_t life_s);

// The same for any user. A token for someone else needs the signing key, which root has on a
// controller, and the owner of an `xce up` cluster.
absl::StatusOr<std::string> token_for_user(const Masters& masters, const Tls& tls,
                                           const std::string& user, uint32_t life_s);

}  // namespace xce::cli

#endif  // XCE_FRONTEND_SESSION_LOGIN_H_
