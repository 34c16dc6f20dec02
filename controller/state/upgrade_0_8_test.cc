// The migration to version 0.8, and the start of a new cluster.
#include <gmock/gmock.h>

#include <string>
#include <utility>
#include <vector>

#include "controller/state/compat/file_patterns.h"
#include "controller/state/testing/attempts_testutil.h"
#include "model/accounting/quota.h"
#include "model/codes/compatibility.h"

namespace xce::state {
namespace {

using testing::Contains;
using testing::EndsWith;
using testing::HasSubstr;

class UpgradeTo08 : public testing::Test {
 protected:
  explicit UpgradeTo08(ClusterVersion version = kVersion07)
      : c(2, version, Compatibility::kUnset) {}

  // Returns the lines for the log.
  std::vector<std::string> upgrade() {
    c.upgrade_to(kVersion08);
    EXPECT_EQ(c.state.check_invariants(), std::vector<std::string>{});
    return c.applied.migration;
  }
  void reserve(int64_t duration_ms) {
    Reservation reservation;
    reservation.name = "r";
    reservation.hosts = {"n1"};
    reservation.users = {alice().user};
    reservation.end_ms = c.time_ms + duration_ms;
    ASSERT_EQ(c.run(root(), ReservationControl{ReservationAction::kCreate, reservation}).status, 0);
  }
  static JobSpec in_reservation() {
    return Cluster::with([](JobOptions& options) { options.reservation = "r"; });
  }

  AttemptCluster c;
};

TEST_F(UpgradeTo08, ClearsTheMeaningsOfTheClusterAndItsJobs) {
  ConfigChange change;
  change.put.base_release = BaseRelease::k04;
  change.put.slurm_release = "22.05";
  ASSERT_EQ(c.run(root(), change).status, 0);
  const JobId running = c.start(a_job(), {"n1"}), step = c.start_step(running);
  const JobId ended = c.start(a_job(), {"n1"});
  c.end(ended, JobState::kCompleted);
  ASSERT_NE(c.job(running).kept_meanings, 0);

  const std::vector<std::string> lines = upgrade();
  EXPECT_THAT(lines, Contains(HasSubstr("base release")));
  EXPECT_THAT(lines, Contains("cleared the meanings of 3 job records"));
  EXPECT_THAT(lines, Contains(EndsWith("instead of 22.05")));
  EXPECT_EQ(c.state.slurm_release(), "");
  for (const JobId id : {running, step, ended, c.run(alice(), a_job()).job}) {
    EXPECT_EQ(c.job(id).compatibility, Compatibility::kUnset) << id;
    EXPECT_EQ(c.job(id).kept_meanings, 0) << id;
    EXPECT_TRUE(c.job(id).slurm_rules) << id;
  }
  EXPECT_EQ(c.job(running).state, JobState::kRunning);
  EXPECT_TRUE(c.run(root(), change).message.is(code::kBaseReleaseRemoved));
  EXPECT_THAT(upgrade(), testing::IsEmpty());
}

TEST_F(UpgradeTo08, KeepsASupportedSlurmRelease) {
  ConfigChange change;
  change.put.slurm_release = "25.11";
  ASSERT_EQ(c.run(root(), change).status, 0);
  EXPECT_THAT(upgrade(), testing::IsEmpty());
  EXPECT_EQ(c.state.slurm_release(), "25.11");
}

TEST_F(UpgradeTo08, ASerialSingletonArrayGetsALimitOfOne) {
  const auto submit = [this](bool slurm) {
    JobSpec spec = Cluster::with([slurm](JobOptions& options) { options.slurm = slurm; });
    spec.array = {1, 2, 3};
    spec.dependencies = {{DependencyKind::kSingleton}};
    return c.run(alice(), spec).job;
  };
  const JobId serial = submit(false), together = submit(true);
  c.start_again(serial, {"n1"});
  EXPECT_THAT(upgrade(), Contains(EndsWith("limit of 1 running task: " + std::to_string(serial))));
  EXPECT_EQ(c.job(serial).spec.array_limit, 1U);
  EXPECT_EQ(c.job(serial + 1).spec.array_limit, 1U);
  EXPECT_EQ(c.job(together).spec.array_limit, 0U);
  EXPECT_EQ(c.job(submit(false)).spec.array_limit, 0U);
}

TEST_F(UpgradeTo08, TheEndOfAReservationStopsOnlyAttemptsThatStartLater) {
  reserve(600'000);
  const JobId running = c.start(in_reservation(), {"n1"});
  const JobId restarted = c.start(in_reservation(), {"n1"});
  const JobId later = c.run(alice(), in_reservation()).job;
  EXPECT_THAT(upgrade(), Contains(EndsWith("will not stop: 1, 2")));
  ASSERT_EQ(c.order(alice(), JobAction::kRequeue, restarted), 0);
  c.end(restarted, JobState::kKilled);
  EXPECT_EQ(c.job(restarted).spec.options->reservation, "r");
  for (const JobId id : {restarted, later}) c.start_again(id, {"n1"});
  c.pass(601'000);
  EXPECT_EQ(c.job(running).desired, Desired::kRun);
  EXPECT_EQ(c.job(restarted).desired, Desired::kKill);
  EXPECT_EQ(c.job(later).desired, Desired::kKill);
}

TEST_F(UpgradeTo08, HoldsAJobThatWaitsForAnEndedReservation) {
  reserve(60'000);
  const JobId id = c.run(alice(), in_reservation()).job;
  c.pass(61'000);
  ASSERT_EQ(c.job(id).state, JobState::kPending);
  EXPECT_THAT(upgrade(), Contains(EndsWith("no longer exists: " + std::to_string(id))));
  EXPECT_EQ(c.job(id).state, JobState::kHeld);
}

class UpgradeFrom05To08 : public UpgradeTo08 {
 protected:
  UpgradeFrom05To08() : UpgradeTo08(kVersion05) {}
};

TEST_F(UpgradeFrom05To08, FileNamesKeepTheirText) {
  JobSpec spec = Cluster::with([](JobOptions& options) { options.slurm = true; });
  spec.stdout_path = std::string("100%ready-%j");
  const JobId id = c.run(alice(), spec).job;
  EXPECT_THAT(upgrade(), Contains(EndsWith("was escaped: " + std::to_string(id))));
  EXPECT_EQ(c.job(id).spec.stdout_path.get(), "100%%ready-%j");
  EXPECT_EQ(c.job(c.run(alice(), spec).job).spec.stdout_path.get(), "100%ready-%j");
}

TEST_F(UpgradeFrom05To08, LimitsCountFootprints) {
  Quota quota;
  quota.max_gpus = 2;
  c.put_account("lab", "", quota);
  c.put_account("unlimited");
  EXPECT_THAT(upgrade(), Contains(EndsWith("block: account lab")));
  EXPECT_TRUE(is_exact(c.state.policies().at("account lab").association.quota, &Quota::max_gpus));
}

TEST(SlurmPatterns, AreEscapedOnlyOnce) {
  EXPECT_EQ(escape_slurm_patterns("%b%3r-%j-%%r%%%b%"), "%%b%%3r-%j-%%r%%%%b%");
  EXPECT_EQ(escape_slurm_patterns("%%b%%3r"), "%%b%%3r");
}

TEST(NewCluster, AppliesItsFirstEntryAtItsOwnVersion) {
  State state;
  EXPECT_EQ(state.version(), own_version());
  Command command;
  command.who = alice();
  JobSpec spec = a_job();
  spec.hold = true;
  command.op = std::move(spec);
  const Applied applied = state.apply(1, {own_version(), 1000, {command}});
  EXPECT_THAT(applied.migration, testing::IsEmpty());
  EXPECT_EQ(state.version(), own_version());
  EXPECT_TRUE(state.job(applied.results.at(0).job)->user_hold) << "which 0.2 did not store";
  EXPECT_EQ(state.check_invariants(), std::vector<std::string>{});
}

TEST(OneBehavior, AClosedQueueRefusesRequeuesButNotAutomaticRestarts) {
  AttemptCluster c(1, since(kVersion08));
  Recovery recovery;
  recovery.retries = 1;
  const JobId id = c.start(AttemptCluster::job_with(false, recovery), {"n1"});
  c.set_queue(QueueAction::kClose);
  c.end(id, JobState::kFailed, 1);
  ASSERT_EQ(c.job(id).state, JobState::kPending);
  ASSERT_EQ(c.order(alice(), JobAction::kKill, id), 0);
  EXPECT_NE(c.order(alice(), JobAction::kRequeue, id), 0);
  c.set_queue(QueueAction::kOpen);
  EXPECT_EQ(c.order(alice(), JobAction::kRequeue, id), 0);
}

}  // namespace
}  // namespace xce::state
