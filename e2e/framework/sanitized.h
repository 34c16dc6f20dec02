// Whether the daemons and tests were built with a sanitizer, which makes them many times slower.
#ifndef XCE_E2E_FRAMEWORK_SANITIZED_H_
#define XCE_E2E_FRAMEWORK_SANITIZED_H_

namespace xce::e2e {

#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
inline constexpr bool kSanitized = true;
#else
inline constexpr bool kSanitized = false;
#endif

}  // namespace xce::e2e

#endif  // XCE_E2E_FRAMEWORK_SANITIZED_H_
