// Rules of 0.3 and 0.4 that a later release has replaced, and the upgrade from them.
#include "controller/state/testing/attempts_testutil.h"
#include "controller/state/testing/gpu_testutil.h"
#include "model/accounting/budget.h"

namespace xce::state {
namespace {

TEST(LedgerUpgrade, AnAttemptThatRunsDuringTheUpgradeIsChargedWhole) {
  EXPECT_EQ(AttemptCluster().state.ledger().head().began_ms, 0);
  AttemptCluster old(1, kVersion04);
  const JobId early = old.start(a_job(), {"n1"}), id = old.start(a_job(), {"n1"});
  old.pass(20'000);
  old.end(early, JobState::kCompleted);
  EXPECT_TRUE(old.state.ledger().lines().empty());
  old.upgrade_to(kVersion05);
  EXPECT_EQ(old.state.ledger().head().began_ms, old.time_ms);
  old.pass(5000);
  old.end(id, JobState::kCompleted);
  std::optional<LedgerKey> position;
  const LedgerPage page =
      read_ledger(old.state.ledger(), {}, old.time_ms + 9000, &position, Viewer());
  EXPECT_EQ(used_seconds(page.rows.at(0).used, "cpu"), 25U);
}

TEST(DigestsOf04, AreNotMadeWhileAnOlderReleaseMayBeThere) {
  AttemptCluster old(1, kVersion04);
  old.pass(5000);
  EXPECT_FALSE(old.applied.digest.has_value());
}

TEST(GpuUsage, IsSkippedBeforeTheClusterIsUpgraded) {
  GpuCluster c(kVersion04);
  const JobId id = c.start_on_gpus();
  c.notify("n2", {c.gpu_report("n2", id, 50)});
  EXPECT_EQ(c.state.outbox_applied("n2"), 1U);
  EXPECT_TRUE(c.job(id).attempts->gpu_usage.empty());
}

TEST(HoldUpgrade, RecordsOfRelease04AreConverted) {
  AttemptCluster old(4, kVersion04);
  const JobId waits = old.start(a_job(), {"n1"}), step = old.start_step(waits);
  old.order(alice(), JobAction::kRequeue, waits);
  old.end(waits, JobState::kKilled);
  EXPECT_EQ(old.shows(waits), "HELD");
  const JobId own = old.run(alice(), a_job()).job, held = old.run(alice(), a_job()).job;
  const JobId suspended = old.start(a_job(), {"n2"}), held_later = old.start(a_job(), {"n2"});
  const JobId dying = old.start(a_job(), {"n2"}), killed = old.run(alice(), a_job()).job;
  old.order(alice(), JobAction::kHold, own);
  old.control(root(), JobAction::kHold, {held, held_later});
  old.order(root(), JobAction::kSuspend, suspended);
  old.control(root(), JobAction::kKill, {dying, killed});
  old.upgrade_to(kVersion05);
  EXPECT_EQ(old.state.check_invariants(), std::vector<std::string>{});

  old.end(step, JobState::kKilled);
  EXPECT_EQ(old.shows(waits), "PENDING");
  EXPECT_EQ(old.order(alice(), JobAction::kRelease, own), 0);
  EXPECT_EQ(old.order(alice(), JobAction::kRelease, held), E_XCE_PERM);
  EXPECT_EQ(old.order(alice(), JobAction::kRelease, held_later), E_XCE_PERM);
  EXPECT_EQ(old.order(alice(), JobAction::kResume, suspended), E_XCE_PERM);
  EXPECT_EQ(old.order(alice(), JobAction::kRequeue, dying), E_XCE_PERM);
  EXPECT_EQ(old.order(alice(), JobAction::kRequeue, killed), E_XCE_PERM);
}

TEST(AdminTimeLimit, IsAssumedForJobsThatExceedTheMaximumAtTheUpgrade) {
  for (const uint32_t limit_s : {0U, 60U, 61U}) {
    AttemptCluster c(1, kVersion04);
    JobSpec spec = a_job();
    spec.time_limit_s = limit_s;
    const JobId id = c.run(alice(), spec).job;
    Queue queue;
    queue.max_time_s = 60;
    c.change_queue(bit_of(QueueChange::max_time_s), queue);
    c.upgrade_to(kVersion05);
    EXPECT_EQ(c.job(id).attempts->admin_time_limit, limit_s != 60);
    c.start_again(id, {"n1"});
    EXPECT_EQ(c.job(id).spec.time_limit_s, limit_s);
  }
}

}  // namespace
}  // namespace xce::state
