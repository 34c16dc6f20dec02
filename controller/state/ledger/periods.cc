#include "controller/state/ledger/periods.h"

#include <utility>

#include "absl/time/civil_time.h"

namespace xce::state {
namespace {

constexpr int64_t kHourS = 3600, kDayS = 24 * kHourS;
constexpr int64_t kMaxZoneAheadS = 14 * kHourS, kMaxZoneBehindS = 12 * kHourS;

template <typename Unit>
int64_t start_of_unit(int64_t time) {
  constexpr absl::CivilDay kEpoch(1970, 1, 1);
  return (absl::CivilDay(Unit(kEpoch + time / kDayS)) - kEpoch) * kDayS;
}

}  // namespace

LedgerTime LedgerPeriods::start_of(LedgerTime time) const {
  const LedgerTime hour = start_of_hour(time);
  if (hour >= kept_from[kHour]) return hour;
  int64_t start = 0;
  const auto offer = [&](Kind kind, int64_t boundary) {
    if (boundary >= kept_from[kind]) start = std::max(start, boundary);
    return boundary >= kept_from[kind];
  };
  const int64_t month = start_of_unit<absl::CivilMonth>(time + kMaxZoneAheadS);
  offer(kLocalMonth, std::min<int64_t>(hour, month + kMaxZoneBehindS));
  if (!offer(kDay, time - time % kDayS) && !offer(kMonth, start_of_unit<absl::CivilMonth>(time)))
    offer(kYear, start_of_unit<absl::CivilYear>(time));
  return static_cast<LedgerTime>(start);
}

LedgerTime LedgerPeriods::nearest(LedgerTime time, LedgerTime now) const {
  const LedgerTime hour = start_of_hour(time), start = start_of(hour);
  LedgerTime inside = hour, next = start_of(now);
  if (next <= hour) return start;
  while (next - inside > 1) {
    const LedgerTime middle = inside + (next - inside) / 2;
    (start_of(middle) == start ? inside : next) = middle;
  }
  return next - hour < hour - start ? next : start;
}

void LedgerPeriods::coarsen(LedgerTime now) {
  // Each stage shortens the time for which a kind is kept to this number of days.
  constexpr std::pair<Kind, int64_t> kStages[] = {
      {kHour, 400},       {kDay, 800}, {kLocalMonth, 800}, {kHour, 35},       {kDay, 400},
      {kLocalMonth, 400}, {kHour, 1},  {kDay, 92},         {kLocalMonth, 40}, {kMonth, 1100},
      {kLocalMonth, 0},   {kHour, 0},  {kDay, 0},          {kMonth, 0},       {kYear, 0}};
  const int64_t today = now / kDayS;
  for (const auto& [kind, least_days] : kStages) {
    const int64_t days = today - kept_from[kind] / kDayS;
    if (days <= least_days) continue;
    kept_from[kind] = static_cast<LedgerTime>((today - std::max(least_days, days * 3 / 4)) * kDayS);
    return;
  }
}

}  // namespace xce::state
