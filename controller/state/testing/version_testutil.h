// The version and the compatibility setting at which the fixtures start. They are those of a new
// cluster of this release, unless a target of tests.bzl asks for others.
//
// A case names the oldest version at which it holds with since(), and passes a Compatibility if it
// depends on that setting. A case that no longer holds belongs in controller/state/compat/.
#ifndef XCE_CONTROLLER_STATE_TESTING_VERSION_TESTUTIL_H_
#define XCE_CONTROLLER_STATE_TESTING_VERSION_TESTUTIL_H_

#include <algorithm>
#include <cstdlib>
#include <string_view>

#include "common/base/version.h"
#include "model/types/compatibility.h"

namespace xce::state {

// This release's version, or the earlier one that the target asks for, but at least `oldest`.
inline ClusterVersion since(ClusterVersion oldest) {
  const char* const asked = std::getenv("XCE_TEST_VERSION");
  if (asked == nullptr) return own_version();
  if (asked == std::string_view("oldest")) return oldest;
  if (asked != std::string_view("previous")) std::abort();
  return std::max<ClusterVersion>(oldest, own_version() - 1);
}

inline Compatibility tested_compatibility() {
  const char* const name = std::getenv("XCE_TEST_COMPATIBILITY");
  return name == nullptr ? Compatibility::kUnset : compatibility_named(name).value();
}

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_TESTING_VERSION_TESTUTIL_H_
