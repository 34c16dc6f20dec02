// The part of a host name that stands for a service. PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_SERVICES_SERVICE_LABEL_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_SERVICES_SERVICE_LABEL_H_

#include <cstddef>
#include <string>
#include <string_view>

namespace xce::state {

inline constexpr size_t kMaxServiceNameBytes = 30;

bool is_service_name(std::string_view name);

// "NAME--USER", which is one DNS label, so that one wildcard certificate covers all services. A
// user name that does not fit into a label is shortened, and followed by "--" and a hash of it.
std::string service_label(std::string_view user, std::string_view name);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_SERVICES_SERVICE_LABEL_H_
