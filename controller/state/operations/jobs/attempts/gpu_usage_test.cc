// The use of a job's GPUs, and IMEX channels. The rules for idle GPUs are tested with their monitor.
#include "model/codes/gpu_usage.h"

#include <gtest/gtest.h>

#include "controller/state/testing/gpu_testutil.h"
#include "model/types/gpu_series.h"

namespace xce::state {
namespace {

class GpuUsageTest : public ::testing::Test, protected GpuCluster {
 protected:
  void use(const std::string& name, JobId id, uint64_t percent) {
    notify(name, {gpu_report(name, id, percent)});
  }
  GpuUsage usage(JobId id) const { return job(id).attempts->gpu_usage; }
  uint32_t channel(JobId id, size_t place = 0) const { return job(id).allocs[place].imex_channel; }
};

TEST_F(GpuUsageTest, AddsUpTheJobsHostsWithoutAnEvent) {
  const JobId id = start_on_gpus();
  pass(10'000);
  use("n1", id, 100);
  EXPECT_EQ(notify("n2", {gpu_report("n2", id, 50)}), "ok: outbox n2 1");
  use("n3", id, 1);
  pass(10'000);
  use("n2", id, 0);
  reload();
  EXPECT_EQ(usage(id).busy_ms, (std::vector<uint64_t>{15'000, 0}));
  EXPECT_EQ(usage(id).measured_ms, (std::vector<uint64_t>{20'000, 10'000}));
  EXPECT_EQ(usage(id).peak_memory_mb, 100U);
  EXPECT_EQ(usage(id).last_busy_ms, time_ms - 10'000);
  EXPECT_FALSE(host("n1").drained);
}

TEST_F(GpuUsageTest, ALateReportCountsForItsOwnAttempt) {
  const JobId id = start_on_gpus();
  pass(10'000);
  use("n1", id, 100);
  const Report late = gpu_report("n2", id, 0), stranger = gpu_report("n4", id, 100);
  order(alice(), JobAction::kRequeue, id);
  end(id, JobState::kKilled);
  dispatch_on_gpus(id);
  notify("n2", {late});
  notify("n4", {stranger});
  EXPECT_EQ(total_of(job(id).attempts->earlier.at(0).gpu_usage).percent(), 50);
  EXPECT_TRUE(usage(id).empty());
  pass(10'000);
  end(id, JobState::kCompleted);
  use("n2", id, 30);
  EXPECT_EQ(total_of(usage(id)).percent(), 30);
}

TEST_F(GpuUsageTest, OnlyAUsersKillEndsTheSeriesOfARunWithIdleGpus) {
  upgrade_to(since(kVersion06));
  QueueControl create{QueueAction::kCreate};
  create.queue.name = "gpu";
  create.queue.idle_gpu_warn_s = 30;
  create.queue.idle_gpu_end_s = 100;
  ASSERT_EQ(run(root(), create).message, "");
  JobSpec spec = with([](JobOptions& options) { options.calendar = "* * * * *"; });
  spec.queue = "gpu";
  spec.gres = std::vector<Gres>{{"gpu", 1}};
  const JobId first = run(alice(), spec).job;
  for (const JobId id : {first, first + 1}) {
    ASSERT_EQ(state.next_job(), id + 1);
    pass(60'000);
    dispatch_on_gpus(id, {"n1"});
    pass(100'000);
    use("n1", id, 0);
    run(controller(), Notify{"", 0, {gpu_report("n2", id, 0, /*idle_s=*/100)}});
    ASSERT_TRUE(job(id).reason.is(code::kEndedForIdleGpus));
    if (id != first) order(alice(), JobAction::kKill, id);
    end(id, JobState::kKilled);
  }
  EXPECT_EQ(state.next_job(), first + 2);
}

TEST_F(GpuUsageTest, OnlyJobsWithGpusOnSeveralHostsGetAChannel) {
  for (const char* const name : {"n1", "n2"}) join_domain(name, "a", 2048);
  join_domain("n3", "b", 2048);
  join_domain("n4", "b", 0);  // its worker cannot create the device
  EXPECT_EQ(channel(start_on_gpus({"n1"})), 0U);
  EXPECT_EQ(channel(start(a_job(), {"n1", "n2"})), 0U);
  EXPECT_EQ(channel(start_on_gpus({"n3", "n4"}), 1), 0U);
  const JobId id = start_on_gpus({"n1", "n2", "n4"});
  EXPECT_NE(channel(id, 0), 0U);
  EXPECT_EQ(channel(id, 1), channel(id, 0));
  EXPECT_EQ(channel(id, 2), 0U);
  const JobId step = start_step(id);
  reload();
  EXPECT_EQ(channel(step + 1), channel(id));
  EXPECT_EQ(channel(step + 2), 0U);
}

TEST_F(GpuUsageTest, AJobsOnlyHostInADomainGetsAChannelFromVersion06) {
  upgrade_to(since(kVersion06));
  for (const char* const name : {"n1", "n2"}) join_domain(name, "a", 2048);
  join_domain("n3", "b", 2048);
  EXPECT_EQ(channel(start_on_gpus({"n3"})), 0U);
  const JobId id = start_on_gpus({"n1", "n2", "n3"});
  EXPECT_NE(channel(id, 2), 0U);
  EXPECT_NE(channel(start_on_gpus({"n3", "n4"})), channel(id, 2));
}

TEST_F(GpuUsageTest, AJobWaitsUntilAChannelOfItsDomainIsFree) {
  for (const char* const name : {"n1", "n2", "n3", "n4"}) join_domain(name, "a", 3);
  const JobId first = start_on_gpus({"n1", "n2"});
  run(alice(), a_job());  // so that the next search starts at the same channel
  const JobId second = start_on_gpus({"n3", "n4"});
  EXPECT_EQ(channel(first) + channel(second), 1U + 2U);
  reload();
  const JobId third = start_on_gpus({"n2", "n3"});
  EXPECT_EQ(job(third).state, JobState::kPending);
  EXPECT_TRUE(job(third).reason.is(code::kWaitingForImexChannel));
  EXPECT_GT(job(third).spec.options->begin_ms, time_ms);
  end(first, JobState::kCompleted);
  dispatch_on_gpus(third, {"n2", "n3"});
  EXPECT_EQ(channel(third), channel(first));
}

TEST_F(GpuUsageTest, EachDomainHasItsOwnChannels) {
  for (const char* const name : {"n1", "n2"}) join_domain(name, "a", 2);
  for (const char* const name : {"n3", "n4"}) join_domain(name, "b", 2);
  EXPECT_EQ(channel(start_on_gpus({"n1", "n2"})), 1U);
  EXPECT_EQ(channel(start_on_gpus({"n3", "n4"})), 1U);
}

}  // namespace
}  // namespace xce::state
