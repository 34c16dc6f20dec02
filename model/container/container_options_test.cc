#include "model/container/container_options.h"

#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

namespace xce {
namespace {

using Texts = std::vector<std::string>;

TEST(ContainerOptions, ConvertsRegistryNamesAndKeepsPaths) {
  for (const auto& [image, source] : std::vector<std::pair<std::string, std::string>>{
           {"ubuntu:24.04", "docker://ubuntu:24.04"},
           {"nvcr.io#nvidia/pytorch:24.01", "docker://nvcr.io/nvidia/pytorch:24.01"},
           {"ann@r.example:5000#a/b@sha256:00", "docker://r.example:5000/a/b@sha256:00"},
           {"docker://r.example#a", "docker://r.example/a"},
           {"oras://r.example/a.sif", "oras://r.example/a.sif"},
           {"/images/a#1", "/images/a#1"},
           {"./root", "./root"},
           {"images/a.sqsh", "images/a.sqsh"}})
    EXPECT_EQ(image_source(image), source);
}

TEST(ContainerOptions, ParsesMounts) {
  EXPECT_EQ(parse_container_mount("/data")->target, "/data");
  const ContainerMount mount = *parse_container_mount("./in:/data:ro+rprivate");
  EXPECT_EQ(mount.source, "./in");
  EXPECT_EQ(mount.target, "/data");
  EXPECT_TRUE(mount.readonly);
}

TEST(ContainerOptions, ListsAddUpAndTheLastFlagWins) {
  JobOptions options;
  for (const char* mounts : {"/a,/b:/c", "/d"})
    ASSERT_TRUE(read_container_option("container-mounts", mounts, &options).ok());
  for (const char* flag : {"container-mount-home", "no-container-mount-home", "container-writable",
                           "container-readonly"})
    ASSERT_TRUE(read_container_option(flag, "", &options).ok());
  EXPECT_EQ(options.container_mounts, (Texts{"/a", "/b:/c", "/d"}));
  EXPECT_FALSE(options.container_mount_home);
  EXPECT_TRUE(options.container_readonly);
}

TEST(ContainerOptions, RefusesMalformedValues) {
  for (const auto& [name, values] : std::vector<std::pair<std::string, Texts>>{
           {"container-image", {"", "--bind=/", "a\nb", std::string(5000, 'a')}},
           {"container-name", {"", "..", "a/b", "a:", "a:join", ":exec", std::string("a\0b", 3)}},
           {"container-workdir", {"", "work"}},
           {"container-mounts", {"", "/a,", "tmpfs:/a", "./a", "/a:b", "/a:", "/a:/b:noexec"}},
           {"container-env", {"", "A=1", "1A", "A B"}}}) {
    for (const std::string& value : values) {
      JobOptions options;
      EXPECT_FALSE(read_container_option(name, value, &options).ok()) << name << " " << value;
    }
  }
}

TEST(ContainerOptions, OtherOptionsNeedAnImageOrAName) {
  JobOptions options;
  EXPECT_TRUE(check_container(options).ok());
  options.container_mounts = {"/a"};
  EXPECT_FALSE(check_container(options).ok());
  options.container_name = "kept";
  EXPECT_TRUE(check_container(options).ok());
  options.container_mounts.assign(257, "/a");
  EXPECT_FALSE(check_container(options).ok());
}

TEST(ContainerOptions, TheLastNameDecidesTheFlag) {
  JobOptions options;
  ASSERT_TRUE(read_container_option("container-name", "a:create", &options).ok());
  EXPECT_TRUE(options.container_create);
  EXPECT_FALSE(check_container(options).ok()) << "it has no image";
  ASSERT_TRUE(read_container_option("container-name", "b:exec", &options).ok());
  EXPECT_EQ(options.container_name, "b");
  EXPECT_TRUE(options.container_exec);
  EXPECT_TRUE(check_container(options).ok());
  options.container_no_exec = true;
  EXPECT_FALSE(check_container(options).ok()) << "it has two flags";
  ASSERT_TRUE(read_container_option("container-name", "c:auto", &options).ok());
  EXPECT_FALSE(options.container_create || options.container_exec || options.container_no_exec);
}

TEST(ContainerOptions, StepsInheritCreateOnlyFromAnAllocation) {
  for (const Launch launch : {Launch::kProgram, Launch::kHold}) {
    JobOptions options;
    options.launch = launch;
    options.container_create = true;
    JobSpec job;
    job.options = options;
    JobOptions step;
    inherit_container(job, &step);
    EXPECT_EQ(step.container_create, launch == Launch::kHold);
  }
}

TEST(ContainerOptions, CopyResolvesRelativePaths) {
  JobOptions from;
  from.container_image = "./a.sif";
  from.container_mounts = {"../in:/in", "/out"};
  JobOptions to;
  copy_container(from, "/work", &to);
  EXPECT_EQ(to.container_image, "/work/a.sif");
  EXPECT_EQ(to.container_mounts, (Texts{"/work/../in:/in", "/out"}));
}

}  // namespace
}  // namespace xce
