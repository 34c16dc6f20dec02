// Handing errors on: the macros known from other projects that use absl::Status. PURE.
#ifndef XCE_COMMON_BASE_STATUS_MACROS_H_
#define XCE_COMMON_BASE_STATUS_MACROS_H_

#include <utility>

// Returns the status of `...` unless it is OK.
#define RETURN_IF_ERROR(...)                                                  \
  do {                                                                        \
    if (auto xce_status = (__VA_ARGS__); !xce_status.ok()) return xce_status; \
  } while (false)

// ASSIGN_OR_RETURN(const Job job, find(17)): the value of a StatusOr, or returns its error.
#define ASSIGN_OR_RETURN(target, ...) XCE_ASSIGN_1(__COUNTER__, target, __VA_ARGS__)
#define XCE_ASSIGN_1(n, target, ...) XCE_ASSIGN_2(n, target, __VA_ARGS__)
#define XCE_ASSIGN_2(n, target, ...)                                         \
  auto xce_status_or_##n = (__VA_ARGS__);                                    \
  if (!xce_status_or_##n.ok()) return std::move(xce_status_or_##n).status(); \
  target = *std::move(xce_status_or_##n)

#endif  // XCE_COMMON_BASE_STATUS_MACROS_H_
