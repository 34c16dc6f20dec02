// The ledger as a data structure. charges_test.cc tests what jobs are charged.
#include "controller/state/ledger/ledger.h"

#include <algorithm>
#include <cmath>
#include <random>
#include <string>
#include <vector>

#include "controller/state/ledger/read.h"
#include "gtest/gtest.h"

namespace xce::state {
namespace {

class UsageLedger : public testing::Test {
 protected:
  static constexpr LedgerTime kHour = 3600, kDay = 24 * kHour;
  static constexpr LedgerTime kJanuary = 1'767'225'600, kMarch = kJanuary + 59 * kDay;  // 2026

  void start(LedgerTime time, uint32_t cpus = 1, const std::string& user = "ann",
             const std::vector<Gres>& gres = {}) {
    ledger_.start(++id_, {"lab", user, "default"}, "", {{"n1", cpus, 0, gres}}, time);
    ledger_.count_placement(id_, true, cpus);
  }
  void run(LedgerTime from, LedgerTime to, uint32_t cpus = 1) {
    start(from, cpus);
    ledger_.release(id_, {}, {to - from});
  }
  LedgerPage read(int64_t since, int64_t until, uint32_t half_life_s = 0) const {
    std::optional<LedgerKey> position;
    return read_ledger(ledger_, {since * 1000, until * 1000, "", "", half_life_s},
                       int64_t{now_} * 1000, &position, Viewer());
  }
  static uint64_t cpu_s(const LedgerPage& page) {
    return page.rows.empty() ? 0 : used_seconds(page.rows[0].used, "cpu");
  }
  void TearDown() override { EXPECT_TRUE(ledger_.is_consistent()); }

  Ledger ledger_;
  JobId id_ = 0;
  LedgerTime now_ = kJanuary + 1000 * kDay;
};

TEST_F(UsageLedger, SplitsAYearLongJobAtAnyHourWithoutAPointPerHour) {
  run(kJanuary + 600, kJanuary + 365 * kDay, 2);
  EXPECT_EQ(ledger_.points(), 12U);
  EXPECT_EQ(cpu_s(read(0, kJanuary + kHour)), 6000U);
  const LedgerPage page = read(kMarch + 3000, kMarch + kHour + 3000);
  EXPECT_EQ(page.since_ms, int64_t{kMarch} * 1000);
  EXPECT_EQ(cpu_s(page), 7200U);
  EXPECT_EQ(page.rows.at(0).jobs, 0U);
}

TEST_F(UsageLedger, StaysExactWhileOldPeriodsMerge) {
  std::mt19937 random(1);
  const auto below = [&random](LedgerTime end) { return static_cast<LedgerTime>(random() % end); };
  std::vector<LedgerSpan> runs;
  for (int i = 0; i < 2000; ++i) {
    const LedgerTime from = kJanuary + below(990 * kDay);
    runs.push_back({from, from + below(i % 2 == 0 ? kHour : 9 * kDay)});
    run(from, runs.back().to, 3);
  }
  for (const size_t bound : {12'000, 5000, 1000, 100}) {
    for (int entry = 0; entry < 1000; ++entry) ledger_.compact(now_, bound);
    EXPECT_LE(ledger_.points(), bound);
    int64_t covered_ms = 0;
    for (LedgerTime since = 0, until = kJanuary; since < now_;
         since = until, until += below(20 * kDay)) {
      const LedgerPage page = read(since, until);
      ASSERT_EQ(page.since_ms, covered_ms);
      covered_ms = page.until_ms;
      const LedgerTime from = ledger_time(page.since_ms), to = ledger_time(page.until_ms);
      uint64_t seconds = 0, jobs = 0;
      for (const LedgerSpan& span : runs) {
        seconds += std::clamp(span.to, from, to) - std::clamp(span.from, from, to);
        if (span.from >= from && span.from < to) ++jobs;
      }
      ASSERT_EQ(cpu_s(page), 3 * seconds) << bound;
      ASSERT_EQ(page.rows.empty() ? 0 : page.rows[0].jobs, jobs) << bound;
    }
    EXPECT_EQ(read(0, 0).rows.at(0).max_wait_s, 3U);
  }
}

TEST_F(UsageLedger, KeepsLocalMonthsLongerThanOtherHours) {
  LedgerPeriods periods;
  periods.kept_from[LedgerPeriods::kHour] = periods.kept_from[LedgerPeriods::kDay] = now_;
  for (const LedgerTime midnight : {kMarch - 14 * kHour, kMarch + 8 * kHour})
    EXPECT_EQ(periods.nearest(midnight, now_), midnight);
  periods.kept_from[LedgerPeriods::kLocalMonth] = now_;
  for (const LedgerTime midnight : {kMarch - 14 * kHour, kMarch + 8 * kHour})
    EXPECT_EQ(periods.nearest(midnight, now_), kMarch);
}

TEST_F(UsageLedger, DecaysWithShortAndLongHalfLives) {
  constexpr LedgerTime kLength = 6 * kHour;
  for (LedgerTime time = now_ - kLength; time < now_; time += 10)
    run(time, time + 10, time < now_ - 120 ? 1000 : 100);
  EXPECT_LT(ledger_.points(), 300U);
  for (const uint32_t half_life_s : {60U, kHour, 7 * kDay}) {
    const auto older = [&](double age_s) {
      return std::exp2(-age_s / half_life_s) * half_life_s / std::log(2);
    };
    const double exact = 100 * older(0) + 900 * older(120) - 1000 * older(kLength);
    EXPECT_NEAR(static_cast<double>(cpu_s(read(0, 0, half_life_s))), exact, exact / 50);
  }
}

TEST_F(UsageLedger, OmitsPausesAlsoFromTheWastedTime) {
  start(kMarch);
  for (LedgerTime time = kMarch; time < kMarch + 1000; time += 10) {
    ledger_.pause(id_, time + 4);
    ledger_.resume(id_, time + 10);
  }
  EXPECT_EQ(ledger_.meters().at(id_).seconds_until(kMarch + 1002), 402);
  ledger_.release(id_, {}, {395, LedgerLine::kFailed, kMarch + 900});
  EXPECT_EQ(cpu_s(read(0, 0)), 395U);
  EXPECT_EQ(used_seconds(read(0, 0).rows.at(0).failed, "cpu"), 35U);
}

TEST_F(UsageLedger, SumsFurtherGpuTypesUnderOneName) {
  for (size_t i = 0; i < kMaxLedgerGpuTypes + 2; ++i)
    start(now_ - 10, 1, "ann", {{"gpu:t" + std::to_string(i), 2}});
  const LedgerRow row = read(0, 0).rows.at(0);
  EXPECT_EQ(used_seconds(row.used, "gres/gpu"), 20 * (kMaxLedgerGpuTypes + 2));
  EXPECT_EQ(used_seconds(row.used, "gres/gpu:t15"), 20U);
  EXPECT_EQ(used_seconds(row.used, "gres/gpu:(other)"), 40U);
}

TEST_F(UsageLedger, SumsFurtherUsersInOneRowAndReadsInPages) {
  for (size_t i = 0; i < kMaxLedgerLines + 3; ++i) start(now_ - 1, 1, std::to_string(i));
  EXPECT_EQ(read(0, 0).rows.at(0).user, kLedgerOther);
  EXPECT_EQ(cpu_s(read(0, 0)), 3U);
  uint64_t total_s = 0;
  std::optional<LedgerKey> position;
  do {
    const LedgerPage page = read_ledger(ledger_, {}, int64_t{now_} * 1000, &position, Viewer());
    EXPECT_LE(page.rows.size(), 500U);
    for (const LedgerRow& row : page.rows) total_s += used_seconds(row.used, "cpu");
    ledger_.release(id_--, {}, {5});  // a job ends between the pages
  } while (position);
  EXPECT_EQ(total_s, kMaxLedgerLines + 3);
}

TEST_F(UsageLedger, OnlyFairShareSeesAResetOfEarlierUsage) {
  LedgerHead head;
  head.began_ms = 1000;
  ledger_.restore(head);
  ledger_.reset("lab", "", kJanuary);
  EXPECT_TRUE(read(0, 0).rows.empty());
  const LedgerPage page = read(0, 0, kDay);
  ASSERT_EQ(page.rows.size(), 1U);
  EXPECT_EQ(page.rows[0].account, "lab");
  EXPECT_EQ(page.rows[0].queue, "");
}

}  // namespace
}  // namespace xce::state
