// Writes from inside a job.
#include <cstdint>
#include <utility>
#include <vector>

#include "controller/state/testing/attempts_testutil.h"

namespace xce::state {
namespace {

class Origins : public testing::Test {
 protected:
  int send_from(JobId job, uint32_t attempt, Op op, const Identity& who = alice()) {
    Command command;
    command.who = who;
    command.op = std::move(op);
    command.origin_job = job;
    command.origin_attempt = attempt;
    return c.apply({command}).results[0].status;
  }
  AttemptCluster c;
};

TEST_F(Origins, AReplacedAttemptCanChangeNothing) {
  const JobId id = c.start(AttemptCluster::job_with(true), {"n1"});
  const JobId other = c.run(alice(), a_job()).job;
  EXPECT_EQ(send_from(id, 1, a_job()), 0);
  c.end(id, JobState::kLost);
  EXPECT_EQ(send_from(id, 1, JobControl{{id}, JobAction::kKill}), E_XCE_STALE);
  c.start_again(id, {"n2"});
  EXPECT_EQ(send_from(id, 1, JobControl{{id}, JobAction::kRequeue}), E_XCE_STALE);
  EXPECT_EQ(send_from(id, 1, JobControl{{other}, JobAction::kHold}), E_XCE_STALE);
  EXPECT_EQ(send_from(id, 1, a_job()), E_XCE_STALE);
  EXPECT_EQ(c.shows(id), "RUNNING @n2");
  EXPECT_EQ(send_from(id, 2, JobControl{{id}, JobAction::kRequeue}), 0);
}

TEST_F(Origins, AnAttemptThatWasGivenUpCannotRequeueItself) {
  const JobId id = c.start(a_job(), {"n1"});
  c.silence("n1");
  c.give_up(HostAction::kTimeOut, "n1");
  EXPECT_EQ(send_from(id, 1, JobControl{{id}, JobAction::kRequeue}), E_XCE_STALE);
}

TEST_F(Origins, TheLastWriteOfAnAttemptMayArriveAfterItsEnd) {
  const JobId id = c.start(a_job(), {"n1"});
  c.end(id, JobState::kTimeout);
  EXPECT_EQ(send_from(id, 1, JobControl{{id}, JobAction::kRequeue}), 0);
}

TEST_F(Origins, AJobThatCannotBeTheCallersIsIgnored) {
  const JobId id = c.start(AttemptCluster::job_with(true), {"n1"});
  c.end(id, JobState::kLost);
  EXPECT_EQ(send_from(id, 1, a_job(), bob()), 0);
  EXPECT_EQ(send_from(id, 2, a_job()), 0);
  EXPECT_EQ(send_from(id + 100, 1, a_job()), 0);
}

TEST_F(Origins, AnArchivedJobCanChangeNothing) {
  const JobId id = c.start(a_job(), {"n1"});
  c.end(id, JobState::kLost);
  Command submit;
  submit.who = root();
  submit.op = a_job();
  std::vector<JobId> others;
  for (const Result& result : c.apply(std::vector<Command>(kMaxEndedJobs, submit)).results)
    others.push_back(result.job);
  c.control(root(), JobAction::kKill, others);
  ASSERT_EQ(c.state.job(id), nullptr);
  EXPECT_EQ(send_from(id, 1, a_job()), E_XCE_STALE);
}

}  // namespace
}  // namespace xce::state
