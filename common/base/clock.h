// The machine's clocks. Thread-safe and async-signal-safe. Pure code takes the time as an argument.
#ifndef XCE_COMMON_BASE_CLOCK_H_
#define XCE_COMMON_BASE_CLOCK_H_

#include <cstdint>
#include <ctime>

namespace xce {

// The value of a POSIX clock, in nanoseconds.
inline int64_t clock_ns(clockid_t clock) {
  timespec now{};
  clock_gettime(clock, &now);
  return int64_t{now.tv_sec} * 1'000'000'000 + now.tv_nsec;
}

// For timeouts and durations. Never decreases, and stops while the machine is suspended.
inline int64_t monotonic_ms() { return clock_ns(CLOCK_MONOTONIC) / 1'000'000; }

// For leases. Like monotonic_ms(), but keeps counting while the machine is suspended.
inline int64_t boot_time_ms() { return clock_ns(CLOCK_BOOTTIME) / 1'000'000; }

// For timestamps: the time since the Unix epoch. It can jump in either direction.
inline int64_t unix_time_ms() { return clock_ns(CLOCK_REALTIME) / 1'000'000; }

}  // namespace xce

#endif  // XCE_COMMON_BASE_CLOCK_H_
