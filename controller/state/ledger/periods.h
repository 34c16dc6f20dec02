// The times at which the ledger can split usage exactly. All are in UTC. PURE.
#ifndef XCE_CONTROLLER_STATE_LEDGER_PERIODS_H_
#define XCE_CONTROLLER_STATE_LEDGER_PERIODS_H_

#include <algorithm>
#include <array>
#include <cstdint>

namespace xce::state {

using LedgerTime = uint32_t;  // seconds since the epoch

inline LedgerTime ledger_time(int64_t time_ms) {
  return static_cast<LedgerTime>(std::clamp<int64_t>(time_ms / 1000, 0, UINT32_MAX - 1));
}
inline LedgerTime start_of_hour(LedgerTime time) { return time - time % 3600; }

struct LedgerPeriods {
  // Kinds of boundaries. kLocalMonth: each hour at which a month begins in some time zone.
  enum Kind : uint8_t { kHour, kLocalMonth, kDay, kMonth, kYear, kKinds };

  // The last boundary at or before `time`. 0 is always a boundary.
  LedgerTime start_of(LedgerTime time) const;
  // The boundary up to `now` that is nearest to the start of the hour of `time`, a past time.
  LedgerTime nearest(LedgerTime time, LedgerTime now) const;
  // The same in milliseconds. The present and the future give `now_ms`.
  int64_t nearest_ms(int64_t time_ms, int64_t now_ms) const {
    if (time_ms >= now_ms) return now_ms;
    return int64_t{nearest(ledger_time(time_ms), ledger_time(now_ms))} * 1000;
  }
  // Gives up some of the least useful boundaries.
  void coarsen(LedgerTime now);

  std::array<LedgerTime, kKinds> kept_from{};  // earlier boundaries of each kind are given up
};

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_LEDGER_PERIODS_H_
