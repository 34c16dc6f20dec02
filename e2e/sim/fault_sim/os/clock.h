// The clocks of one simulated machine.
#ifndef XCE_E2E_SIM_FAULT_SIM_OS_CLOCK_H_
#define XCE_E2E_SIM_FAULT_SIM_OS_CLOCK_H_

#include <cstdint>

#include "e2e/sim/fault_sim/world.h"

namespace xce::sim {

// The true time since the Unix epoch at which every simulation begins: 10 s before a full minute.
inline constexpr int64_t kEpochMs = 1'700'000'030'000;

class Clock {
 public:
  // `rate_percent` is the speed of this clock relative to the true time.
  explicit Clock(const World* world, int64_t rate_percent = 100)
      : world_(world), rate_percent_(rate_percent) {}

  // CLOCK_MONOTONIC and CLOCK_BOOTTIME. They keep running while the machine is frozen.
  int64_t monotonic_ns() const { return kUptimeAtBootNs + scaled(world_->now() - booted_at_); }
  int64_t wall_ns() const {
    return (kEpochMs + wall_offset_ms_) * 1'000'000 + static_cast<int64_t>(world_->now());
  }
  // The true duration after which this clock has advanced by at least `ns`.
  uint64_t true_duration(int64_t ns) const {
    return ns <= 0 ? 0 : static_cast<uint64_t>((ns / rate_percent_ + 1) * 100);
  }
  // How far the monotonic clock advances in that true duration.
  int64_t scaled(uint64_t ns) const { return static_cast<int64_t>(ns) * rate_percent_ / 100; }

  void reboot() { booted_at_ = world_->now(); }
  void set_wall_offset_ms(int64_t offset_ms) { wall_offset_ms_ = offset_ms; }

 private:
  static constexpr int64_t kUptimeAtBootNs = 20'000'000'000;

  const World* const world_;
  const int64_t rate_percent_;
  uint64_t booted_at_ = 0;
  int64_t wall_offset_ms_ = 0;
};

}  // namespace xce::sim

#endif  // XCE_E2E_SIM_FAULT_SIM_OS_CLOCK_H_
