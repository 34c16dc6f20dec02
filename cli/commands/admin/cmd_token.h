// What `xce pki revoke` shares with `xce token revoke`. Main thread.
#ifndef XCE_CLI_COMMANDS_ADMIN_CMD_TOKEN_H_
#define XCE_CLI_COMMANDS_ADMIN_CMD_TOKEN_H_

#include <string>

#include "absl/status/statusor.h"
#include "frontend/session/session.h"

namespace xce::cli {

// Revokes every token that a user has got so far; "": the caller. Returns how many of them the
// cluster had listed.
absl::StatusOr<int> revoke_all_tokens(const Connection& connection, const std::string& user);
std::string all_tokens_revoked_text(const std::string& user, int listed);

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_ADMIN_CMD_TOKEN_H_
