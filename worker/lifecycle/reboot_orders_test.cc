#include "worker/lifecycle/reboot_orders.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace xce::worker {
namespace {

class RebootOrdersTest : public ::testing::Test, public RebootProgram {
 protected:
  bool host_is_idle() override { return idle_; }
  void start(Index order) override { starts_.push_back(order); }
  std::string failure() override { return failure_; }

  bool idle_ = true;
  std::vector<Index> starts_;
  std::string failure_;
  RebootOrders orders_{this};
};

TEST_F(RebootOrdersTest, RunsTheProgramOncePerOrder) {
  EXPECT_TRUE(orders_.wants_join(/*hint=*/true));
  for (const Index order : {0, 7, 7, 0, 9}) orders_.joined(order);
  EXPECT_EQ(starts_, (std::vector<Index>{7, 9}));
  EXPECT_FALSE(orders_.wants_join(/*hint=*/false));
}

TEST_F(RebootOrdersTest, ABusyHostAsksAgainWhenItIsIdle) {
  idle_ = false;
  orders_.joined(7);
  EXPECT_FALSE(orders_.wants_join(/*hint=*/false));
  idle_ = true;
  EXPECT_TRUE(orders_.wants_join(/*hint=*/false));
  orders_.joined(0);  // it has timed out meanwhile
  EXPECT_TRUE(starts_.empty());
}

TEST_F(RebootOrdersTest, ReportsAFailureUntilTheOrderIsWithdrawn) {
  orders_.joined(7);
  failure_ = "exit code 1";
  EXPECT_TRUE(orders_.wants_join(/*hint=*/false));
  Join join;
  orders_.describe(&join);
  EXPECT_EQ(join.failed_reboot, 7u);
  EXPECT_EQ(join.reboot_error, "exit code 1");
  orders_.joined(0);
  EXPECT_FALSE(orders_.wants_join(/*hint=*/false));
}

}  // namespace
}  // namespace xce::worker
