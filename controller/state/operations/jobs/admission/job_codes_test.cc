// The codes of refusals and reasons about jobs, and that no rule depends on them.
#include <memory>
#include <string>

#include "controller/state/tables/bounds.h"
#include "controller/state/testing/attempts_testutil.h"
#include "model/codes/jobs.h"
#include "model/codes/reasons.h"
#include "model/codes/steps.h"

namespace xce::state {
namespace {

class JobCodes : public testing::Test {
 protected:
  void explain(JobId id, const CodedText& reason) {
    c_.run(a_daemon(Role::kScheduler, "s"),
           PendReasons{c_.state.scheduler().epoch, {{id, reason}}});
  }
  const CodedText& message() const { return c_.applied.results.at(0).message; }

  AttemptCluster c_;
};

TEST_F(JobCodes, SeveralRefusalsHaveTheCodeOfTheFirst) {
  const JobId id = c_.run(alice(), a_job()).job;
  c_.control(alice(), JobAction::kSuspend, {id});
  const CodedText first = code::kCannotSuspendWaitingJob(id, "PENDING");
  EXPECT_EQ(message(), first);
  c_.control(alice(), JobAction::kSuspend, {id, 99});
  EXPECT_EQ(message(), first.with_text(first.text() + "; there is no job 99"));
}

TEST_F(JobCodes, AStepOfAStartingJobMayBeRetriedSoon) {
  const JobId id = c_.run(alice(), a_job()).job;
  JobSpec step = a_job();
  step.step = std::make_shared<const Step>(Step{id});
  EXPECT_EQ(c_.run(alice(), step).message, code::kStepJobNotRunning(id, "PENDING"));
  c_.dispatch(c_.plan(id, {"n1"}));
  ASSERT_EQ(c_.run(alice(), step).message, code::kStepJobStarting(id));
  EXPECT_EQ(find_code(message().code())->retry, Retry::kSoon);
}

TEST_F(JobCodes, ReasonsFollowTheLossOfAHost) {
  const JobId id = c_.start(AttemptCluster::job_with(true), {"n1"});
  c_.silence("n1");
  EXPECT_EQ(c_.job(id).reason, code::kHostUnreachable("n1"));
  c_.give_up(HostAction::kFenced, "n1");
  EXPECT_EQ(c_.job(id).reason, code::kRequeuedAfter(code::kHostLost("n1")));
}

TEST_F(JobCodes, AReasonAndItsArgumentsAreBounded) {
  const JobId id = c_.run(alice(), a_job()).job;
  const std::string most(kMaxReasonBytes, 'x');
  explain(id, CodedText(most + "y", "future_code", {"1", most, most}));
  EXPECT_EQ(c_.job(id).reason, CodedText(most, "future_code", {"1", most.substr(1), ""}));
}

TEST_F(JobCodes, ACodeAloneDoesNotChangeAJob) {
  const JobId id = c_.run(alice(), a_job()).job;
  explain(id, "waiting");
  const Index before = c_.job(id).modify_index;
  explain(id, CodedText("waiting", "future_code", {}));
  EXPECT_EQ(c_.job(id).modify_index, before);
}

TEST_F(JobCodes, TheCodeOfAHoldDoesNotCountTowardTheSizeOfAJob) {
  const auto counted_bytes = [this](bool hold) {
    JobSpec spec = a_job({std::string(kMaxJobBytes, 'x')});
    spec.hold = hold;
    return std::stoul(std::string(argument_of(c_.run(alice(), spec).message, "bytes")));
  };
  constexpr size_t kTextBytes = 32, kHoldFlagBytes = 16;  // "held at submission"
  EXPECT_EQ(counted_bytes(true) - counted_bytes(false), kTextBytes + kHoldFlagBytes);
}

}  // namespace
}  // namespace xce::state
