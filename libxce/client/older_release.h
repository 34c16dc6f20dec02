// Keeps a request from a primary of the previous release, which would silently ignore the fields
// that it does not know. It refuses unknown bits in the mask of a job or queue change itself. PURE.
#ifndef XCE_LIBXCE_CLIENT_OLDER_RELEASE_H_
#define XCE_LIBXCE_CLIENT_OLDER_RELEASE_H_

#include <string>

#include "common/base/version.h"
#include "model/codes/client.h"
#include "model/schema/client.capnp.h"
#include "model/types/coded_text.h"
#include "model/wire/since.h"

namespace xce::client {

// Returns why `op` must not be sent to a primary of `release`, or an empty value.
inline CodedText too_new_for(wire::Op::Reader op, const std::string& release) {
  const auto newer = wire::first_newer(op, version_of(release));
  if (newer) return code::kPrimaryTooOld(newer->name, version_text(newer->version), release);
  return {};
}

}  // namespace xce::client

#endif  // XCE_LIBXCE_CLIENT_OLDER_RELEASE_H_
