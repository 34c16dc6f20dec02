// Rules of 0.2 that a later release has replaced. Old logs are still applied by them.
#include "controller/state/testing/state_testutil.h"

namespace xce::state {
namespace {

TEST(Signals, KillAsEverUntilAllControllersKnowThem) {
  Cluster c(kVersion02);
  const JobId id = c.running();
  EXPECT_EQ(c.control(alice(), JobAction::kKill, {id}, 10), "ok: job 1 RUNNING to-kill @n1");
  EXPECT_EQ(c.job(id).signals, 0u);
  EXPECT_EQ(c.job(id).ended_by, 0u);
}

TEST(HoldsOf02, AreRefusedForARunningJob) {
  Cluster c(kVersion02);
  const JobId id = c.running();
  EXPECT_EQ(c.control(alice(), JobAction::kHold, {id}), "INVALID: ");
  EXPECT_EQ(c.message(), "job 1 is RUNNING: it has started; suspend it instead");
}

// From 0.5, a move is checked by the same code as a submission.
TEST(MovesOf02, NeedAccessToTheQueue) {
  Cluster c(kVersion02);
  Queue lab;
  lab.name = "lab";
  lab.allowed_users = {"bob"};
  ASSERT_EQ(c.run(root(), QueueControl{QueueAction::kCreate, lab}).status, 0);
  JobControl move{{c.run(alice(), a_job()).job}, JobAction::kModify};
  move.modify.queue = "lab";
  move.modify_mask = bit_of(JobChange::queue);
  EXPECT_EQ(c.says(alice(), move), "PERM: ");
}

}  // namespace
}  // namespace xce::state
