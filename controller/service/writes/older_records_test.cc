#include "controller/service/writes/older_records.h"

#include <gtest/gtest.h>

#include "controller/state/testing/state_testutil.h"

namespace xce::service {
namespace {

TEST(OlderRecords, AQosStaysForEveryoneWhenAClientOf07ChangesIt) {
  state::Cluster c(state::kVersion08);
  PolicyControl control;
  control.complete = true;
  control.policy.kind = PolicyKind::kQos;
  control.policy.qos.name = "low";
  control.policy.qos.for_everyone = true;
  ASSERT_EQ(c.run(state::root(), control).message, "");
  control.policy.qos.for_everyone = false;
  control.policy.qos.description = "changed";
  keep_newer_settings(c.state, state::kVersion08, &control);
  EXPECT_FALSE(control.policy.qos.for_everyone);
  keep_newer_settings(c.state, state::kVersion07, &control);
  EXPECT_TRUE(control.policy.qos.for_everyone);
  EXPECT_EQ(control.policy.qos.description, "changed");
}

}  // namespace
}  // namespace xce::service
