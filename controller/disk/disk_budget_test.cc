#include "controller/disk/disk_budget.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace xce::disk {
namespace {

using testing::ElementsAre;

constexpr uint64_t kMiB = uint64_t{1} << 20, kGiB = uint64_t{1} << 30;

TEST(DiskBudget, MoreUsersAreRefusedAsTheDiskFills) {
  const std::map<std::string, uint64_t> users = {
      {"ann", 100 * kMiB}, {"bob", 30 * kMiB}, {"cy", 2 * kMiB}, {"dee", 12'000}};
  EXPECT_THAT(refused_users(1000, 1000, users), testing::IsEmpty());
  EXPECT_THAT(refused_users(999, 1000, users), ElementsAre("ann"));
  EXPECT_THAT(refused_users(700, 1000, users), ElementsAre("ann", "bob"));
  EXPECT_THAT(refused_users(0, 1000, users), ElementsAre("ann", "bob", "cy"));
}

TEST(DiskBudget, TheHistoryShrinksBeforeAnybodyIsRefused) {
  const uint64_t needed = needed_bytes({8 * kGiB, 0}, 64 * kMiB);
  EXPECT_GT(history_room_bytes({8 * kGiB, 2 * kGiB}, needed, 5 * kGiB, 5 * kGiB), 5 * kGiB);
  EXPECT_LT(history_room_bytes({8 * kGiB, needed}, needed, 5 * kGiB, 5 * kGiB), 5 * kGiB);
}

TEST(DiskBudget, OtherFilesCostAtMostHalfOfTheHistory) {
  const Space full{100 * kGiB, 0};
  const uint64_t needed = needed_bytes(full, 0);
  uint64_t history = 4 * kGiB;
  for (int i = 0; i < 100; ++i) history = history_room_bytes(full, needed, history, 4 * kGiB);
  EXPECT_EQ(history, 2 * kGiB);
}

// The disk holds a log of at most 40 MiB, and three snapshots while the newest is written.
TEST(DiskBudget, OneUserIsRefusedWhileTheNextSnapshotStillFits) {
  for (const uint64_t total : {100 * kMiB, 200 * kMiB, kGiB, 4 * kGiB}) {
    for (uint64_t jobs = kMiB;; jobs += kMiB) {
      const uint64_t used = std::min(jobs, 40 * kMiB) + 2 * jobs;
      ASSERT_LT(used + jobs, total);
      const Space space{total, total - used};
      if (!refused_users(space.free_bytes, needed_bytes(space, jobs), {{"ann", jobs}}).empty())
        break;
    }
  }
}

}  // namespace
}  // namespace xce::disk
