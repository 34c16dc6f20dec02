// Which jobs restart after a lost host, and how often.
#include "controller/state/operations/jobs/attempts/recovery.h"

#include <string>

#include "controller/state/testing/attempts_testutil.h"

namespace xce::state {
namespace {

class Restarts : public testing::Test {
 protected:
  static JobSpec from_sbatch(Launch launch = Launch::kProgram) {
    return Cluster::with([launch](JobOptions& options) {
      options.slurm = true;
      options.launch = launch;
    });
  }
  void set_default(bool requeue, bool no_requeue) {
    Queue queue;
    queue.requeue = requeue;
    queue.no_requeue = no_requeue;
    c.change_queue(bit_of(QueueChange::requeue), queue);
  }
  std::string flag_of(JobId id) const {
    const JobSpec& spec = c.job(id).spec;
    return std::string(spec.requeue ? "restarts" : "") + (spec.options->never_again ? "never" : "");
  }
  std::string flag_for(const JobSpec& spec) { return flag_of(c.run(alice(), spec).job); }
  void lose_host() {
    c.silence("n1");
    c.give_up(HostAction::kGiveUp, "n1");
    c.boot("n1");
    c.run(root(), HostControl{HostAction::kResume, "n1", ""});
  }

  AttemptCluster c{2, kVersion08};
};

TEST_F(Restarts, AreTheDefaultOnlyForBatchJobsFromSlurmCommands) {
  const JobId id = c.start(from_sbatch(), {"n1"});
  lose_host();
  EXPECT_EQ(c.shows(id), "PENDING");
  EXPECT_EQ(flag_for(a_job()), "");
  EXPECT_EQ(flag_for(from_sbatch(Launch::kHold)), "");
  EXPECT_EQ(flag_for(Cluster::with([](JobOptions& to) { to.slurm = to.never_again = true; })),
            "never");
}

TEST_F(Restarts, AQueueCanChangeTheDefaultInBothDirections) {
  set_default(/*requeue=*/false, /*no_requeue=*/true);
  EXPECT_EQ(flag_for(from_sbatch()), "never");
  EXPECT_EQ(flag_for(a_job()), "");
  JobSpec asks = from_sbatch();
  asks.requeue = true;
  EXPECT_EQ(flag_for(asks), "restarts");
  set_default(/*requeue=*/true, /*no_requeue=*/false);
  EXPECT_EQ(flag_for(from_sbatch()), "restarts");
  EXPECT_EQ(flag_for(a_job()), "restarts");
}

TEST_F(Restarts, AChangeOfTheFlagIsKept) {
  JobControl change;
  change.ids = {c.run(alice(), from_sbatch()).job};
  change.action = JobAction::kModify;
  change.modify_mask = bit_of(JobChange::requeue);
  for (const bool requeue : {false, true}) {
    change.modify.requeue = requeue;
    EXPECT_EQ(c.run(alice(), change).status, 0);
    EXPECT_EQ(flag_of(change.ids[0]), requeue ? "restarts" : "never");
  }
}

TEST_F(Restarts, OnlyLostAttemptsCountAgainstTheLimit) {
  const JobId id = c.start(from_sbatch(), {"n1"});
  for (uint32_t losses = 1; losses <= kMaxLostStarts; ++losses) {
    for (int requeues = 0; requeues < 2; ++requeues) {
      ASSERT_EQ(c.order(alice(), JobAction::kRequeue, id), 0);
      c.end(id, JobState::kKilled);
      c.start_again(id, {"n1"});
    }
    lose_host();
    ASSERT_EQ(c.shows(id), losses < kMaxLostStarts ? "PENDING" : "LOST") << losses;
    if (losses < kMaxLostStarts) c.start_again(id, {"n1"});
  }
}

}  // namespace
}  // namespace xce::state
