// Workers that join again after their host was removed.
#include <gtest/gtest.h>

#include <cstdint>

#include "controller/state/testing/attempts_testutil.h"
#include "model/codes/reasons.h"

namespace xce::state {
namespace {

class RemovedWorkers : public testing::Test {
 protected:
  void control(HostAction action) {
    EXPECT_EQ(c.run(root(), HostControl{action, "n1", ""}).status, 0);
  }
  HostState state_after_join(uint64_t instance = 1) {
    c.join_host("n1", 4, 1000, instance, {}, 7);
    return c.host("n1").state;
  }

  AttemptCluster c{1, since(kVersion06)};
};

TEST_F(RemovedWorkers, OneThatStillRunsStaysDrainedUntilItIsUndrained) {
  control(HostAction::kRemove);
  EXPECT_EQ(state_after_join(), HostState::kDrained);
  EXPECT_TRUE(c.host("n1").drain_reason.is(code::kHostRemovedWhileRunning));
  control(HostAction::kResume);
  EXPECT_EQ(state_after_join(), HostState::kUp);
}

TEST_F(RemovedWorkers, ARestartedOneTakesJobs) {
  control(HostAction::kDrain);
  control(HostAction::kRemove);
  EXPECT_EQ(state_after_join(2), HostState::kUp);
}

TEST_F(RemovedWorkers, ALostOneReturnsToServiceUnlessItWasDrained) {
  for (const HostAction removal : {HostAction::kRemove, HostAction::kRemoveLost}) {
    c.silence("n1");
    control(removal);
    EXPECT_EQ(state_after_join(), HostState::kUp);
    control(HostAction::kDrain);
    c.silence("n1");
    control(removal);
    EXPECT_EQ(state_after_join(), HostState::kDrained);
    control(HostAction::kResume);
  }
}

}  // namespace
}  // namespace xce::state
