#include "worker/agent/launch_probe.h"

#include <gtest/gtest.h>

#include <chrono>
#include <filesystem>
#include <string>
#include <thread>

#include "model/codes/worker.h"

namespace xce::worker {
namespace {

bool reports_repair(LaunchProbe* probe, std::chrono::milliseconds within) {
  const auto end = std::chrono::steady_clock::now() + within;
  for (; std::chrono::steady_clock::now() < end;
       std::this_thread::sleep_for(std::chrono::milliseconds(1)))
    if (probe->take_repair()) return true;
  return false;
}

constexpr std::chrono::milliseconds kBriefly{300}, kAtMost{20'000};

TEST(LaunchProbe, ReportsADirectoryThatHasReturned) {
  const std::string directory = ::testing::TempDir() + "/probed";
  LaunchProbe probe({}, "n1", /*interval_ms=*/0);
  probe.watch({}, code::kOutputFileUnwritable(directory + "/out", "n1", "Stale file handle"));
  EXPECT_FALSE(reports_repair(&probe, kBriefly));
  std::filesystem::create_directory(directory);
  EXPECT_TRUE(reports_repair(&probe, kAtMost));
  EXPECT_FALSE(probe.take_repair());
  std::filesystem::remove(directory);
}

TEST(LaunchProbe, ReportsNothingIfItCannotSeeTheCause) {
  LaunchProbe probe({}, "n1", /*interval_ms=*/0);
  probe.watch({}, code::kOutputFileUnwritable(::testing::TempDir() + "/out", "n1", "Disk quota"));
  EXPECT_FALSE(reports_repair(&probe, kBriefly));
}

}  // namespace
}  // namespace xce::worker
