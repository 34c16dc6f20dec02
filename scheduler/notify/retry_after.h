// The Retry-After header of a webhook's answer (RFC 9110). PURE.
#ifndef XCE_SCHEDULER_NOTIFY_RETRY_AFTER_H_
#define XCE_SCHEDULER_NOTIFY_RETRY_AFTER_H_

#include <cstdint>
#include <string>

namespace xce::sched {

inline constexpr int64_t kMaxRetryAfterMs = 3'600'000;

// How long these header lines ask the caller to wait, as seconds or as a date, up to
// kMaxRetryAfterMs. 0: they do not ask, or not in a valid form.
int64_t retry_after_ms(const std::string& headers, int64_t now_unix_ms);

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_NOTIFY_RETRY_AFTER_H_
