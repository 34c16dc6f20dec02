#include "worker/shepherd/container_command.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace xce::worker {
namespace {

TEST(ContainerCommand, OnlyAStepWithExecJoinsWithoutItsDefaults) {
  Container running;
  running.mounts = {{"/data", "/in"}};
  Container step;
  EXPECT_EQ(missing_property(step, properties_of(running), /*options_only=*/false), "");
  step.gpus = Container::Gpus::kNvidia;
  EXPECT_EQ(missing_property(step, properties_of(running), /*options_only=*/false),
            "the GPU driver");
  EXPECT_EQ(missing_property(step, properties_of(running), /*options_only=*/true), "");
  step.mounts = {{"/data", "/in", true}};
  EXPECT_EQ(missing_property(step, properties_of(running), /*options_only=*/true),
            "the mount /data:/in:ro");
}

TEST(ContainerCommand, RootNeedsNoUserNamespace) {
  Container container;
  container.named = container.remap_root = true;
  EXPECT_THAT(runtime_prefix(container), testing::IsSupersetOf({"--userns", "--fakeroot"}));
  container.user_is_root = true;
  EXPECT_THAT(runtime_prefix(container),
              testing::Each(testing::AllOf(testing::Ne("--userns"), testing::Ne("--fakeroot"))));
}

TEST(ContainerCommand, ChangesLeaveOutVariablesThatEachTaskMaySet) {
  EXPECT_THAT(
      environment_changes({"GPU=0,1", "PATH=/host", "GONE=1"}, {"GPU=0,1", "PATH=/image", "NEW="}),
      testing::ElementsAre("PATH=/image", "NEW=", "GONE"));
}

}  // namespace
}  // namespace xce::worker
