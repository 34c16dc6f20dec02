// What `xce audit --object` accepts.
#ifndef XCE_CLI_COMMANDS_ADMIN_AUDIT_OBJECT_H_
#define XCE_CLI_COMMANDS_ADMIN_AUDIT_OBJECT_H_

#include <string>

#include "absl/status/statusor.h"
#include "frontend/session/session.h"

namespace xce::cli {

// The object as the log names it. Only a task of an array needs a primary, which knows its ID.
// InvalidArgument: no record can match the text.
absl::StatusOr<std::string> audit_object_of(Session& session, const std::string& text);

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_ADMIN_AUDIT_OBJECT_H_
