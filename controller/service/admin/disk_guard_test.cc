#include "controller/service/admin/disk_guard.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>

#include "controller/state/testing/state_testutil.h"
#include "model/codes/alarms.h"

namespace xce::state {
namespace {

class DiskGuardTest : public testing::Test {
 protected:
  static constexpr uint64_t kMiB = uint64_t{1} << 20;

  DiskGuardTest() {
    JobSpec spec = a_job();
    spec.body = std::make_shared<const JobBody>(JobBody{"#!/bin/sh\n" + std::string(700'000, '#')});
    for (int i = 0; i < 2; ++i) ids.push_back(c.run(alice(), spec).job);
    EXPECT_EQ(c.run(bob(), a_job()).status, 0);
  }

  Cluster c;
  std::vector<JobId> ids;
  service::Alarms alarms{1};
  service::DiskGuard guard{1, &c.state, &alarms};
};

TEST_F(DiskGuardTest, RefusesTheHeaviestUserWhileSpaceIsShortEvenIfTheJobsHaveEnded) {
  ASSERT_EQ(c.run(alice(), JobControl{ids, JobAction::kKill}).status, 0);
  guard.on_report({90 * kMiB, 100 * kMiB}, {}, 0);
  EXPECT_TRUE(guard.refuses("alice"));
  EXPECT_FALSE(guard.refuses("bob"));
  ASSERT_EQ(alarms.list().size(), 1U);
  guard.on_report({100 * kMiB, 100 * kMiB}, {}, 1000);
  EXPECT_FALSE(guard.refuses("alice"));
  EXPECT_TRUE(alarms.list().empty());
}

TEST_F(DiskGuardTest, OnlyAStepOfTheUsualSizeIsExempt) {
  JobSpec spec = a_job();
  EXPECT_FALSE(service::is_ordinary_step(spec));
  spec.step = std::make_shared<const Step>(Step{ids[0]});
  EXPECT_TRUE(service::is_ordinary_step(spec));
  spec.body = c.state.job(ids[0])->spec.body;
  EXPECT_FALSE(service::is_ordinary_step(spec));
}

TEST_F(DiskGuardTest, ThePrimaryProtectsTheDiskOfAStandby) {
  service::Alarms of_standby{2};
  service::DiskGuard(2, &c.state, &of_standby).on_report({90 * kMiB, 100 * kMiB}, {}, 0);
  NodeStatus standby;
  standby.alarms = of_standby.list();
  guard.on_report({900 * kMiB, 100 * kMiB}, {standby}, 0);
  EXPECT_TRUE(guard.refuses("alice"));
}

TEST_F(DiskGuardTest, DeletedJobsRaiseAnAlarmForADay) {
  guard.on_report({900 * kMiB, 100 * kMiB, /*displaced_until_ms=*/1000}, {}, 0);
  guard.on_report({900 * kMiB, 100 * kMiB}, {}, 86'399'000);
  ASSERT_EQ(alarms.list().size(), 1U);
  EXPECT_TRUE(alarms.list()[0].message.is(code::kHistoryFull));
  guard.on_report({900 * kMiB, 100 * kMiB}, {}, 86'400'000);
  EXPECT_TRUE(alarms.list().empty());
}

}  // namespace
}  // namespace xce::state
