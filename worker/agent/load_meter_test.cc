#include "worker/agent/load_meter.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <string>

namespace xce::worker {
namespace {

class LoadMeterTest : public ::testing::Test {
 protected:
  LoadMeterTest() {
    std::filesystem::create_directories(proc_);
    std::ofstream(proc_ + "/meminfo")
        << "MemTotal:  8388608 kB\nMemFree:  1024 kB\nMemAvailable:  6291456 kB\n";
    std::ofstream(proc_ + "/loadavg") << "12.07 3.00 1.00 2/300 4242\n";
  }
  ~LoadMeterTest() override { std::filesystem::remove_all(proc_); }

  HostLoad load_at(int64_t now_ms, const std::string& ticks) {
    std::ofstream(proc_ + "/stat")
        << "cpu  " << ticks << "\ncpu0 1 1 1 1 1 1 1 1 0 0\nintr 5 0 0\nbtime 1700000000\n";
    return meter_.load(now_ms);
  }

  const std::string proc_ = ::testing::TempDir() + "/load_meter_proc";
  LoadMeter meter_{proc_};
};

TEST_F(LoadMeterTest, TheFirstReadingHasEveryNumber) {
  const HostLoad load = load_at(0, "900 0 0 100 0 0 0 0 0 0");
  EXPECT_EQ(load.cpu_percent, 90U);
  EXPECT_EQ(load.load_average_percent, 1207U);
  EXPECT_EQ(load.boot_ms, 1'700'000'000'000);
  EXPECT_EQ(load.used_memory_mb, 2048U);
}

TEST_F(LoadMeterTest, MeasuresBetweenTwoReadings) {
  load_at(0, "900 0 0 100 0 0 0 0 0 0");
  const HostLoad load = load_at(1000, "920 3 2 150 25 0 0 0 20 0");
  EXPECT_EQ(load.cpu_percent, 25u);
  EXPECT_EQ(load.used_memory_mb, 2048u);
  EXPECT_EQ(load.total_memory_mb, 8192u);

  const std::string busy = "1020 3 2 150 25 0 0 0 20 0";
  EXPECT_EQ(load_at(999 + LoadMeter::kIntervalMs, busy).cpu_percent, 25u);
  EXPECT_EQ(load_at(1000 + LoadMeter::kIntervalMs, busy).cpu_percent, 100u);
}

TEST_F(LoadMeterTest, KeepsTheLastShareWhenTheCountersGoBack) {
  load_at(0, "900 0 0 100 0 0 0 0");
  EXPECT_EQ(load_at(10'000, "400 0 0 900 0 0 0 0").cpu_percent, 90U);
  EXPECT_EQ(load_at(20'000, "500 0 0 900 0 0 0 0").cpu_percent, 100U);
}

TEST_F(LoadMeterTest, ReportsNothingRatherThanAWrongValue) {
  EXPECT_FALSE(load_at(20'000, "500 0 0 900 0 0 0 0").empty());
  EXPECT_TRUE(load_at(30'000, "600 0").empty());
  load_at(40'000, "700 0 0 900 0 0 0 0");
  std::filesystem::remove(proc_ + "/meminfo");
  EXPECT_TRUE(load_at(50'000, "800 0 0 900 0 0 0 0").empty());
}

}  // namespace
}  // namespace xce::worker
