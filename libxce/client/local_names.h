// Whether this machine knows a user or a group. Thread safe. The calls block for as long as a
// directory service takes, and return true if it fails.
#ifndef XCE_LIBXCE_CLIENT_LOCAL_NAMES_H_
#define XCE_LIBXCE_CLIENT_LOCAL_NAMES_H_

#include <string>

namespace xce::client {

bool may_be_local_user(const std::string& name);
bool may_be_local_group(const std::string& name);

}  // namespace xce::client

#endif  // XCE_LIBXCE_CLIENT_LOCAL_NAMES_H_
