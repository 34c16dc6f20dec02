// The number that users see counts only the attempts that may have run.
#include "model/types/attempt_numbers.h"

#include <cstdint>
#include <string>

#include "controller/state/testing/attempts_testutil.h"
#include "model/types/attempts.h"

namespace xce::state {
namespace {

class AttemptNumbers : public testing::Test, public AttemptCluster {
 protected:
  AttemptNumbers() : AttemptCluster(0, since(kVersion08)) {
    worker_release = "0.7.0";
    boot("old");
    worker_release = "0.8.0";
    boot("n1");
    boot("n2");
  }
  JobId start_after_failed_launch(const std::string& host) {
    const JobId id = run(alice(), a_job()).job;
    dispatch(plan(id, {"n1"}));
    Report failure = report("n1", NotifyKind::kFail, id);
    failure.outcome = JobState::kFailed;
    failure.why = Why::kLaunch;
    notify("n1", {failure});
    EXPECT_EQ(attempt_number(job(id)), 0U);
    start_again(id, {host});
    EXPECT_EQ(job(id).attempt, 2U);
    return id;
  }
  int report_progress_from(JobId id, uint32_t number) {
    JobControl control;
    control.ids = {id};
    control.action = JobAction::kProgress;
    control.attempt = number;
    Command command;
    command.who = alice();
    command.op = control;
    command.origin_job = id;
    command.origin_attempt = number;
    return apply({command}).results[0].status;
  }
};

TEST_F(AttemptNumbers, AFailedLaunchDoesNotCount) {
  const JobId id = start_after_failed_launch("n2"), step = start_step(id);
  EXPECT_EQ(own_attempt_number(job(id)), 1U);
  EXPECT_EQ(own_attempt_number(job(step)), 1U);
  EXPECT_EQ(current_attempt(job(id)).number, 1U);
  EXPECT_EQ(attempt_id(current_attempt(job(id))), 2U);
}

TEST_F(AttemptNumbers, AJobNamesItsAttemptByItsNumber) {
  const JobId id = start_after_failed_launch("n2");
  EXPECT_EQ(report_progress_from(id, 1), 0);
  EXPECT_EQ(report_progress_from(id, 2), E_XCE_STALE);
  order(alice(), JobAction::kRequeue, id);
  end(id, JobState::kKilled);
  start_again(id, {"n2"});
  EXPECT_EQ(report_progress_from(id, 1), E_XCE_STALE);
  EXPECT_EQ(report_progress_from(id, 2), 0);
}

TEST_F(AttemptNumbers, OnAnOlderWorkerTheNumberIsTheId) {
  const JobId id = start_after_failed_launch("old");
  EXPECT_EQ(attempt_number(job(id)), 2U);
  EXPECT_EQ(report_progress_from(id, 2), 0);
}

}  // namespace
}  // namespace xce::state
