#include "worker/container/container_command.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "model/container/running_container.h"
#include "worker/container/container_binds.h"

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

TEST(ContainerBinds, ComeFromTheSettingsAndTheVariables) {
  const std::vector<std::string> env = {"APPTAINER_BINDPATH=/c,/d:/e:ro,image-src=/x",
                                        "SINGULARITY_BIND=/f", "APPTAINER_BINDING=/no",
                                        "APPTAINER_MOUNT=type=bind,src=/g,\"destination=/h\",ro"};
  std::string text;
  for (const SiteBind& bind :
       site_binds("#bind path = /no\nbind path = /a\n bind path=/b:/in \nmount tmp = yes\n", env))
    text += bind.source + ":" + bind.target + " ";
  EXPECT_EQ(text, "/a:/a /b:/in /c:/c /d:/e /f:/f /g:/h ");
  EXPECT_THAT(without_bind_variables(env), testing::ElementsAre("APPTAINER_BINDING=/no"));
}

TEST(ContainerBinds, KnowWhetherTheSourceIsAnImage) {
  std::string images;
  for (const SiteBind& bind :
       site_binds("", {"APPTAINER_BIND=a.sif:/a:image-src=/,/b:/b:ro,c.sif:/c:ro,id=2,/d",
                       "APPTAINER_MOUNT=type=bind,src=e.sif,dst=/e,image-src=/\nsrc=/f,dst=/f"}))
    if (bind.from_image) images += bind.target;
  EXPECT_EQ(images, "/a/c/e");
}

TEST(ContainerOwners, AreTheSameAcrossRestoresButNotAcrossClusters) {
  EXPECT_TRUE(is_same_job("10.7", "20.10.7"));
  EXPECT_TRUE(is_same_job("30.10.7", "20.10.7"));
  EXPECT_TRUE(is_same_job("20.7", "20.10.7")) << "the founder was not known yet";
  EXPECT_FALSE(is_same_job("10.7", "20.7"));
  EXPECT_FALSE(is_same_job("10.7", "20.10.8"));
  EXPECT_FALSE(is_same_job("7.7", "20.7"));
  EXPECT_FALSE(is_same_job("", "20.7"));
}

}  // namespace
}  // namespace xce::worker
