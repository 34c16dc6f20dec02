// A worker that joins with another data directory.
#include "model/codes/data_loss.h"

#include <gtest/gtest.h>

#include "controller/state/testing/attempts_testutil.h"

namespace xce::state {
namespace {

class DataLossTest : public ::testing::Test, protected AttemptCluster {
 protected:
  DataLossTest() { join_with(1); }
  void join_with(uint64_t data_dir_id) { EXPECT_EQ(try_join(data_dir_id).status, 0); }
  Result try_join(uint64_t data_dir_id, const std::string& boot_id = "first") {
    Join join{Role::kWorker, host("n1").attrs, 1, 30000};
    join.host.data_dir_id = data_dir_id;
    join.drain_after = 3;
    join.host.boot_id = boot_id;
    return run(a_daemon(Role::kWorker, "n1"), join);
  }
  JobId place(bool requeue) {
    const JobId id = run(alice(), job_with(requeue)).job;
    dispatch(plan(id, {"n1"}));
    EXPECT_EQ(job(id).state, JobState::kStarting);
    return id;
  }
};

TEST_F(DataLossTest, EndsEverythingPlacedOnTheHost) {
  const JobId starting = place(/*requeue=*/false);
  const JobId requeued = place(/*requeue=*/true);
  const JobId running = start(job_with(false), {"n1"});
  const JobId wide = start(job_with(false), {"n2", "n1"});
  const JobId steps = start_step(wide);
  // From 0.6, only a reboot proves that the processes have stopped.
  EXPECT_EQ(try_join(2, state.version() >= kVersion06 ? "second" : "first").status, 0);
  EXPECT_EQ(job(starting).state, JobState::kLost);
  EXPECT_EQ(job(requeued).state, JobState::kPending);
  EXPECT_EQ(job(running).state, JobState::kLost);
  EXPECT_EQ(job(steps + 1).state, JobState::kLost);
  end(wide, JobState::kKilled);
  EXPECT_EQ(job(wide).state, JobState::kLost);
  EXPECT_EQ(host("n1").state, HostState::kUp);
  EXPECT_EQ(host("n1").losses.size(), 1U);
}

TEST_F(DataLossTest, TheSameOrAnUnknownDirectoryChangesNothing) {
  const JobId id = place(/*requeue=*/false);
  for (const uint64_t data_dir_id : {1, 0, 1}) {
    join_with(data_dir_id);
    EXPECT_EQ(job(id).state, JobState::kStarting);
  }
}

TEST_F(DataLossTest, WithoutARebootTheWorkerWaitsForTheLeases) {
  upgrade_to(since(kVersion06));
  const JobId id = start(job_with(/*requeue=*/true), {"n1"});
  EXPECT_TRUE(try_join(2).message.is(code::kOldLeaseNotExpired));
  silence("n1");
  EXPECT_TRUE(try_join(2, /*boot_id=*/"").message.is(code::kOldLeaseNotExpired));
  EXPECT_EQ(job(id).state, JobState::kRunning);
  give_up(HostAction::kGiveUp, "n1");
  join_with(2);
  EXPECT_EQ(job(id).state, JobState::kPending);
  EXPECT_EQ(host("n1").state, HostState::kUp);
}

TEST_F(DataLossTest, WithoutARebootJobsWithoutALeaseEndWithoutProof) {
  upgrade_to(since(kVersion06));
  const JobId id = start(job_with(/*requeue=*/false), {"n1"});
  join_with(2);
  EXPECT_EQ(job(id).state, JobState::kLost);
  EXPECT_EQ(host("n1").unfenced.size(), 1U);
  EXPECT_EQ(host("n1").state, HostState::kUp);
}

TEST_F(DataLossTest, ARebootIsProof) {
  upgrade_to(since(kVersion06));
  const JobId id = start(job_with(/*requeue=*/true), {"n1"});
  start(job_with(/*requeue=*/false), {"n1"});
  EXPECT_EQ(try_join(2, "second").status, 0);
  EXPECT_EQ(job(id).state, JobState::kPending);
  EXPECT_TRUE(host("n1").unfenced.empty());
}

}  // namespace
}  // namespace xce::state
