#include "controller/service/monitors/idle_gpu_monitor.h"

#include <gtest/gtest.h>

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "controller/state/testing/gpu_testutil.h"
#include "model/codes/gpu_usage.h"

namespace xce::service {
namespace {

// A job on n1 and n2, which report every ten seconds. Its queue warns after 30 s and ends it after
// 100 s.
class IdleGpus : public ::testing::Test {
 protected:
  IdleGpus() {
    QueueControl create{QueueAction::kCreate};
    create.queue.name = "gpu";
    create.queue.is_default = true;
    create.queue.idle_gpu_warn_s = 30;
    create.queue.idle_gpu_end_s = 100;
    EXPECT_EQ(c.run(state::root(), create).message, "");
    id = c.start_on_gpus();
    EXPECT_EQ(c.job(id).spec.queue, "gpu");
  }
  void send(const std::string& host, Report report) {
    Entry entry;
    entry.commands.resize(1);
    entry.commands[0].who = state::a_daemon(Role::kWorker, host);
    entry.commands[0].op = Notify{host, 1, {std::move(report)}};
    monitor.on_applied(entry, c.apply(entry.commands), now_ms);
  }
  std::vector<Op> report_once() {
    now_ms += 10'000;
    c.time_ms += 10'000;
    for (const char* const host : {"n1", "n2"}) {
      const bool works = busy.count(host) != 0;
      idle_s[host] = works ? 0 : idle_s[host] + 10;
      if (silent.count(host) == 0) send(host, c.gpu_report(host, id, works ? 80 : 0, idle_s[host]));
    }
    std::vector<Op> ops;
    monitor.take_findings(&ops);
    return ops;
  }
  void propose(std::vector<Op> ops) {
    for (Op& op : ops) EXPECT_EQ(c.run(state::controller(), std::move(op)).message, "");
  }
  void pass(int seconds) {
    for (; seconds > 0; seconds -= 10) propose(report_once());
  }
  bool warned() const { return c.job(id).attempts->gpu_usage->warned_ms != 0; }
  bool stopped() const { return c.job(id).desired == Desired::kKill; }

  state::GpuCluster c;
  IdleGpuMonitor monitor{&c.state};
  JobId id = 0;
  uint64_t now_ms = 1'000'000;
  std::set<std::string> busy, silent;
  std::map<std::string, uint32_t> idle_s;
};

TEST_F(IdleGpus, AJobIsWarnedAndThenEndedWithItsOwnReason) {
  pass(30);
  EXPECT_FALSE(warned());
  pass(10);
  EXPECT_TRUE(warned());
  EXPECT_TRUE(c.job(id).reason.is(code::kIdleGpusBeforeEnd));
  pass(60);
  EXPECT_FALSE(stopped());
  pass(10);
  EXPECT_TRUE(stopped());
  c.reload();
  c.end(id, JobState::kKilled);
  EXPECT_EQ(c.job(id).state, JobState::kKilled);
  EXPECT_TRUE(c.job(id).reason.is(code::kEndedForIdleGpus)) << c.job(id).reason.text();
}

TEST_F(IdleGpus, WorkOnOneHostWithdrawsTheWarning) {
  pass(90);
  ASSERT_TRUE(warned());
  busy = {"n2"};
  pass(10);
  EXPECT_FALSE(warned());
  EXPECT_EQ(c.job(id).reason.text(), "");
  pass(300);
  EXPECT_FALSE(warned() || stopped());
}

TEST_F(IdleGpus, AHostWithoutReportsIsNotIdle) {
  pass(20);
  silent = {"n2"};
  pass(300);
  EXPECT_FALSE(warned() || stopped());
}

TEST_F(IdleGpus, ADelayedReportSaysNothingAboutNow) {
  silent = {"n1"};
  pass(200);
  const Report delayed = c.gpu_report("n2", id, 0, idle_s["n2"] + 10);
  silent = busy = {"n2"};
  pass(10);
  propose(report_once());
  pass(60);
  send("n2", delayed);
  pass(10);
  EXPECT_FALSE(stopped());
}

TEST_F(IdleGpus, AFindingIsVoidOnceTheJobWorksOrIsSuspended) {
  pass(100);
  const std::vector<Op> finding = report_once();
  ASSERT_EQ(finding.size(), 1U);
  c.order(state::alice(), JobAction::kSuspend, id);
  propose(finding);
  EXPECT_FALSE(stopped());
  c.order(state::alice(), JobAction::kResume, id);
  send("n2", c.gpu_report("n2", id, 5));
  propose(finding);
  EXPECT_FALSE(stopped());
}

TEST_F(IdleGpus, NeitherAFailoverNorAClockJumpShortensTheTime) {
  pass(50);
  monitor.restart();
  c.time_ms += 86'400'000;
  pass(50);
  EXPECT_FALSE(stopped());
  pass(10);
  EXPECT_TRUE(stopped());
}

TEST_F(IdleGpus, OnlyThePrimaryReportsAFinding) {
  pass(100);
  const std::vector<Op> finding = report_once();
  EXPECT_NE(c.run(state::alice(), finding.at(0)).status, 0);
  EXPECT_FALSE(stopped());
}

}  // namespace
}  // namespace xce::service
