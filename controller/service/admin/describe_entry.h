// A log entry in words, for an operator who must decide what becomes of it. PURE but for Cap'n
// Proto.
#ifndef XCE_CONTROLLER_SERVICE_ADMIN_DESCRIBE_ENTRY_H_
#define XCE_CONTROLLER_SERVICE_ADMIN_DESCRIBE_ENTRY_H_

#include <string>
#include <string_view>

namespace xce::service {

// How many requests it has and how many bytes; of the largest one what it asks and whose it is.
std::string describe_entry(std::string_view bytes);

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SERVICE_ADMIN_DESCRIBE_ENTRY_H_
