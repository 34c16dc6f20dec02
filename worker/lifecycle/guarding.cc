#include "worker/lifecycle/guarding.h"

#include <algorithm>

#include "worker/lifecycle/job_end.h"

namespace xce::worker {
namespace {

constexpr int64_t kGuardLookMs = 1000;  // between two looks at the lease
constexpr int64_t kMarginMs = 1000;     // that a shepherd has beyond its kill wait
constexpr int64_t kShepherdFirstMs = 100;

// Pauses the job when its short lease expires, in case its shepherd is stopped or waits for a disk.
// The shepherd then gets SIGHUP, and resumes the job once the lease is confirmed. `paused_for` is
// the confirmation that expired last. Returns the time until the next call.
int64_t keep_short_lease(const ShepherdSpec& spec, GuardedShepherd* shepherd, const Clocks& clocks,
                         int64_t* paused_for) {
  if (spec.short_lease_ms() == 0) return kGuardLookMs;
  const std::optional<Lease> lease = shepherd->read_lease();
  if (!lease) return kShepherdFirstMs;
  const int64_t left_ms =
      lease->confirmed_ms + spec.short_lease_ms() + kShepherdFirstMs - clocks.boot_ms();
  if (left_ms > 0) return std::min(left_ms, kGuardLookMs);
  if (*paused_for != lease->confirmed_ms) {
    *paused_for = lease->confirmed_ms;
    shepherd->signal_job(kSigStop);
    shepherd->signal_shepherd(GuardedShepherd::Signal::kHangup);
  }
  return kShepherdFirstMs;
}

}  // namespace

int guard_shepherd(const ShepherdSpec& spec, GuardedShepherd* shepherd, const Clocks& clocks) {
  int64_t over_since_ms = 0;
  int64_t paused_for = -1;
  for (;;) {
    if (shepherd->wait_for_signal(keep_short_lease(spec, shepherd, clocks, &paused_for)))
      shepherd->signal_shepherd(GuardedShepherd::Signal::kTerminate);
    const std::optional<Lease> lease = shepherd->read_lease();
    if (!lease || (lease->epoch == spec.lease_epoch && clocks.boot_ms() < lease->until_ms)) {
      over_since_ms = 0;
    } else if (over_since_ms == 0) {
      over_since_ms = clocks.boot_ms();
    } else if (clocks.boot_ms() - over_since_ms > spec.kill_wait_ms + kMarginMs) {
      // It should have ended the job by now, so it is stopped.
      shepherd->signal_shepherd(GuardedShepherd::Signal::kKill);
    }
    const std::optional<GuardedShepherd::End> end = shepherd->reap_shepherd();
    if (!end) continue;
    if (!end->killed) return end->exit_code;
    shepherd->kill_inherited();
    return 1;
  }
}

}  // namespace xce::worker
