#include "worker/lifecycle/guarding.h"

#include <algorithm>
#include <utility>

#include "worker/lifecycle/job_end.h"

namespace xce::worker {
namespace {

constexpr int64_t kGuardLookMs = 1000;  // between two looks at the lease
constexpr int64_t kNoLease = -1;

class Guard {
 public:
  Guard(const ShepherdSpec& spec, GuardedShepherd* shepherd, const Clocks* clocks)
      : spec_(spec), shepherd_(shepherd), clocks_(clocks) {}

  // Pauses the job at each expiry, in case the shepherd is stopped or waits for a disk. The shepherd
  // gets SIGHUP, and resumes the job once the lease is renewed. Returns the time until the next call.
  int64_t keep_leases() {
    if (const std::optional<Lease> lease = shepherd_->read_lease())
      expiry_ms_ = lease->expiry_ms(spec_.short_lease_ms());
    if (expiry_ms_ == kNoLease) return kShepherdFirstMs;
    const int64_t left_ms = expiry_ms_ + kShepherdFirstMs - clocks_->boot_ms();
    if (left_ms > 0) return std::min(left_ms, kGuardLookMs);
    if (std::exchange(paused_for_ms_, expiry_ms_) != expiry_ms_) {
      shepherd_->signal_job(kSigStop);
      shepherd_->signal_shepherd(GuardedShepherd::Signal::kHangup);
    }
    return kShepherdFirstMs;
  }

 private:
  const ShepherdSpec& spec_;
  GuardedShepherd* const shepherd_;
  const Clocks* const clocks_;
  int64_t expiry_ms_ = kNoLease;  // of the lease as last read
  int64_t paused_for_ms_ = -1;    // the last expiry
};

}  // namespace

int guard_shepherd(const ShepherdSpec& spec, GuardedShepherd* shepherd, const Clocks& clocks) {
  Guard guard(spec, shepherd, &clocks);
  for (;;) {
    if (shepherd->wait_for_signal(guard.keep_leases()))
      shepherd->signal_shepherd(GuardedShepherd::Signal::kTerminate);
    const std::optional<GuardedShepherd::End> end = shepherd->reap_shepherd();
    if (!end) continue;
    if (!end->killed) return end->exit_code;
    shepherd->kill_inherited();
    return 1;
  }
}

}  // namespace xce::worker
