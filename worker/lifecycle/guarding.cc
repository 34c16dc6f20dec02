#include "worker/lifecycle/guarding.h"

#include <algorithm>

#include "worker/lifecycle/job_end.h"

namespace xce::worker {
namespace {

constexpr int64_t kGuardLookMs = 1000;     // between two looks at the lease
constexpr int64_t kMarginMs = 1000;        // that a shepherd has beyond its kill wait
constexpr int64_t kShepherdFirstMs = 100;  // that it has to enforce a lease before the guard does

class Guard {
 public:
  Guard(const ShepherdSpec& spec, GuardedShepherd* shepherd, const Clocks* clocks)
      : spec_(spec), shepherd_(shepherd), clocks_(clocks) {}

  // Enforces the leases, in case the shepherd is stopped or waits for a disk. Returns the time until
  // the next call.
  int64_t keep_leases() {
    const std::optional<Lease> lease = shepherd_->read_lease();
    if (!lease && !seen_) return kShepherdFirstMs;
    seen_ = true;
    if (lease && lease->epoch == spec_.lease_epoch) lease_ = *lease;
    if (lease && lease->epoch != spec_.lease_epoch) replaced_ = true;
    const int64_t short_ms = keep_short_lease();  // both send signals, so their order is fixed
    return std::min(short_ms, keep_ordinary_lease());
  }

 private:
  // A shepherd that waits for a disk survives SIGKILL, so the job gets its own.
  int64_t keep_ordinary_lease() {
    const int64_t now_ms = clocks_->boot_ms();
    if (!replaced_ && now_ms < lease_.until_ms) {
      over_since_ms_ = INT64_MAX;
      return kGuardLookMs;
    }
    over_since_ms_ = std::min(over_since_ms_, now_ms);
    const int64_t left_ms =
        std::min(lease_.until_ms, over_since_ms_) + spec_.kill_wait_ms + kShepherdFirstMs - now_ms;
    if (left_ms > 0) return std::min(left_ms, kGuardLookMs);
    shepherd_->signal_job(kSigKill);
    if (now_ms - over_since_ms_ > spec_.kill_wait_ms + kMarginMs)
      shepherd_->signal_shepherd(GuardedShepherd::Signal::kKill);
    return kGuardLookMs;
  }

  // The shepherd gets SIGHUP with the pause, and resumes the job once the lease is confirmed.
  int64_t keep_short_lease() {
    if (spec_.short_lease_ms() == 0) return kGuardLookMs;
    const int64_t left_ms =
        lease_.confirmed_ms + spec_.short_lease_ms() + kShepherdFirstMs - clocks_->boot_ms();
    if (left_ms > 0) return left_ms;
    if (paused_for_ != lease_.confirmed_ms) {
      paused_for_ = lease_.confirmed_ms;
      shepherd_->signal_job(kSigStop);
      shepherd_->signal_shepherd(GuardedShepherd::Signal::kHangup);
    }
    return kShepherdFirstMs;
  }

  const ShepherdSpec& spec_;
  GuardedShepherd* const shepherd_;
  const Clocks* const clocks_;
  Lease lease_;            // of the job's epoch, as last read
  bool seen_ = false;      // some lease has been read
  bool replaced_ = false;  // by a lease of another epoch
  int64_t over_since_ms_ = INT64_MAX;
  int64_t paused_for_ = -1;  // the confirmation that expired last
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
