// A worker that joins with another data directory.
#include <gtest/gtest.h>

#include "controller/state/attempts_testutil.h"

namespace xce::state {
namespace {

class DataLossTest : public ::testing::Test, protected AttemptCluster {
 protected:
  DataLossTest() {
    Entry entry;
    entry.time_ms = time_ms;
    entry.version = 5;
    state.apply(++index, entry);
    join_with(1);
  }
  void join_with(uint64_t data_dir_id) {
    Join join{Role::kWorker, host("n1").attrs, 1, 30000};
    join.host.data_dir_id = data_dir_id;
    join.drain_after = 3;
    EXPECT_EQ(run(a_daemon(Role::kWorker, "n1"), join).status, 0);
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
  join_with(2);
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

}  // namespace
}  // namespace xce::state
