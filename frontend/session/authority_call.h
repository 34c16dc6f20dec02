// One request to the certificate authority, and its answer. cli/commands/setup/authority.h
// describes the protocol. I/O; any thread.
#ifndef XCE_FRONTEND_SESSION_AUTHORITY_CALL_H_
#define XCE_FRONTEND_SESSION_AUTHORITY_CALL_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/net/exchange.h"
#include "model/json/json.h"
#include "model/stream/socket.h"
#include "model/tls/tls.h"

namespace xce::cli {

inline constexpr uint16_t kAuthorityPort = 9989;
// The longest answer. It holds a list of net::kMaxRevocations certificates.
inline constexpr size_t kMaxAnswerBytes = size_t{4} << 20;

// The authority's address on the machine of the controller "host:port".
inline std::string authority_beside(const std::string& master) {
  return master.substr(0, master.rfind(':')) + ":" + std::to_string(kAuthorityPort);
}

namespace authority {

inline constexpr int kExchangeMs = 10000;
inline constexpr char kLogin[] = "login";

// Each transfers one line.
absl::StatusOr<std::string> receive(stream::Socket* socket, size_t max_bytes, net::Deadline until);
absl::Status send(stream::Socket* socket, const Json& value, net::Deadline until);

// Returns "" unless the message has a string under `key`.
std::string text_of(const Json& value, const char* key);

// Unavailable: nobody answers at `address`. FailedPrecondition: the answer is an error.
absl::StatusOr<Json> ask(const std::string& address, const std::string& greeting,
                         std::shared_ptr<const net::TlsContext> context, const Json& request);

}  // namespace authority
}  // namespace xce::cli

#endif  // XCE_FRONTEND_SESSION_AUTHORITY_CALL_H_
