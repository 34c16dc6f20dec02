#include "scheduler/policy/shares/fair_tree.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "scheduler/policy/order/order.h"
#include "scheduler/policy/policy_testutil.h"

namespace xce::sched {
namespace {

using testing::ElementsAre;

constexpr int64_t kHour = 3'600'000;

class FairTreeTest : public testing::Test {
 protected:
  FairTreeTest() {
    s.view.set_fair_share(kHour);
    s.account("big", "", 3);
    s.account("small", "", 1);
    s.account("big", "ann");
    s.account("big", "bob");
    s.account("small", "cem");
  }
  void job(JobId id, const std::string& account, const std::string& user) {
    Job& job = s.job(id);
    job.spec.account = account;
    job.spec.user = user;
  }
  Story s;
};

TEST_F(FairTreeTest, AccountsHaveTheirSharesAndUsersTheirsWithin) {
  s.host("h1", 8);
  for (JobId id = 1; id <= 4; ++id) job(id, "small", "cem");
  for (JobId id = 5; id <= 8; ++id) job(id, "big", "ann");
  for (JobId id = 9; id <= 12; ++id) job(id, "big", "bob");
  s.tell();
  std::map<std::string, int> running;
  for (const JobId id : s.round()) ++running[s.jobs[id].spec.user];
  EXPECT_EQ(running["cem"], 2);
  EXPECT_EQ(running["ann"], 3);
  EXPECT_EQ(running["bob"], 3);
}

TEST_F(FairTreeTest, WhoUsedNothingPaysForTheAccountButNotWithinIt) {
  s.host("h1", 1);
  job(1, "big", "ann");
  s.tell();
  s.round();
  s.now_ms += 100'000;
  s.end(1);
  job(2, "big", "ann");
  job(3, "big", "bob");
  job(4, "small", "cem");
  s.tell();
  std::vector<JobId> order;
  for (const InLine& each : first_in_line(s.view, s.now_ms, 10)) order.push_back(each.id);
  EXPECT_THAT(order, ElementsAre(4, 3, 2));
  const auto shares = fair_shares(s.view, s.now_ms);
  EXPECT_EQ(shares.size(), 3u);
  EXPECT_DOUBLE_EQ(shares.rbegin()->second, 1);  // cem, who came last
}

TEST_F(FairTreeTest, RowsForPeople) {
  s.host("h1", 1);
  job(1, "big", "ann");
  s.tell();
  s.round();
  s.now_ms += 100'000;
  const std::vector<ShareRow> rows = share_rows(s.view, s.now_ms);
  ASSERT_EQ(rows.size(), 5u);
  std::map<std::string, ShareRow> by_name;
  for (const ShareRow& row : rows) by_name[row.account + "/" + row.user] = row;
  EXPECT_DOUBLE_EQ(by_name["big/"].share, 0.75);
  EXPECT_DOUBLE_EQ(by_name["big/ann"].share, 0.375);
  EXPECT_DOUBLE_EQ(by_name["big/"].used, 1);
  EXPECT_NEAR(by_name["big/ann"].used_cpu_s, 100, 2);
  EXPECT_EQ(by_name["small/cem"].used, 0);
}

TEST(Order, WithoutAccountsItIsThatOfRounds) {
  Story s;
  s.host("h1", 100);
  s.queue("high").priority = 1;
  s.job(1);
  s.array(2, 5);
  s.job(7, 2).spec.priority = 3;
  s.job(8).spec.queue = "high";
  s.job(9);
  s.tell();
  std::vector<JobId> order;
  for (const InLine& each : first_in_line(s.view, s.now_ms, 4)) order.push_back(each.id);
  EXPECT_THAT(order, ElementsAre(8, 7, 1, 2));
}

}  // namespace
}  // namespace xce::sched
