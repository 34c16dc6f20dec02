// Keeps one machine's certificates and its revocation list current. Blocking.
#ifndef XCE_CLI_COMMANDS_SETUP_RENEWAL_H_
#define XCE_CLI_COMMANDS_SETUP_RENEWAL_H_

#include <string>

#include "absl/status/statusor.h"

namespace xce::cli {

inline constexpr int kRenewalCheckMs = 3600 * 1000;

struct RenewalSettings {
  std::string pki_dir;            // holds ca.crt, and NAME.crt with NAME.key for each identity
  std::string authority_dir;      // if it has a ca.key, this machine signs for itself
  std::string authority_address;  // "host:port", used otherwise; a pool's host may list several
  bool is_confirmed = true;       // of authority_dir: see Signed
};

// Repairs interrupted renewals, fetches the revocation list, follows a replacement of the authority,
// and renews the certificates that are due, or all of them. Returns how many it renewed. A certificate that fails does not keep the
// others from being renewed; the error names all failures.
absl::StatusOr<int> renew_certificates(const RenewalSettings& settings, bool all);

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_SETUP_RENEWAL_H_
