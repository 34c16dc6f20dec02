#include "worker/lifecycle/host_health.h"

#include <gtest/gtest.h>

namespace xce::worker {
namespace {

HostHealth host() {
  HostHealth::Options options;
  options.free_mb = [](const std::string&) { return uint64_t{1000}; };
  return {"/data", options};
}

TEST(HealthCheck, ThatFailsLetsRunningJobsStartSteps) {
  HostHealth health = host();
  health.look(0, "health check exited with 1");
  EXPECT_TRUE(health.prevents_launch(/*is_step=*/false));
  EXPECT_FALSE(health.prevents_launch(/*is_step=*/true));
}

}  // namespace
}  // namespace xce::worker
