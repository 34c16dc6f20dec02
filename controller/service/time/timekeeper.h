// The service's two sources of time: this machine's monotonic clock, and the cluster time, which
// follows the majority of the controllers (cluster_clock.h). Thread: the consensus thread.
#ifndef XCE_CONTROLLER_SERVICE_TIME_TIMEKEEPER_H_
#define XCE_CONTROLLER_SERVICE_TIME_TIMEKEEPER_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "controller/consensus/replica.h"
#include "controller/service/time/cluster_clock.h"
#include "controller/service/time/steady_clock.h"

namespace xce::service {

class Timekeeper {
 public:
  struct Clock {
    std::function<uint64_t()> monotonic_us;
    std::function<int64_t()> wall_ms;
    // Keep SteadyClock::anchor_ms() until the machine reboots. Both may be empty.
    std::function<std::optional<int64_t>()> load_anchor = {};
    std::function<void(int64_t)> save_anchor = {};
  };

  Timekeeper(Clock clock, uint64_t node_id, const consensus::Replica* replica);

  // Monotonic time.
  uint64_t now_us() const { return clock_.monotonic_us(); }
  uint64_t now_ms() const { return now_us() / 1000; }
  // Cluster time, in milliseconds since the epoch.
  int64_t time_ms() const { return cluster_clock_.time_ms(now_ms()) + steady_.unconfirmed_ms(); }
  // Whether the clocks of a majority have been known at least once.
  bool agreed() const { return cluster_clock_.agreed(); }
  // A warning that names the controllers whose clocks are wrong; empty if there are none.
  const std::string& warning() const { return warning_; }

  // Adopts the cluster time of another primary's entry, or of a snapshot.
  void follow(int64_t time_ms, uint64_t now_ms) { cluster_clock_.follow(time_ms, now_ms); }
  // As follow(), and also adopts the entry's steady time.
  void follow_entry(int64_t time_ms, int64_t clock_offset_ms, uint64_t now_ms);
  // If the clocks show that the entry is not late, the next follow_entry() may lower steady time by
  // any amount. Not for replayed entries: after a step back, an old one can look current.
  void on_new_entry(int64_t time_ms, uint64_t now_ms);
  const SteadyClock& steady() const { return steady_; }
  SteadyClock& steady() { return steady_; }
  // Adjusts the cluster time and the warning to the clocks that the controllers report.
  void compare_clocks();

 private:
  const Clock clock_;
  const uint64_t node_id_;
  const consensus::Replica* const replica_;
  ClusterClock cluster_clock_;
  SteadyClock steady_;
  std::optional<int64_t> saved_anchor_ms_;
  std::string warning_;
};

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SERVICE_TIME_TIMEKEEPER_H_
