// Fits a request to controllers of an older release, which would silently ignore the fields that
// they do not know. They refuse unknown bits in the mask of a job or queue change themselves. PURE.
#ifndef XCE_LIBXCE_CLIENT_OLDER_RELEASE_H_
#define XCE_LIBXCE_CLIENT_OLDER_RELEASE_H_

#include <cstdint>
#include <string>

#include "common/base/version.h"
#include "model/schema/client.capnp.h"
#include "model/types/coded_text.h"

namespace xce::client {

// Clears those of the `implicit` fields (implicit_fields.h) that are newer than `version`, and the
// newer bits in the mask of a queue change. Returns whether any of them was set.
bool drop_implicit(wire::Op::Builder op, uint32_t implicit, ClusterVersion version);

// Drops the implicit fields that a primary of `release` does not know. Returns why the rest must
// not be sent to it, or an empty value.
CodedText fit_to_primary(wire::Op::Builder op, uint32_t implicit, const std::string& release);

}  // namespace xce::client

#endif  // XCE_LIBXCE_CLIENT_OLDER_RELEASE_H_
