#include "controller/state/operations/jobs/steps/failed_tasks.h"

#include <csignal>
#include <string>
#include <vector>

#include "controller/state/testing/attempts_testutil.h"
#include "model/types/attempts.h"
#include "submission/sheet/sheet_rows.h"

namespace xce::state {
namespace {

class FailedTasks : public testing::Test {
 protected:
  JobId start(const std::vector<std::string>& hosts) {
    Recovery recovery;
    recovery.retries = 5;
    return c.start(AttemptCluster::job_with(false, recovery), hosts);
  }

  int report(const Identity& who, JobId step, uint32_t rank) {
    JobControl control;
    control.ids = {step};
    control.action = JobAction::kTaskFailed;
    control.attempt = c.job(step).spec.step->attempt;
    control.failure = TaskFailure{"", rank, 0, 7, 0};
    return c.run(who, control).status;
  }

  // The step fails on the job's last host, and then everything else does.
  void fail_on_last_host(JobId id) {
    const JobId step = c.start_step(id);
    for (size_t place = c.job(id).allocs.size(); place > 0; --place) {
      c.end(step + place - 1, JobState::kFailed, 1);
    }
    c.end(id, JobState::kFailed, 143);
    c.about(controller(), JobAction::kConfirmHosts, id, c.job(id).attempt);
  }

  std::string avoided(JobId id) const { return c.job(id).attempts->avoided->hosts; }

  AttemptCluster c;
};

TEST_F(FailedTasks, ARequeueWithChangesHappensWhollyOrNotAtAll) {
  Queue limited;
  limited.max_time_s = 600;
  c.change_queue(bit_of(QueueChange::max_time_s), limited);
  const JobId id = c.start(AttemptCluster::job_with(false, {}), {"n1"});
  JobControl control;
  control.ids = {id};
  control.action = JobAction::kRequeue;
  control.modify_mask = bit_of(JobChange::memory_mb) | bit_of(JobChange::time_limit_s);
  control.modify.memory_mb = 700;
  control.modify.time_limit_s = 60;
  EXPECT_EQ(c.run(alice(), control).status, E_XCE_INVALID) << "it is running";
  EXPECT_EQ(c.job(id).desired, Desired::kRun);
  c.end(id, JobState::kFailed, 1);
  const uint64_t old_mb = c.job(id).spec.memory_mb;
  control.modify.time_limit_s = 601;
  EXPECT_EQ(c.run(alice(), control).status, E_XCE_INVALID);
  EXPECT_EQ(c.job(id).state, JobState::kFailed);
  EXPECT_EQ(c.job(id).spec.memory_mb, old_mb);
  control.modify.time_limit_s = 60;
  EXPECT_EQ(c.run(alice(), control).count, 1U);
  EXPECT_EQ(c.job(id).state, JobState::kPending);
  EXPECT_EQ(c.job(id).spec.memory_mb, 700U);
  EXPECT_EQ(attempts_of(c.job(id)).front().memory_mb, old_mb);
  EXPECT_EQ(c.state.check_invariants(), std::vector<std::string>{});
}

TEST_F(FailedTasks, AJobThatFailsAfterAStepRanOutOfMemoryHasThatCause) {
  for (const JobState outcome : {JobState::kFailed, JobState::kCompleted}) {
    const JobId id = c.start(AttemptCluster::job_with(false, {}), {"n1"});
    c.end(c.start_step(id), JobState::kFailed, 137, {}, Why::kMemory);
    c.end(id, outcome, outcome == JobState::kFailed ? 1 : 0);
    EXPECT_EQ(c.job(id).state, outcome);
    EXPECT_EQ(c.job(id).why == Why::kMemory, outcome == JobState::kFailed);
  }
}

TEST_F(FailedTasks, OnlyTheOwnersFirstReportCounts) {
  const JobId id = start({"n1", "n2"});
  const JobId step = c.start_step(id);
  EXPECT_EQ(report(bob(), step, 0), E_XCE_PERM);
  EXPECT_EQ(report(alice(), step + 1, 5), 0);
  EXPECT_EQ(report(alice(), step, 0), 0);
  EXPECT_EQ(c.job(id).attempts->first_failure->host, "n2");
  EXPECT_EQ(c.job(id).attempts->first_failure->rank, 5U);
}

TEST_F(FailedTasks, ARetryAvoidsTheHostsOfAllFailuresForAWhile) {
  const JobId id = start({"n1", "n2"});
  fail_on_last_host(id);
  EXPECT_EQ(attempts_of(c.job(id)).back().first_failure->host, "n2");
  EXPECT_TRUE(c.job(id).attempts->first_failure.empty());
  EXPECT_EQ(avoided(id), "n2");
  c.start_again(id, {"n1", "n3"});
  EXPECT_EQ(avoided(id), "");
  fail_on_last_host(id);
  EXPECT_EQ(avoided(id), "n[2-3]");
  c.time_ms += kAvoidAfterTaskMs / 2;
  c.run(controller(), Tick{});
  EXPECT_EQ(avoided(id), "n[2-3]");
  c.time_ms += kAvoidAfterTaskMs;
  c.run(controller(), Tick{});
  EXPECT_EQ(avoided(id), "");
}

TEST_F(FailedTasks, ARetryDoesNotAvoidAHostThatItNeeds) {
  const JobId id = start({"n1", "n2", "n3"});
  c.give_up(HostAction::kDrain, "n4");
  fail_on_last_host(id);
  EXPECT_EQ(c.shows(id), "PENDING");
  EXPECT_EQ(avoided(id), "");
}

TEST_F(FailedTasks, ALackOfMemoryIsNotTheHostsFault) {
  const JobId id = start({"n1"});
  c.end(id, JobState::kFailed, 137, {}, Why::kMemory);
  EXPECT_EQ(avoided(id), "");
  c.start_again(id, {"n1"});
  c.end(id, JobState::kFailed, 1);
  EXPECT_EQ(avoided(id), "n1");
}

TEST(WarnedAttempts, AnExitAfterTheWarningOfTheTimeLimitIsNotTheHostsFault) {
  AttemptCluster c(4, since(kVersion07));
  Recovery recovery;
  recovery.retries = 5;
  JobSpec spec = AttemptCluster::job_with(false, recovery);
  spec.time_limit_s = 60;
  spec.warn_signal = SIGUSR1;
  spec.warn_before_s = 50;
  const JobId id = c.start(spec, {"n1"});
  c.time_ms += 10'000;
  c.end(id, JobState::kFailed, 75);
  EXPECT_EQ(c.job(id).attempts->avoided->hosts, "");
  c.start_again(id, {"n2"});
  c.time_ms += 8000;
  c.end(id, JobState::kFailed, 75);
  EXPECT_EQ(c.job(id).attempts->avoided->hosts, "n2");
}

TEST_F(FailedTasks, ASheetDoesNotPushItsOwnTasksIntoTheArchive) {
  constexpr uint32_t kRows = 100;
  JobSpec spec = a_job();
  for (uint32_t row = 1; row <= kRows; ++row) spec.array.push_back(row);
  const SampleSheet sheet{{"A"}, {kRows, {std::string(20'000, 'x')}}};
  spec.body = std::make_shared<const JobBody>(
      JobBody{"", {"true"}, with_sheet({}, sheet, spec.array.get())});
  JobOptions options;
  options.sheet_columns = {"XCE_ROW_A"};
  spec.options = options;
  const JobId array = c.run(alice(), spec).job;
  for (JobId id = array; id < array + kRows; ++id) c.about(alice(), JobAction::kKill, id, 0);
  ASSERT_NE(c.state.job(array), nullptr);
  EXPECT_EQ(c.state.job(array)->state, JobState::kKilled);
}

}  // namespace
}  // namespace xce::state
