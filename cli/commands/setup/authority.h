// The cluster's certificate authority (model/tls/pki.h) on the network. It signs keys: those of
// hosts that join with a token, and new ones of everybody who has a good certificate. Private keys
// never leave their machine. I/O; any thread.
//
// A connection begins with a line, "join UNTIL", "join login UNTIL" or "renew". Then it is TLS: for
// "join" by the secret of the token that is good until then, for "renew" by certificates on both
// sides. Over it goes one line of JSON each way:
//   {"name": "host1", "key": "PEM"}      to join
//   {"key": "PEM", "revoked_digest": "hex"}      to renew; the digest is of the host's list
//   {"revoked": "PEM", "certificate": "PEM"}  or  {"error": "words"}
// "revoked" is left out for a join, and when the host already has that list.
// A pool's host sends {} to renew, and gets {"credential": "..."} (model/tls/host_credential.h).
// With "revoked_digest", it gets only the list.
// Once a replacement of the authority has begun (model/tls/replacement.h), the answer to "renew"
// also has "trusted" and "previous". A host that has followed sends the digest of "trusted" as
// "follows".
// Until the authority has exchanged its records with the controllers (record_exchange.h), it may be
// an old copy, and the answer to "renew" has "unconfirmed".
// After "login" it is TLS by certificates. The request is {} or {"hours": "48"}, and the answer is
// {"token": "...", "hours": "48"}. "seconds" in both shortens the lifetime. Any other first line is
// for a voucher (model/tls/voucher.h). Every controller serves logins and vouchers: they need no
// CA key.
#ifndef XCE_CLI_COMMANDS_SETUP_AUTHORITY_H_
#define XCE_CLI_COMMANDS_SETUP_AUTHORITY_H_

#include <sys/types.h>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "frontend/session/authority_call.h"
#include "frontend/session/login.h"
#include "model/types/host_names.h"
#include "model/tls/pki.h"
#include "model/tls/replacement.h"

namespace xce::cli {

// Lets a host join, as a worker and nothing else, under a name that no other host has.
struct Token {
  int64_t until_s = 0;  // since the epoch
  std::string secret;   // 32 bytes
  bool for_login = false;  // it is for the names in `login_hosts`, and not for all others
};
// NotFound: no authority is in `dir`.
absl::StatusOr<Token> make_token(const std::string& dir, int64_t until_s, bool for_login = false);
// Invalidates all tokens so far. Hosts that have joined keep their certificates.
absl::Status revoke_join_tokens(const std::string& dir);

struct Signed {
  std::string certificate;  // PEM
  std::string revoked;      // the list of revoked certificates in PEM; "": none, or unchanged
  net::Trust trust = {};
  bool is_confirmed = true;   // the authority has the records of the controllers
  bool is_unchanged = false;  // the machine already has the authority's list
};
// Asks the authority at "host:port" to sign the public key of a new host; within 10 s.
// Unavailable: nobody answers there; Unauthenticated: the token is over, revoked or foreign.
absl::StatusOr<Signed> join_host(const std::string& address, const Token& token,
                                 const std::string& name, const std::string& open_key);
// Asks it to sign a new key of who has these files; without a key it only tells what is revoked.
// `known_list` is the revocation list that the caller has, which is not sent again.
absl::StatusOr<Signed> renew(const std::string& address, const net::TlsFiles& files,
                             const std::string& open_key, const std::string& known_list = "",
                             const std::string& follows = "");

// Asks it for a new credential of the pool's host that has these files.
absl::StatusOr<std::string> renew_credential(const std::string& address,
                                             const net::TlsFiles& files);

struct PeopleOptions {
  std::string token_key;  // file of the secret that signs tokens of the REST interface
  HostNames login_hosts;  // workers whose users may get a token
  bool munge = true;      // munge credentials are accepted
  // The longest lifetime that a user may request for a token.
  uint32_t max_login_hours = kLoginHours;
};
// Answers all of them, in threads of their own, for as long as the process lives. dir: of the
// authority, if it is on this machine. own: of a controller. Returns the port, which it chooses when
// `port` is 0. is_confirmed: see Signed; null: always.
absl::StatusOr<uint16_t> serve_authority(const std::string& dir, const net::TlsFiles& own,
                                         uint16_t port, const PeopleOptions& people = {},
                                         std::function<bool()> is_confirmed = nullptr);
// Vouches likewise for each process that connects to the local socket `path`. own: of a controller
// or worker.
absl::Status serve_voucher(const std::string& path, const net::TlsFiles& own, mode_t mode = 0666);

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_SETUP_AUTHORITY_H_
