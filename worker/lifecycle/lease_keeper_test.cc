#include "worker/lifecycle/lease_keeper.h"

#include <gtest/gtest.h>

namespace xce::worker {
namespace {

LeaseGranted sent_at(int64_t sent_ms) { return {sent_ms, sent_ms + 30'000, /*in_step=*/true}; }

// Has a lease from 1 s to 31 s, and a short lease until 3 s.
LeaseKeeper with_leases() {
  LeaseKeeper keeper;
  keeper.note_short_lease(2000);
  keeper.renew(sent_at(1000), 1001);
  return keeper;
}

TEST(LeaseKeeper, HeartbeatsExtendValidLeasesWithoutTheSupervisor) {
  LeaseKeeper keeper = with_leases();
  for (int64_t ms = 2000; ms <= 60'000; ms += 1000) keeper.extend(sent_at(ms), ms + 1);
  EXPECT_EQ(keeper.lease().until_ms, 90'000);
  EXPECT_EQ(keeper.lease().confirmed_ms, 60'000);
}

TEST(LeaseKeeper, OnlyTheSupervisorResumesAnExpiredShortLease) {
  LeaseKeeper keeper = with_leases();
  keeper.extend(sent_at(2999), 3000);
  EXPECT_EQ(keeper.lease().until_ms, 32'999);
  EXPECT_EQ(keeper.lease().confirmed_ms, 1000);
  keeper.renew(sent_at(2999), 3002);
  EXPECT_EQ(keeper.lease().confirmed_ms, 2999);
}

TEST(LeaseKeeper, OnlyTheSupervisorRenewsAnExpiredLease) {
  LeaseKeeper keeper = with_leases();
  keeper.extend(sent_at(30'999), 31'000);
  EXPECT_EQ(keeper.lease().until_ms, 31'000);
  keeper.renew(sent_at(30'999), 31'001);
  EXPECT_EQ(keeper.lease().until_ms, 60'999);
}

TEST(LeaseKeeper, AnExpiredLeaseWaitsUntilTheWorkerKnowsWhichAttemptsAreCurrent) {
  LeaseKeeper keeper = with_leases();
  keeper.renew({40'000, 70'000, /*in_step=*/false}, 40'001);
  EXPECT_EQ(keeper.lease().until_ms, 31'000);
}

TEST(LeaseKeeper, AfterARestoreAnExpiredLeaseWaitsForTheLeasesOfTheLostCluster) {
  LeaseKeeper keeper = with_leases();
  EXPECT_TRUE(keeper.note_restore(7, 100'000));
  EXPECT_FALSE(keeper.note_restore(7, 120'000));
  keeper.renew(sent_at(133'000), 133'001);
  EXPECT_EQ(keeper.lease().until_ms, 31'000);
  keeper.renew(sent_at(133'500), 133'501);
  EXPECT_EQ(keeper.lease().until_ms, 163'500);
}

TEST(LeaseKeeper, ARestoreWithinTheLeaseDelaysNothing) {
  LeaseKeeper keeper = with_leases();
  EXPECT_FALSE(keeper.note_restore(7, 30'000));
  keeper.renew(sent_at(32'000), 32'001);
  EXPECT_EQ(keeper.lease().until_ms, 62'000);
}

TEST(LeaseKeeper, AnOlderGrantDoesNotShortenALease) {
  LeaseKeeper keeper = with_leases();
  keeper.extend(sent_at(2500), 2501);
  keeper.renew(sent_at(2000), 2502);
  EXPECT_EQ(keeper.lease().until_ms, 32'500);
  EXPECT_EQ(keeper.lease().confirmed_ms, 2500);
}

}  // namespace
}  // namespace xce::worker
