// The memory that a controller may have is found, and words come before it is used up.
#include "controller/memory_watch.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>

namespace xce::service {
namespace {

TEST(MemoryWatch, TheLeastLimitOfAllGroupsCounts) {
  const char* base = std::getenv("TEST_TMPDIR");
  const std::string root = std::string(base != nullptr ? base : "/tmp") + "/memory";
  const std::string group = root + "/sys/fs/cgroup/system.slice/xce.service";
  std::filesystem::create_directories(root + "/proc/self");
  std::filesystem::create_directories(group);
  std::ofstream(root + "/proc/self/statm") << "5000 2000 0 0 0 0 0\n";
  std::ofstream(root + "/proc/self/cgroup") << "0::/system.slice/xce.service\n";
  std::ofstream(group + "/memory.max") << "max\n";
  EXPECT_EQ(memory_use(root).limit_by, "the machine");
  std::ofstream(root + "/sys/fs/cgroup/system.slice/memory.max") << "9000000\n";
  const MemoryUse use = memory_use(root);
  EXPECT_EQ(use.used, 2000u * static_cast<unsigned>(::sysconf(_SC_PAGESIZE)));
  EXPECT_EQ(use.limit, 9000000u);
  EXPECT_EQ(use.limit_by, "its cgroup");
  EXPECT_NE(memory_shortage(use), "");
}

TEST(MemoryWatch, WordsComeBeforeItIsUsedUp) {
  constexpr uint64_t kGb = uint64_t{1} << 30;
  EXPECT_EQ(memory_shortage({}), "");
  EXPECT_EQ(memory_shortage({8 * kGb, 10 * kGb, "the machine"}), "");
  EXPECT_EQ(memory_shortage({9 * kGb, 10 * kGb, "the machine"}),
            "the controller is using 9216 of the 10240 MB of memory that the machine allows");
}

TEST(MemoryWatch, ThisProcessHasSome) {
  const MemoryUse use = memory_use();
  EXPECT_GT(use.used, 0u);
  EXPECT_GT(use.limit, 0u);
}

}  // namespace
}  // namespace xce::service
