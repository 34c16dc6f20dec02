// Which bytes of a key file sign the tokens of the REST API. No I/O; any thread.
#ifndef XCE_FRONTEND_SESSION_TOKEN_KEY_H_
#define XCE_FRONTEND_SESSION_TOKEN_KEY_H_

#include <string>

namespace xce::cli {

// The file without the Unicode white space at its ends, or the whole file if fewer than 32 bytes
// would remain. The API server has the same rule, and both are tested with
// apiserver/auth/secrets.txt.
std::string signing_secret(const std::string& key_file);

}  // namespace xce::cli

#endif  // XCE_FRONTEND_SESSION_TOKEN_KEY_H_
