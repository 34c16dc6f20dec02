// The use of one resource over time, stored as the changes of its rate. A job adds one change when
// it gets the resource and one when it releases it, however long it runs. Neighboring changes can
// be merged into one point, which loses only how the usage was spread between them. PURE.
#ifndef XCE_CONTROLLER_STATE_LEDGER_SERIES_H_
#define XCE_CONTROLLER_STATE_LEDGER_SERIES_H_

#include <cstddef>
#include <cstdint>
#include <vector>

#include "controller/state/ledger/periods.h"

namespace xce::state {

// The changes from `first` to `last`. Both sums are modulo 2^64, so they can be negative.
struct LedgerPoint {
  LedgerTime first = 0, last = 0;
  uint64_t change = 0;  // of the rate
  uint64_t amount = 0;  // what the changes add to the usage until `last`; or a counter's value
};
using LedgerSeries = std::vector<LedgerPoint>;  // in the order of time, without overlaps

struct LedgerSpan {
  LedgerTime from = 0, to = 0;
};

// The point that covers `time`. It is added if there is none.
LedgerPoint& point_at(LedgerSeries& series, LedgerTime time);
// Adds `by`, modulo 2^64, to the rate from `time` on.
void change_rate(LedgerSeries& series, LedgerTime time, uint64_t by);
// The rate after the last change.
uint64_t final_rate(const LedgerSeries& series);
bool is_in_order(const LedgerSeries& series);

struct MergeRule {
  const LedgerPeriods& periods;
  LedgerTime now;
  LedgerTime reset;  // one more boundary
  bool is_maximum;   // the series is a counter of which only the largest value matters
};
// Merges the points of each period, among the last `count` points.
void merge_points(const MergeRule& rule, size_t count, LedgerSeries* series);

// Exact if no point extends across an end of the span. Adjacent spans always add up.
uint64_t usage_in(const LedgerSeries& series, LedgerSpan span);
// The same between each two of the ascending `bounds`, of which there are at least two.
std::vector<uint64_t> usage_by_interval(const LedgerSeries& series,
                                        const std::vector<LedgerTime>& bounds);
// Usage counts half for each half-life that has passed until `now`, which is not before span.to.
uint64_t decayed_usage_in(const LedgerSeries& series, LedgerSpan span, LedgerTime now,
                          uint32_t half_life_s);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_LEDGER_SERIES_H_
