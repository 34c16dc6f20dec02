// The clocks can also jump while there is no primary. To detect this, each controller saves the
// offset between steady time and its machine's monotonic clock in the file `clock-anchor`. This
// anchor is valid until the machine reboots.
// - A new primary that has no anchor mistakes a forward jump for an outage. When a job ends, the
//   run time that its worker measured corrects the error.
// - An entry that a standby applies late would make its anchor too low. A standby therefore lowers
//   its anchor by more than a second only if the entry is new and agrees with the majority's
//   clocks.
// - With only two controllers running, there is no median. Cluster time then advances evenly, and
//   stays between their two clocks. If the primary's machine has rebooted, cluster time can lag
//   until the third controller returns.
#include "controller/service/time/steady_clock.h"

#include <algorithm>
#include <cstdlib>

namespace xce::service {
namespace {

// Smaller differences come from the network, or from clocks that are being slewed.
constexpr int64_t kMinStepMs = 2000;
// Readings of other clocks that were delayed look like a small step back, until the next ones arrive.
constexpr int64_t kMaxDelayMs = 60'000;
constexpr uint64_t kConfirmMs = 2500;
constexpr uint64_t kNoticeMs = 3000;  // daemons ask for the time at least once per second

}  // namespace

int64_t SteadyClock::expected_ms(uint64_t now_ms) const {
  return leads_ && anchor_ms_ ? *anchor_ms_ + static_cast<int64_t>(now_ms) + offset_ms_ : 0;
}

bool SteadyClock::has_just_stepped(uint64_t now_ms) const {
  return behind_since_ms_ || (stepped_at_ms_ && now_ms - *stepped_at_ms_ < kNoticeMs);
}

int64_t SteadyClock::corrected_ms(int64_t reported_ms, int64_t time_ms, uint64_t now_ms) const {
  if (last_step_ms_ <= 0 || reported_ms <= 0 || !has_just_stepped(now_ms)) return reported_ms;
  const bool lags_by_step = std::abs(time_ms - last_step_ms_ - reported_ms) < kMinStepMs / 2;
  return lags_by_step ? reported_ms + last_step_ms_ : reported_ms;
}

void SteadyClock::follow(int64_t steady_ms, bool fresh, uint64_t now_ms) {
  // An entry that is applied late makes this too small, but never too large.
  const int64_t anchor_ms = steady_ms - static_cast<int64_t>(now_ms);
  if (anchor_ms_ ? anchor_ms > *anchor_ms_ - (fresh ? kMinStepMs / 2 : 0) : fresh) {
    anchor_ms_ = anchor_ms;
  }
}

void SteadyClock::lead(int64_t time_ms, int64_t offset_ms) {
  leads_ = true;
  logged_ms_ = time_ms - offset_ms;
  offset_ms_ = offset_ms;
  serving_since_ms_ = 0;
  behind_since_ms_.reset();
}

void SteadyClock::measure(int64_t time_ms, uint64_t now_ms) {
  if (!leads_) return;
  const auto now = static_cast<int64_t>(now_ms);
  const int64_t shown_ms = time_ms - offset_ms_ - now;
  int64_t anchor_ms = anchor_ms_.value_or(shown_ms);
  if (serving_since_ms_ == 0) {
    // The log must show an outage, even if a step back hides its length.
    anchor_ms = std::max(anchor_ms, logged_ms_ + 1 - now);
    serving_since_ms_ = anchor_ms + now;
  }
  anchor_ms_ = anchor_ms;
  const int64_t step_ms = shown_ms - anchor_ms;
  if (std::abs(step_ms) < kMinStepMs) {
    anchor_ms_ = anchor_ms + std::clamp<int64_t>(step_ms, -1, 1);  // follows a drift
    behind_since_ms_.reset();
    return;
  }
  if (step_ms < 0 && step_ms > -kMaxDelayMs) {
    behind_since_ms_ = behind_since_ms_.value_or(now_ms);
    behind_ms_ = -step_ms;
    if (now_ms - *behind_since_ms_ < kConfirmMs) return;
  }
  // Whole seconds, so that no charge is rounded differently.
  last_step_ms_ = (step_ms + (step_ms > 0 ? 500 : -500)) / 1000 * 1000;
  offset_ms_ += last_step_ms_;
  stepped_at_ms_ = now_ms;
  behind_since_ms_.reset();
}

}  // namespace xce::service
