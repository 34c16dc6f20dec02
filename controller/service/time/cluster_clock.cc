#include "controller/service/time/cluster_clock.h"

#include <algorithm>
#include <cstdlib>

#include "absl/strings/str_cat.h"

namespace xce::service {
namespace {

// What clocks that are kept by NTP never differ by, nor what a message on its way adds.
constexpr int64_t kWrongMs = 10'000;
constexpr int64_t kDelayMs = 1000;  // of an entry or a clock reading that counts as current

// "30 days": whole ones of the largest unit, so that the words stay the same for a while.
std::string amount(int64_t ms) {
  struct Unit {
    int64_t ms;
    const char* name;
  };
  constexpr Unit kUnits[] = {{86'400'000, "day"}, {3'600'000, "hour"}, {60'000, "minute"}};
  for (const Unit& unit : kUnits) {
    const int64_t n = (ms + unit.ms / 2) / unit.ms;
    if (ms >= unit.ms) return absl::StrCat(n, " ", unit.name, n == 1 ? "" : "s");
  }
  return absl::StrCat(ms / 1000, " seconds");
}

}  // namespace

void ClusterClock::follow(int64_t time_ms, uint64_t now_ms) {
  const int64_t ahead_ms = time_ms - static_cast<int64_t>(now_ms);
  // The log is being replayed after an outage. Newer certificates would seem not yet valid.
  if (ahead_ms <= ahead_ms_ - kWrongMs) agreed_ = false;
  ahead_ms_ = ahead_ms;
}

void ClusterClock::agree(std::vector<int64_t> clocks, size_t voters, uint64_t now_ms,
                         int64_t expected_ms) {
  majority_.reset();
  if (clocks.size() <= voters / 2) return;
  std::sort(clocks.begin(), clocks.end());
  const int64_t low = clocks[(clocks.size() - 1) / 2], high = clocks[clocks.size() / 2];
  follow(std::clamp(std::max(time_ms(now_ms), expected_ms), low, high), now_ms);
  agreed_ = true;
  const auto now = static_cast<int64_t>(now_ms);
  majority_ = {low - now, high - now};
}

bool ClusterClock::is_present(int64_t time_ms, uint64_t now_ms) const {
  const int64_t ahead_ms = time_ms - static_cast<int64_t>(now_ms);
  return majority_ && ahead_ms >= majority_->low_ms - kDelayMs &&
         ahead_ms <= majority_->high_ms + kDelayMs;
}

bool ClusterClock::is_latest(int64_t time_ms, uint64_t now_ms) const {
  return majority_ &&
         std::abs(time_ms - static_cast<int64_t>(now_ms) - majority_->high_ms) <= kDelayMs;
}

std::string wrong_clocks(const std::vector<NodeClock>& clocks, int64_t time_ms) {
  std::string words;
  for (const NodeClock& each : clocks) {
    const int64_t ahead = each.clock_ms - time_ms;
    if (std::abs(ahead) < kWrongMs) continue;
    absl::StrAppend(&words, words.empty() ? "" : ", ", "controller ", each.id, "'s clock is ",
                    amount(std::abs(ahead)), ahead > 0 ? " ahead" : " behind");
  }
  if (!words.empty())
    absl::StrAppend(&words, "; correct the time and keep it synchronized with NTP");
  return words;
}

}  // namespace xce::service
