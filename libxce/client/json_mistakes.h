// The warnings about a write that xcecli_json has made. Any thread.
#ifndef XCE_LIBXCE_CLIENT_JSON_MISTAKES_H_
#define XCE_LIBXCE_CLIENT_JSON_MISTAKES_H_

#include <string>
#include <vector>

#include "model/types/command.h"
#include "xce/client.h"

namespace xce::client {

// Call after `op` has been accepted. Returns its likely mistakes,
// and the series that it has ended. It never fails; see change_checks.h.
std::vector<std::string> warnings_about_write(xcecli_ctx_t ctx, const Op& op);

}  // namespace xce::client

#endif  // XCE_LIBXCE_CLIENT_JSON_MISTAKES_H_
