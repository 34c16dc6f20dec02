#include "controller/consensus/snapshot_interval.h"

#include <gtest/gtest.h>

namespace xce::consensus {
namespace {

constexpr uint64_t kMebibyte = uint64_t{1} << 20;

TEST(SnapshotInterval, GrowsWithTheStateUpToTheSetting) {
  const Options options;
  EXPECT_EQ(snapshot_interval_bytes(options, 0), 8 * kMebibyte);
  EXPECT_EQ(snapshot_interval_bytes(options, 160 * kMebibyte), 20 * kMebibyte);
  EXPECT_EQ(snapshot_interval_bytes(options, 1000 * kMebibyte), 64 * kMebibyte);
}

TEST(SnapshotInterval, ASmallSettingIsExactAndALargeOneDelaysEarlySnapshots) {
  Options options;
  options.snapshot_log_bytes = kMebibyte;
  EXPECT_EQ(snapshot_interval_bytes(options, 0), kMebibyte);
  options.snapshot_log_bytes = 800 * kMebibyte;
  EXPECT_EQ(snapshot_interval_bytes(options, 0), 100 * kMebibyte);
}

}  // namespace
}  // namespace xce::consensus
