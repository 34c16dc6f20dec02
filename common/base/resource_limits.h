// Soft resource limits (getrlimit(2)) as text, so that they can follow a job to another host:
// "STACK=8388608,CORE=unlimited". Thread safe.
#ifndef XCE_COMMON_BASE_RESOURCE_LIMITS_H_
#define XCE_COMMON_BASE_RESOURCE_LIMITS_H_

#include <string>
#include <string_view>

namespace xce {

// The soft limits of this process.
std::string own_resource_limits();

// Sets the soft limits of this process. A value above the hard limit is lowered to it. Returns false
// if an entry is invalid; the others are still applied.
bool apply_resource_limits(std::string_view text);

}  // namespace xce

#endif  // XCE_COMMON_BASE_RESOURCE_LIMITS_H_
