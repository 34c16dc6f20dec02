#include "controller/state/testing/state_testutil.h"

namespace xce::state {
namespace {

class DeadlinesTest : public testing::Test {
 protected:
  DeadlinesTest() {
    c_.upgrade_to(since(kSlurmVersion));
    c_.join_scheduler("s", 1);
    c_.join_host("n1", 4);
  }

  // All in minutes; the deadline counts from now.
  Result submit(int64_t deadline, uint32_t limit, uint32_t min_time = 0) {
    JobSpec spec = Cluster::with([&](JobOptions& options) {
      options.deadline_ms = c_.time_ms + deadline * 60'000;
      options.min_time_s = min_time * 60;
    });
    spec.time_limit_s = limit * 60;
    return c_.run(alice(), spec);
  }

  Cluster c_;
};

TEST_F(DeadlinesTest, RefusesJobThatCannotFinishInTime) {
  EXPECT_EQ(submit(10, 11).why, Why::kBadTime);
  EXPECT_EQ(submit(10, 30, 11).why, Why::kBadTime);
  EXPECT_EQ(submit(-1, 0).why, Why::kBadTime);
  EXPECT_EQ(submit(60, 5, 6).why, Why::kBadTime);
  EXPECT_EQ(submit(10, 10).status, 0);
}

TEST_F(DeadlinesTest, CancelsWaitingJobOnceItIsTooLate) {
  const JobId id = submit(10, 5).job;
  c_.pass(5 * 60'000);
  EXPECT_EQ(c_.job(id).state, JobState::kPending);
  c_.pass(1000);
  EXPECT_EQ(c_.job(id).state, JobState::kKilled);
  EXPECT_EQ(c_.job(id).why, Why::kDeadline);
  EXPECT_EQ(c_.state.stats().deadlines, 0U);
}

TEST_F(DeadlinesTest, DoesNotStartLateJobBetweenTicks) {
  const JobId id = submit(10, 5).job;
  c_.time_ms += 6 * 60'000;
  EXPECT_EQ(c_.dispatch(c_.plan(id, {"n1"})), "STALE: job 1 KILLED");
}

TEST_F(DeadlinesTest, AStartLowersTheLimitOnlyWithinTheRangeOfTheJob) {
  c_.upgrade_to(since(kVersion08));
  const JobId fixed = submit(600, 30).job, flexible = submit(600, 30, 5).job;
  const auto start = [this](JobId id, uint32_t minutes) {
    Dispatch item = c_.plan(id, {"n1"});
    item.time_limit_s = minutes * 60;
    c_.dispatch(item);
    return c_.job(id).state == JobState::kStarting;
  };
  EXPECT_FALSE(start(fixed, 10));
  EXPECT_FALSE(start(flexible, 4));
  EXPECT_FALSE(start(flexible, 31));
  EXPECT_TRUE(start(flexible, 10));
  EXPECT_EQ(c_.job(flexible).spec.time_limit_s, 600U);
}

TEST_F(DeadlinesTest, LowersFlexibleLimitAtStartAndLeavesRunningJobAlone) {
  const JobId flexible = submit(10, 30, 2).job, unlimited = submit(10, 0).job;
  c_.pass(3 * 60'000);
  for (const JobId id : {flexible, unlimited}) {
    c_.dispatch(c_.plan(id, {"n1"}));
    EXPECT_EQ(c_.job(id).spec.time_limit_s, 7 * 60U);
  }
  c_.pass(7 * 60'000);
  EXPECT_EQ(c_.job(flexible).state, JobState::kStarting);
}

}  // namespace
}  // namespace xce::state
