// Who waits for which of the site's programs.
#include "worker/lifecycle/prologs.h"

#include <gtest/gtest.h>

namespace xce::worker {
namespace {

using Next = Prologs::Next;
constexpr Key k1{1, 1}, k2{2, 1}, k3{3, 1};

TEST(Prologs, AJobStartsAfterItsPrologAndItsEpilogFollows) {
  Prologs site;
  EXPECT_EQ(site.enter(k1), Next::kRunProlog);
  EXPECT_EQ(site.enter(k1), Next::kWait);
  EXPECT_FALSE(site.ended(k1, true));
  EXPECT_EQ(site.enter(k1), Next::kStart);
  EXPECT_TRUE(site.leave(k1));
  EXPECT_TRUE(site.knows(k1));
  EXPECT_FALSE(site.ended(k1, true));
  EXPECT_FALSE(site.knows(k1));
}

TEST(Prologs, AFailedPrologIsClearedUpAndRunsAgainForWhoComesAgain) {
  Prologs site;
  site.enter(k1);
  EXPECT_TRUE(site.ended(k1, false));
  EXPECT_EQ(site.enter(k1), Next::kWait);
  EXPECT_FALSE(site.ended(k1, true));
  EXPECT_EQ(site.enter(k1), Next::kRunProlog);
}

TEST(Prologs, AJobThatGoesDuringItsPrologHasAnEpilog) {
  Prologs site;
  site.enter(k1);
  EXPECT_FALSE(site.leave(k1)) << "one after the other";
  EXPECT_TRUE(site.ended(k1, true));
  site.enter(k2);
  site.leave(k2);
  site.enter(k2);  // it is this host's after all
  site.ended(k1, true);
  EXPECT_EQ(site.enter(k2), Next::kRunProlog);
}

TEST(Prologs, AJobWaitsForTheEpilogsBeforeItAndNotForLaterOnes) {
  Prologs site;
  for (const Key job : {k1, k2}) {
    site.enter(job);
    site.ended(job, true);
  }
  EXPECT_TRUE(site.leave(k1));
  EXPECT_EQ(site.enter(k3), Next::kWait);
  EXPECT_TRUE(site.leave(k2));
  site.ended(k1, true);
  EXPECT_EQ(site.enter(k3), Next::kRunProlog);
}

TEST(Prologs, NoPrologBeginsUntilAFailureIsTaken) {
  Prologs site;
  site.add_failure({k1, true, "ended with 1"});
  EXPECT_EQ(site.enter(k2), Next::kWait);
  EXPECT_FALSE(site.owes_epilog(k2));
  EXPECT_EQ(site.take_failures().size(), 1U);
  EXPECT_EQ(site.enter(k2), Next::kRunProlog);
  EXPECT_TRUE(site.owes_epilog(k2));
}

TEST(Prologs, OverARestart) {
  Prologs site;
  site.restore(k1, true);
  site.restore(k2, false);
  EXPECT_EQ(site.enter(k1), Next::kStart);
  EXPECT_EQ(site.enter(k2), Next::kRunProlog) << "nobody knows how far it came";
  site.restore(k3, false);
  EXPECT_TRUE(site.leave(k3));
  EXPECT_FALSE(site.leave({4, 1})) << "one that never came";
}

TEST(Prologs, TheNextAttemptWaitsForTheEpilogAfterAnAbandonedProlog) {
  Prologs site;
  site.enter(k1);
  site.leave(k1);
  EXPECT_EQ(site.enter({1, 2}), Next::kWait);
  EXPECT_TRUE(site.ended(k1, true));
  EXPECT_EQ(site.enter({1, 2}), Next::kWait);
  site.ended(k1, true);
  EXPECT_EQ(site.enter({1, 2}), Next::kRunProlog);
}

TEST(Prologs, AnEpilogCanBeOwedWithoutAProlog) {
  Prologs site;
  EXPECT_TRUE(site.owe_epilog(k1));
  EXPECT_FALSE(site.has_begun(k1));
  EXPECT_TRUE(site.leave(k1));
  EXPECT_FALSE(site.owe_epilog(k1));
  EXPECT_FALSE(site.ended(k1, true));
}

}  // namespace
}  // namespace xce::worker
