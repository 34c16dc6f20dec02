// The decisions of a leased job's guard, which enforces the leases when the shepherd does not: see
// worker/shepherd/guard.h. PURE.
#ifndef XCE_WORKER_LIFECYCLE_GUARDING_H_
#define XCE_WORKER_LIFECYCLE_GUARDING_H_

#include <cstdint>
#include <optional>

#include "worker/lifecycle/clocks.h"
#include "worker/lifecycle/job_records.h"
#include "worker/lifecycle/lease.h"

namespace xce::worker {

// The time after the expiry of a lease in which the shepherd can pause the job before the guard does.
inline constexpr int64_t kShepherdFirstMs = 100;

// A shepherd and its job's processes, as their guard sees them.
class GuardedShepherd {
 public:
  enum class Signal : uint8_t { kHangup, kTerminate, kKill };
  struct End {
    bool killed = false;
    int exit_code = 0;
  };

  virtual ~GuardedShepherd() = default;
  // Waits for a signal or the timeout. Returns true if the guard got SIGTERM or SIGINT.
  virtual bool wait_for_signal(int64_t timeout_ms) = 0;
  virtual std::optional<Lease> read_lease() = 0;
  virtual void signal_shepherd(Signal signal) = 0;
  // Signals every process of the job.
  virtual void signal_job(uint32_t signal) = 0;
  // Does not wait.
  virtual std::optional<End> reap_shepherd() = 0;
  // Kills the processes that a killed shepherd has left, and waits for them.
  virtual void kill_inherited() = 0;
};

// Runs until the shepherd has ended, and returns the guard's exit code.
int guard_shepherd(const ShepherdSpec& spec, GuardedShepherd* shepherd, const Clocks& clocks);

}  // namespace xce::worker

#endif  // XCE_WORKER_LIFECYCLE_GUARDING_H_
