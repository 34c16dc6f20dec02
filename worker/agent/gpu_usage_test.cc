// From the drivers' figures to the reports in the outbox.
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <functional>

#include "worker/agent/outbox.h"
#include "worker/gpu/gpu_loads.h"
#include "worker/lifecycle/gpu_meter.h"

namespace xce::worker {
namespace {

std::string fresh_directory() {
  std::string dir =
      testing::TempDir() + "/gpu_" + testing::UnitTest::GetInstance()->current_test_info()->name();
  std::filesystem::remove_all(dir);
  std::filesystem::create_directories(dir);
  return dir;
}

std::vector<int> percents(const std::vector<GpuLoad>& loads) {
  std::vector<int> all;
  all.reserve(loads.size());
  for (const GpuLoad& load : loads) all.push_back(load.percent);
  return all;
}

TEST(GpuLoads, OnlyWholeNvidiaCardsWithAFigureAreKnown) {
  const std::vector<Gpu> gpus = {
      {"", {"nvidia0"}, false, "0000:4a:00.0"},
      {"", {"nvidia1"}, false, "0000:01:00.0"},
      {"", {"nvidia2", "nvidia-caps/nvidia-cap3"}, false, "0000:02:00.0"},
      {"", {"nvidia3"}, false, "0000:03:00.0"}};
  const auto loads = read_gpu_loads(gpus, [](const std::string& /*arguments*/) {
    return "00000000:01:00.0, [N/A], 5\n00000000:02:00.0, 0, 5\n00000000:4A:00.0, 70, 4096\n";
  });
  EXPECT_EQ(percents(loads), (std::vector<int>{70, -1, -1, -1}));
  EXPECT_EQ(loads[0].memory_mb, 4096U);
}

TEST(GpuLoads, AmdPartitionsAreUnknown) {
  const std::string root = fresh_directory();
  for (const char* const node : {"renderD128", "renderD129"}) {
    const std::string dir = root + "/sys/class/drm/" + node + "/device";
    std::filesystem::create_directories(dir);
    std::ofstream(dir + "/gpu_busy_percent") << "42\n";
    std::ofstream(dir + "/mem_info_vram_used") << "3145728\n";
  }
  const std::vector<Gpu> gpus = {{"", {"dri/renderD128", "kfd"}, true, "0000:05:00.0"},
                                 {"", {"dri/renderD129", "kfd"}, true, "0000:06:00.0"},
                                 {"", {"dri/renderD130", "kfd"}, true, "0000:06:00.1"}};
  const auto loads = read_gpu_loads(gpus, nullptr, root);
  EXPECT_EQ(percents(loads), (std::vector<int>{42, -1, -1}));
  EXPECT_EQ(loads[0].memory_mb, 3U);
}

// Job 7 holds GPUs 1 and 2 of this host, and runs its script on another.
class GpuMeterTest : public testing::Test, private Clocks {
 protected:
  GpuMeterTest() {
    job.id = 7;
    job.attempt = 1;
    job.state = JobState::kRunning;
    job.allocs = {{"first", 1, 0, {{"gpu", 1, {0}}}}, {"here", 1, 0, {{"gpu:h100", 2, {1, 2}}}}};
  }
  int64_t monotonic_ms() const override { return now_ms; }
  int64_t boot_ms() const override { return now_ms; }
  int64_t wall_ms() const override { return now_ms; }

  // Takes a sample every five seconds.
  void pass(int seconds, int first_percent, int second_percent = 0) {
    meter.observe(job);
    for (; seconds > 0; seconds -= 5) {
      now_ms += 5000;
      meter.add({{{100, 9000}, {first_percent, 100}, {second_percent, 200}}});
    }
  }
  std::vector<Report> deliver() {
    EXPECT_TRUE(outbox->commit().ok());
    std::vector<Report> reports = outbox->pending(0, 100);
    outbox->confirm(outbox->last_seq());
    return reports;
  }
  GpuUsage delivered() {
    const std::vector<Report> reports = deliver();
    EXPECT_EQ(reports.size(), 1U);
    return reports.empty() ? GpuUsage() : reports[0].gpu_usage.get();
  }

  int64_t now_ms = 1'000'000;
  Job job;
  const std::unique_ptr<Outbox> outbox = *Outbox::open(fresh_directory() + "/outbox");
  GpuMeter meter{"here", 60'000, outbox.get(), this};
};

TEST_F(GpuMeterTest, ReportsTheJobsOwnGpusOncePerIntervalAndAtItsEnd) {
  pass(55, 50);
  EXPECT_TRUE(deliver().empty());
  pass(5, 50);
  const GpuUsage usage = delivered();
  EXPECT_EQ(usage.measured_ms, std::vector<uint64_t>{120'000});
  EXPECT_EQ(usage.busy_ms, std::vector<uint64_t>{30'000});
  EXPECT_EQ(usage.peak_memory_mb, 200U);
  pass(5, 100);
  meter.end({7, 1});
  EXPECT_EQ(delivered().busy_ms, std::vector<uint64_t>{5000});
  EXPECT_EQ(meter.sample_period_ms(), 0);
}

TEST_F(GpuMeterTest, AnOutageLeavesOneReportAndLosesNoTime) {
  pass(3600, 0);
  EXPECT_EQ(delivered().idle_s, 55U);
  pass(60, 0);
  const GpuUsage rest = delivered();
  EXPECT_EQ(rest.measured_ms, std::vector<uint64_t>{2 * 3'600'000});
  EXPECT_EQ(rest.idle_s, 55U);
}

TEST_F(GpuMeterTest, IdleTimeRestartsAfterAnythingButMeasuredIdleness) {
  const std::vector<std::function<void()>> interruptions = {[this] { pass(30, 1); },
                                                            [this] { pass(30, 0, -1); },
                                                            [this] {
                                                              now_ms += 25'000;
                                                              pass(5, 0);
                                                            },
                                                            [this] {
                                                              job.desired = Desired::kSuspend;
                                                              pass(30, 0);
                                                              job.desired = Desired::kRun;
                                                            }};
  for (const auto& interrupt : interruptions) {
    pass(60, 0);
    EXPECT_GE(delivered().idle_s, 55U);
    interrupt();
    pass(30, 0);
    EXPECT_EQ(delivered().idle_s, 25U);
  }
}

TEST_F(GpuMeterTest, AJobThatItsExpiredLeasePausesIsNotIdle) {
  AttemptLog log;
  log.lease_ms = 2000;
  job.attempts = log;
  pass(60, 0);
  EXPECT_EQ(delivered().idle_s, 0U);
}

TEST_F(GpuMeterTest, UnmeasuredGpusAreNotReported) {
  pass(120, -1, -1);
  meter.end({7, 1});
  EXPECT_TRUE(deliver().empty());
}

TEST_F(GpuMeterTest, TheMemoryOfASharedGpuIsNotTheJobs) {
  job.allocs = {{"here", 1, 0, {{"gpu", 1, {0}, 500'000}}}};
  pass(60, 0);
  const GpuUsage usage = delivered();
  EXPECT_EQ(usage.peak_memory_mb, 0U);
  EXPECT_EQ(usage.idle_s, 0U);
}

}  // namespace
}  // namespace xce::worker
