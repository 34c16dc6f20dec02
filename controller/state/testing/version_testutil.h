// The version at which the fixtures start. It is that of a new cluster of this release, unless a
// target of tests.bzl asks for another.
//
// A case names the oldest version at which it holds with since(). It passes a Compatibility if it
// depends on that setting of 0.6 and 0.7. A case that no longer holds belongs in
// controller/state/compat/.
#ifndef XCE_CONTROLLER_STATE_TESTING_VERSION_TESTUTIL_H_
#define XCE_CONTROLLER_STATE_TESTING_VERSION_TESTUTIL_H_

#include <algorithm>
#include <cstdlib>
#include <string_view>

#include "common/base/version.h"
#include "model/types/types.h"

namespace xce::state {

// This release's version, or the earlier one that the target asks for, but at least `oldest`.
inline ClusterVersion since(ClusterVersion oldest) {
  const char* const asked = std::getenv("XCE_TEST_VERSION");
  if (asked == nullptr) return own_version();
  if (asked == std::string_view("oldest")) return oldest;
  if (asked != std::string_view("previous")) std::abort();
  return std::max<ClusterVersion>(oldest, own_version() - 1);
}

// The oldest versions run with the meanings of 0.5, and the previous one with its default.
inline Compatibility tested_compatibility() {
  const char* const asked = std::getenv("XCE_TEST_VERSION");
  const bool is_oldest = asked != nullptr && asked == std::string_view("oldest");
  return is_oldest ? Compatibility::k05 : Compatibility::kUnset;
}

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_TESTING_VERSION_TESTUTIL_H_
