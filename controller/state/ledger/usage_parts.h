// Takes usage out of a series, without making it negative anywhere. PURE.
#ifndef XCE_CONTROLLER_STATE_LEDGER_USAGE_PARTS_H_
#define XCE_CONTROLLER_STATE_LEDGER_USAGE_PARTS_H_

#include <cstdint>
#include <vector>

#include "controller/state/ledger/series.h"

namespace xce::state {

// Usage within one point, or at one rate between two points.
struct UsagePart {
  LedgerSpan span;
  uint64_t usage = 0;
  bool is_point = false;
};

// The parts that lie wholly within the period, oldest first. The series' final rate must be 0.
std::vector<UsagePart> usage_parts(const LedgerSeries& series, LedgerSpan period);
uint64_t total_usage(const std::vector<UsagePart>& parts);

// `rate` is modulo 2^64, so it can be negative. A span that ends at UINT32_MAX stays open.
void add_rate_within(LedgerSeries& series, LedgerSpan span, uint64_t rate);
// Takes `seconds` out of these parts of the series, newest first.
void take_usage(LedgerSeries& series, const std::vector<UsagePart>& parts, uint64_t seconds);
// Takes a rate out of each part that overlaps the span. The series' final rate must be 0.
void take_rate(LedgerSeries& series, LedgerSpan span, uint64_t rate);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_LEDGER_USAGE_PARTS_H_
