#include "controller/state/ledger/usage_parts.h"

#include <gtest/gtest.h>

namespace xce::state {
namespace {

TEST(UsageParts, ARateIsTakenFromEachHourThatHasIt) {
  LedgerSeries series;
  add_rate_within(series, {3000, 4000}, 2);
  add_rate_within(series, {2900, 4100}, 5);
  merge_points({LedgerPeriods(), 100'000, 0, false}, series.size(), &series);
  ASSERT_EQ(series.size(), 2u);
  take_rate(series, {3000, 4000}, 2);
  EXPECT_EQ(usage_in(series, {0, 3600}), 700u * 5);
  EXPECT_EQ(usage_in(series, {3600, 7200}), 500u * 5);
}

TEST(UsageParts, NoMoreIsTakenThanACreditHasLeft) {
  LedgerSeries series;
  add_rate_within(series, {100, 200}, 2);
  take_usage(series, usage_parts(series, {0, 3600}), 150);
  take_rate(series, {100, 200}, 2);
  EXPECT_EQ(usage_in(series, {0, 3600}), 0u);
  EXPECT_EQ(final_rate(series), 0u);
}

}  // namespace
}  // namespace xce::state
