// Adds new tokens to the cluster's list, where they can be seen and revoked. I/O; any thread.
#ifndef XCE_FRONTEND_SESSION_TOKEN_RECORD_H_
#define XCE_FRONTEND_SESSION_TOKEN_RECORD_H_

#include <string>

#include "absl/status/status.h"
#include "frontend/session/session.h"

namespace xce::cli {

// `token` is a result of web_token(). Only its ID and its claims are sent.
absl::Status record_token(const Connection& connection, const std::string& token,
                          const std::string& name);

// The same without a name. It gives up quickly and silently, because an API server lists a token at
// its first use.
void try_to_record_token(Connection connection, const std::string& token);

}  // namespace xce::cli

#endif  // XCE_FRONTEND_SESSION_TOKEN_RECORD_H_
