// The time for which an attempt is charged.
#include <cstdint>

#include "controller/state/attempts_testutil.h"
#include "libxce/accounting/budget.h"

namespace xce::state {
namespace {

class ChargedTime : public testing::Test {
 protected:
  ChargedTime() {
    c.put_account("lab");
    c.put_account("lab", "alice");
  }
  // A job of one CPU in the state STARTING.
  JobId place(uint32_t time_limit_s, uint32_t grace_s = 0) {
    Recovery recovery;
    recovery.grace_s = grace_s;
    JobSpec spec = AttemptCluster::job_with(false, recovery);
    spec.time_limit_s = time_limit_s;
    const JobId id = c.run(alice(), spec).job;
    c.dispatch(c.plan(id, {"n1"}));
    return id;
  }
  void report_start(JobId id) { c.notify("n1", {c.report("n1", NotifyKind::kStart, id)}); }
  uint64_t used_s() const {
    return used_seconds(used_of(c.state.policies().at("account lab")), "cpu");
  }

  AttemptCluster c;
};

TEST_F(ChargedTime, AJobThatNeverStartsPaysForItsHosts) {
  const JobId id = place(8);
  c.pass(8000);
  c.end(id, JobState::kTimeout);
  EXPECT_EQ(used_s(), 8u);
}

TEST_F(ChargedTime, StepsThatUseTheGracePeriodAreCharged) {
  const JobId id = place(2, 100);
  report_start(id);
  const JobId step = c.start_step(id);
  c.pass(2000);
  c.end(id, JobState::kTimeout);
  c.pass(100'000);
  c.end(step, JobState::kKilled);
  EXPECT_EQ(used_s(), 102u);
}

TEST_F(ChargedTime, AStepThatOutlivesTheGracePeriodIsCharged) {
  const JobId id = place(2, 10);
  report_start(id);
  c.pass(9000);
  const JobId step = c.start_step(id);
  c.end(id, JobState::kTimeout);
  c.pass(11'000);
  c.end(step, JobState::kKilled);
  EXPECT_EQ(used_s(), 20u);
}

TEST_F(ChargedTime, ALateReportCostsAtMostTheTimeLimitAndTheGracePeriod) {
  const JobId id = place(10, 20);
  report_start(id);
  const Report finish = c.report("n1", NotifyKind::kFinish, id);
  c.pass(200'000);
  c.notify("n1", {finish});
  EXPECT_EQ(used_s(), 30u);
}

TEST_F(ChargedTime, AHostWhoseClockIsBehindCannotMoveAnAttemptBeforeItsPlacement) {
  for (const NotifyKind kind : {NotifyKind::kStart, NotifyKind::kFinish}) {
    const JobId id = c.run(alice(), a_job()).job;
    c.pass(60'000);
    c.dispatch(c.plan(id, {"n1"}));
    const int64_t placed_ms = c.job(id).placed_ms;
    Report early = c.report("n1", kind, id);
    early.time_ms = placed_ms - 30'000;
    c.notify("n1", {early});
    EXPECT_EQ(kind == NotifyKind::kStart ? c.job(id).start_ms : c.job(id).end_ms, placed_ms);
  }
}

TEST_F(ChargedTime, LoweringTheTimeLimitRefundsNothing) {
  const JobId id = place(1000);
  report_start(id);
  c.pass(500'000);
  JobControl shorter{{id}, JobAction::kModify};
  shorter.modify_mask = bit_of(JobChange::time_limit_s);
  shorter.modify.time_limit_s = 1;
  EXPECT_EQ(c.run(alice(), shorter).status, 0);
  c.end(id, JobState::kTimeout);
  EXPECT_EQ(used_s(), 500u);
}

}  // namespace
}  // namespace xce::state
