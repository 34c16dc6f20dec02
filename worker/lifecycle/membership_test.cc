#include "worker/lifecycle/membership.h"

#include <gtest/gtest.h>

namespace xce::worker {
namespace {

constexpr HostRecord kUnknown = HostRecord::kNone, kKnown = HostRecord::kThisDirectory;
const Membership kOwn{/*cluster_id=*/7, /*index=*/500, /*reports=*/20, /*founder_id=*/7};

TEST(Membership, IsReadAsItWasWritten) {
  const Membership written{~uint64_t{0}, 2, 3, 4, 5, 6, {7, 8}};
  EXPECT_EQ(format_membership(parse_membership(format_membership(written))),
            "18446744073709551615 2 3 4 5 6 7 8\n");
}

TEST(Membership, ReadsTheFileOfAnOlderWorker) {
  EXPECT_EQ(format_membership(parse_membership("77 12\n")), "77 12 0 0 0 0\n");
  EXPECT_EQ(parse_membership("").cluster_id, 0U);
  EXPECT_EQ(parse_membership("damaged").cluster_id, 0U);
}

TEST(Membership, TheOwnClusterMustKnowWhatTheWorkerHasSeen) {
  EXPECT_EQ(relation_to_same_id(kOwn, {7, 500, 20}, true), Relation::kOwn);
  EXPECT_EQ(relation_to_same_id(kOwn, {7, 499, 20}, true), Relation::kOutdated);
  EXPECT_EQ(relation_to_same_id(kOwn, {7, 9000, 19}, true), Relation::kOutdated);
  EXPECT_EQ(relation_to_same_id(kOwn, {7, 9000, 0}, false), Relation::kOwn);
}

TEST(Membership, AnOutdatedCopyStaysOutdatedWhileItsLogGrows) {
  EXPECT_TRUE(is_grown_copy(kOwn, {{7, 490, 20}, 1}, {7, 510, 20}, 1));
  EXPECT_TRUE(is_grown_copy(kOwn, {{7, 510, 20}, 1}, {7, 520, 20}, 2)) << "after its failover";
  EXPECT_FALSE(is_grown_copy(kOwn, {{7, 490, 20}, 1}, {7, 501, 20}, 2));
  EXPECT_FALSE(is_grown_copy(kOwn, {{7, 510, 20}, 1}, {7, 501, 20}, 2));
  EXPECT_FALSE(is_grown_copy(kOwn, {{7, 510, 19}, 1}, {7, 520, 20}, 2));
}

TEST(Membership, ANewClusterIsForeignHoweverLongItsLogIs) {
  EXPECT_EQ(relation_to_other_id(kOwn, {8, 3, 0, 8}, kUnknown), Relation::kForeign);
  EXPECT_EQ(relation_to_other_id(kOwn, {8, 9000, 0, 8}, kUnknown), Relation::kForeign);
}

TEST(Membership, ARestoreIsRecognizedByItsFounderOrByItsRecordOfTheWorker) {
  EXPECT_EQ(relation_to_other_id(kOwn, {8, 9000, 0, 7, 1000}, kUnknown), Relation::kRestored);
  EXPECT_EQ(relation_to_other_id({7, 500}, {8, 9000, 0, 7, 1000}, kUnknown), Relation::kRestored);
  EXPECT_EQ(relation_to_other_id(kOwn, {8, 9000}, kKnown), Relation::kRestored);
  EXPECT_EQ(relation_to_other_id({7, 500}, {8, 9000}, kUnknown), Relation::kForeign);
}

TEST(Membership, AClusterThatARestoreReplacedIsForeign) {
  const Membership restored{8, 9000, 20, 7, 1000};
  EXPECT_EQ(relation_to_other_id(restored, kOwn, kKnown), Relation::kForeign);
  EXPECT_EQ(relation_to_other_id(restored, {9, 9999, 0, 7, 999}, kKnown), Relation::kForeign);
  EXPECT_EQ(relation_to_other_id(restored, {9, 8000, 0, 7, 1001}, kKnown), Relation::kRestored);
}

TEST(Membership, ARestoreWithAClockThatIsBehindIsLaterByTheWorkersClock) {
  const Membership restored{8, 9000, 20, 7, 1000, /*local_restored_ms=*/5000};
  EXPECT_EQ(relation_to_other_id(restored, {9, 8000, 0, 7, 10, 5001}, kKnown), Relation::kRestored);
  EXPECT_EQ(relation_to_other_id(restored, {9, 8000, 0, 7, 10, 4999}, kKnown), Relation::kForeign);
}

TEST(Membership, AWorkerNeverReturnsToAClusterThatItHasLeft) {
  const Membership first{8, 9000, 20, 7, 1000, 5000};
  const Membership second = move_to(first, {9, 8000, 0, 7, 10, 6000});
  EXPECT_EQ(relation_to_other_id(move_to(second, second), first, kKnown), Relation::kForeign);
  Membership own = first;
  for (uint64_t id = 100; id < 200; ++id) own = move_to(own, {id});
  EXPECT_EQ(own.left_ids.size(), 16U);
  EXPECT_EQ(own.left_ids.back(), 198U);
}

TEST(Membership, ANewDirectoryReturnsToTheClusterOfThePreviousOne) {
  EXPECT_EQ(relation_to_other_id(kOwn, {8, 3, 0, 8}, HostRecord::kOtherDirectory),
            Relation::kRestored);
  EXPECT_EQ(relation_to_other_id(kOwn, {8, 3, 0, 8}, kKnown), Relation::kForeign);
}

}  // namespace
}  // namespace xce::worker
