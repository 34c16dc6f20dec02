// The kernel's clocks. Thread safe.
#ifndef XCE_WORKER_SHEPHERD_SYSTEM_CLOCKS_H_
#define XCE_WORKER_SHEPHERD_SYSTEM_CLOCKS_H_

#include <cstdint>
#include <ctime>

#include "worker/lifecycle/clocks.h"

namespace xce::worker {

class SystemClocks final : public Clocks {
 public:
  int64_t monotonic_ms() const override { return read_ms(CLOCK_MONOTONIC); }
  int64_t boot_ms() const override { return read_ms(CLOCK_BOOTTIME); }
  int64_t wall_ms() const override { return read_ms(CLOCK_REALTIME); }

 private:
  static int64_t read_ms(clockid_t clock) {
    timespec time{};
    clock_gettime(clock, &time);
    return static_cast<int64_t>(time.tv_sec) * 1000 + time.tv_nsec / 1000000;
  }
};

}  // namespace xce::worker

#endif  // XCE_WORKER_SHEPHERD_SYSTEM_CLOCKS_H_
