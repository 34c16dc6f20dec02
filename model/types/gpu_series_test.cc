#include "model/types/gpu_series.h"

#include <gtest/gtest.h>

#include <random>

namespace xce {
namespace {

TEST(GpuSeries, SpreadsAReportOverItsIntervalsAndLeavesGapsUnknown) {
  GpuUsage series;
  series.start_ms = 5000;
  add_gpu_time({10'000, 10'000}, 5000, 15'000, &series);
  add_gpu_time({5000, 20'000}, 30'000, 40'000, &series);
  EXPECT_EQ(series.interval_s, 10U);
  EXPECT_EQ(series.measured_ms, (std::vector<uint64_t>{10'000, 0, 10'000, 10'000}));
  EXPECT_EQ(series.busy_ms, (std::vector<uint64_t>{10'000, 0, 2500, 2500}));
  EXPECT_EQ(intervals_of(series)[1].percent(), std::nullopt);
  EXPECT_EQ(total_of(series).percent(), 50);
}

TEST(GpuSeries, StaysBoundedAndKeepsItsTotalsWhateverTheTimes) {
  for (uint64_t seed = 0; seed < 200; ++seed) {
    std::mt19937_64 random(seed);
    GpuUsage series;
    series.start_ms = 1'000'000;
    GpuTime total;
    for (int i = 0; i < 50; ++i) {
      const auto time = [&] { return static_cast<int64_t>(random()) >> (seed % 50); };
      const uint64_t measured_ms = random() % 1'000'000 + 1, busy_ms = random() % measured_ms;
      add_gpu_time({busy_ms, measured_ms}, time(), time(), &series);
      total = {total.busy_ms + busy_ms, total.measured_ms + measured_ms};
      ASSERT_LE(series.measured_ms.size(), kMaxGpuIntervals);
    }
    for (const GpuTime& each : intervals_of(series)) ASSERT_LE(each.busy_ms, each.measured_ms);
    coarsen(1, &series);
    ASSERT_EQ(series.busy_ms, std::vector<uint64_t>{total.busy_ms}) << seed;
    ASSERT_EQ(series.measured_ms, std::vector<uint64_t>{total.measured_ms}) << seed;
    ASSERT_NE(series.interval_s, 0U);
  }
}

}  // namespace
}  // namespace xce
