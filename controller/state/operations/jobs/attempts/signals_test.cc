// Signals, from the request to the worker's confirmation.
#include "model/types/signals.h"

#include <csignal>
#include <cstdint>
#include <string>

#include "absl/strings/str_cat.h"
#include "controller/state/testing/attempts_testutil.h"
#include "model/codes/signals.h"

namespace xce::state {
namespace {

class PendingSignals : public testing::Test, public AttemptCluster {
 protected:
  PendingSignals() : AttemptCluster(0, since(kVersion08)) {
    worker_release = "0.7.0";
    boot("old");
    worker_release = "0.8.0";
    boot("n1");
    boot("n2");
  }
  int send(JobId id, uint32_t signal) { return order(alice(), JobAction::kKill, id, signal); }
  void confirm(JobId id, uint32_t number, bool inherited = false) {
    const std::string name = job(id).allocs[0].host;
    Report item = report(name, NotifyKind::kSignalled, id);
    item.signals = number;
    item.inherited = inherited;
    notify(name, {item});
  }
  // Such as "1:10 2:12 ".
  std::string pending(JobId id) const {
    std::string text;
    for (const NumberedSignal& each : pending_signals(job(id)))
      absl::StrAppend(&text, each.number, ":", each.signal, " ");
    return text;
  }
};

TEST_F(PendingSignals, StayInOrderUntilTheyAreConfirmed) {
  const JobId id = start(a_job()), step = start_step(id);
  for (const uint32_t signal : {12, 10, 12}) EXPECT_EQ(send(id, signal), 0);
  EXPECT_EQ(pending(id), "1:12 2:10 3:12 ");
  confirm(id, 2);
  confirm(id, 1);
  EXPECT_EQ(pending(id), "3:12 ");
  EXPECT_EQ(pending(step + 1), "1:12 2:10 3:12 ");
  confirm(id, 3, /*inherited=*/true);
  EXPECT_EQ(pending(id), "3:12 ");
  confirm(id, 3);
  EXPECT_EQ(pending(id), "");
}

TEST_F(PendingSignals, OneIsRefusedAsAWholeIfAStepHasNoRoom) {
  const JobId id = start(a_job()), step = start_step(id);
  for (size_t i = 0; i < kMaxPendingSignals; ++i) ASSERT_EQ(send(id, SIGUSR1), 0);
  confirm(id, kMaxPendingSignals);
  confirm(step, kMaxPendingSignals);
  EXPECT_EQ(send(id, SIGUSR1), E_XCE_BUSY);
  EXPECT_TRUE(applied.results[0].message.is(code::kTooManyPendingSignals));
  EXPECT_EQ(pending(id) + pending(step), "");
  confirm(step + 1, 1);
  EXPECT_EQ(send(id, SIGUSR1), 0);
  EXPECT_EQ(send(id, SIGKILL), 0) << "a job can always be cancelled";
}

TEST_F(PendingSignals, AWorkerOfTheLastReleaseCausesNoRefusal) {
  const JobId id = start(a_job(), {"old"});
  for (size_t i = 0; i < kMaxPendingSignals + 2; ++i) ASSERT_EQ(send(id, SIGUSR1), 0);
  EXPECT_EQ(pending_signals(job(id)).front().number, 3U);
}

TEST_F(PendingSignals, DoNotReachTheNextAttempt) {
  const JobId id = start(a_job());
  send(id, SIGUSR1);
  order(alice(), JobAction::kRequeue, id);
  end(id, JobState::kKilled);
  start_again(id);
  EXPECT_EQ(pending(id), "");
}

TEST_F(PendingSignals, FollowALaunchToAnotherHost) {
  const JobId id = run(alice(), a_job()).job;
  dispatch(plan(id, {"n1"}));
  for (const uint32_t signal : {12, 10}) EXPECT_EQ(send(id, signal), 0);
  Report failure = report("n1", NotifyKind::kFail, id);
  failure.outcome = JobState::kFailed;
  failure.why = Why::kLaunch;
  notify("n1", {failure});
  ASSERT_EQ(job(id).state, JobState::kPending);
  start_again(id, {"n2"});
  EXPECT_EQ(send(id, 1), 0);
  EXPECT_EQ(pending(id), "1:12 2:10 3:1 ");
}

TEST_F(PendingSignals, OnlySigkillEndsAWaitingJob) {
  const JobId id = run(alice(), a_job()).job;
  EXPECT_EQ(send(id, SIGUSR1), E_XCE_INVALID);
  EXPECT_EQ(send(id, SIGTERM), E_XCE_INVALID);
  EXPECT_EQ(job(id).state, JobState::kPending);
  EXPECT_EQ(send(id, SIGKILL), 0);
  EXPECT_EQ(job(id).state, JobState::kKilled);
}

}  // namespace
}  // namespace xce::state
