// A stream through the API server. It is a connection to the user's xce_tunnel, which is started if
// it does not run. A request goes first, and the answer says whether bytes will pass:
// apiserver/tunnel/protocol.go defines both. I/O; any thread.
#ifndef XCE_MODEL_TUNNEL_STREAM_H_
#define XCE_MODEL_TUNNEL_STREAM_H_

#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "common/base/unique_fd.h"
#include "common/net/exchange.h"

namespace xce::tunnel {

// Begins TlsFiles::cert where it names the folder of a login: "tunnel:/home/ann/.config/xce/login".
inline constexpr char kPrefix[] = "tunnel:";
// The life of the certificates that an API server signs.
inline constexpr int kCertificateLifeS = 3600;

// A non-blocking socket on which the request has been sent. Bytes for the other end may follow at
// once. Unavailable: trying again may help. Any other error is final.
absl::StatusOr<UniqueFd> open_stream(const std::string& folder, const std::string& request);

// The text after "ok" in an answer, or an error as above.
absl::StatusOr<std::string> parse_answer(absl::string_view line);
// Reads and parses the answer, and no byte behind it, without waiting. `line` holds the part that
// has arrived. Empty until it is complete.
std::optional<absl::StatusOr<std::string>> read_answer(int fd, std::string* line);
absl::StatusOr<std::string> await_answer(int fd, net::Deadline until);

// Returns a chain of certificates in PEM for this public key. Waits up to 15 s for an API server.
absl::StatusOr<std::string> certify(const std::string& folder, const std::string& open_key);

}  // namespace xce::tunnel

#endif  // XCE_MODEL_TUNNEL_STREAM_H_
