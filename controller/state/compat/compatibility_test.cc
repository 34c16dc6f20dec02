// The compatibility in logs of 0.6 and 0.7: where it comes from, and what it means for records.
#include <algorithm>
#include <memory>
#include <string>

#include "controller/state/restore.h"
#include "controller/state/testing/attempts_testutil.h"

namespace xce::state {
namespace {

constexpr Compatibility kUnset = Compatibility::kUnset;
constexpr Compatibility k04 = Compatibility::k04, k05 = Compatibility::k05;

ClusterVersion with_setting() { return std::min(since(kVersion06), kVersion07); }

int set_compatibility(AttemptCluster& c, Compatibility value, const Identity& who = root()) {
  ConfigChange change;
  change.put.compatibility = value;
  return c.run(who, change).status;
}

Reservation reservation_for_a_minute(const AttemptCluster& c) {
  Reservation reservation;
  reservation.name = "r";
  reservation.hosts = {"n1"};
  reservation.end_ms = c.time_ms + 60'000;
  return reservation;
}

JobSpec job_in_reservation(bool slurm) {
  return Cluster::with([slurm](JobOptions& options) {
    options.reservation = "r";
    options.slurm = slurm;
  });
}

TEST(CompatibilitySetting, FollowsTheReleaseThatTheClusterComesFrom) {
  const auto after_upgrade = [](ClusterVersion from, Compatibility initial) {
    AttemptCluster c(0, from);
    c.upgrade_to(with_setting(), initial);
    c.upgrade_to(with_setting(), k05);  // only the entry that raises the version counts
    const Meanings meanings = c.state.meanings();
    const auto text = [](Compatibility value) { return std::string(value == k04 ? "0.4" : "0.5"); };
    return text(meanings.current) + " " + text(meanings.earlier);
  };
  EXPECT_EQ(after_upgrade(kFirstVersion, kUnset), "0.4 0.4");
  EXPECT_EQ(after_upgrade(kFirstVersion, k05), "0.5 0.5");
  EXPECT_EQ(after_upgrade(kVersion04, kUnset), "0.4 0.4");
  EXPECT_EQ(after_upgrade(kVersion04, k05), "0.5 0.4");
  EXPECT_EQ(after_upgrade(kVersion05, kUnset), "0.5 0.5");
  EXPECT_EQ(after_upgrade(kVersion05, k04), "0.4 0.5");
}

TEST(SlurmReleaseSetting, IsCheckedStoredAndRestored) {
  AttemptCluster c(0, since(kVersion06), kUnset);
  ConfigChange change;
  for (const char* wrong : {"24.1", "24-11", "2.411", "24.11.5", "24.1x"}) {
    change.put.slurm_release = wrong;
    EXPECT_EQ(words(c.run(root(), change).status), "INVALID") << wrong;
  }
  change.put.slurm_release = "24.11";
  EXPECT_EQ(words(c.run(alice(), change).status), "PERM");
  EXPECT_EQ(c.run(root(), change).status, 0);
  EXPECT_EQ(c.run(root(), ConfigChange()).status, 0);
  std::string next;
  EXPECT_EQ(c.state.configuration("", &next).configuration.slurm_release, "24.11");
  const auto restored = restore(c.state, {c.index + kRestoreIndexes, true, "yesterday"});
  ASSERT_TRUE(restored.ok());
  EXPECT_EQ((*restored)->slurm_release(), "24.11");
}

TEST(CompatibilitySetting, IsChangedOnlyByAnAdministratorAndSurvivesARestore) {
  AttemptCluster c(0, with_setting(), kUnset);
  EXPECT_EQ(words(set_compatibility(c, k05, alice())), "PERM");
  ConfigChange change;
  change.remove.compatibility = k04;
  EXPECT_EQ(words(c.run(root(), change).status), "INVALID");
  change = {};
  change.put.compatibility = k05;
  change.check_only = true;
  EXPECT_EQ(c.run(root(), change).status, 0);
  EXPECT_EQ(c.state.meanings().current, k04);

  EXPECT_EQ(set_compatibility(c, k05), 0);
  const auto restored = restore(c.state, {c.index + kRestoreIndexes, true, "yesterday"});
  ASSERT_TRUE(restored.ok());
  EXPECT_EQ((*restored)->meanings().current, k05);
  EXPECT_EQ((*restored)->meanings().earlier, k04);
}

// Records are made at `version` with the setting `made`. The cluster then gets the other setting.
struct Origin {
  const char* name;
  ClusterVersion version;
  Compatibility made;
};

class StoredRecords : public testing::TestWithParam<Origin> {
 protected:
  StoredRecords() : c(2, GetParam().version, GetParam().made) {}
  bool is_04() const { return GetParam().made == k04; }
  void switch_setting() {
    c.upgrade_to(with_setting(), kUnset);
    ASSERT_EQ(set_compatibility(c, is_04() ? k05 : k04), 0);
  }
  void reserve(const Reservation& reservation) {
    ASSERT_EQ(c.run(root(), ReservationControl{ReservationAction::kCreate, reservation}).status, 0);
  }
  AttemptCluster c;
};

TEST_P(StoredRecords, JobsKeepTheirRulesAtTheEndOfAReservation) {
  Reservation reservation = reservation_for_a_minute(c);
  reservation.users = {alice().user};
  reserve(reservation);
  const JobId own = c.start(job_in_reservation(false), {"n1"});
  const JobId from_slurm = c.start(job_in_reservation(true), {"n1"});
  const JobId waiting = c.run(alice(), job_in_reservation(false)).job;
  switch_setting();
  c.pass(61'000);
  EXPECT_EQ(c.job(own).desired, is_04() ? Desired::kRun : Desired::kKill);
  EXPECT_EQ(c.job(from_slurm).desired,
            GetParam().version == kVersion04 ? Desired::kRun : Desired::kKill);
  EXPECT_EQ(c.job(waiting).state, is_04() ? JobState::kPending : JobState::kHeld);
}

TEST_P(StoredRecords, TheNextRunOfARecurringJobKeepsItsRuleForAMissingReservation) {
  Reservation reservation = reservation_for_a_minute(c);
  reservation.users = {alice().user};
  reservation.end_ms += 60'000;
  reserve(reservation);
  JobSpec spec = job_in_reservation(false);
  JobOptions options = spec.options;
  options.calendar = "* * * * *";
  spec.options = options;
  const JobId first = c.run(alice(), spec).job;
  c.pass(60'000);
  c.start_again(first, {"n1"});
  switch_setting();
  c.pass(61'000);
  c.end(first, JobState::kCompleted);
  EXPECT_EQ(c.job(first + 1).state, is_04() ? JobState::kPending : JobState::kHeld);
  EXPECT_EQ(c.job(first + 1).spec.options->reservation, is_04() ? "r" : "");
}

TEST_P(StoredRecords, AReservationKeepsItsRuleForSubAccounts) {
  c.put_account("dept");
  Policy students;
  students.association.account = "students";
  students.association.parent = "dept";
  ASSERT_EQ(c.run(root(), PolicyControl{false, students, true}).status, 0);
  c.put_account("students", alice().user);
  Reservation reservation = reservation_for_a_minute(c);
  reservation.accounts = {"dept"};
  reserve(reservation);
  switch_setting();
  ConfigChange change;  // replacing it is no new reservation
  change.put.reservations = {c.state.reservations().at("r")};
  change.put.reservations[0].compatibility = is_04() ? k05 : k04;
  ASSERT_EQ(c.run(root(), change).status, 0);
  JobSpec spec = job_in_reservation(false);
  spec.account = std::string("students");
  EXPECT_EQ(c.run(alice(), spec).status == 0, !is_04());
}

TEST_P(StoredRecords, AClosedQueueHoldsOnlyTheRetriesOf05) {
  Recovery recovery;
  recovery.retries = 1;
  const JobId id = c.start(AttemptCluster::job_with(false, recovery), {"n1"});
  switch_setting();
  c.set_queue(QueueAction::kClose);
  c.end(id, JobState::kFailed, 1);
  EXPECT_EQ(c.job(id).state, is_04() ? JobState::kPending : JobState::kHeld);
  EXPECT_EQ(c.order(alice(), JobAction::kHold, id), 0);
  EXPECT_EQ(c.order(alice(), JobAction::kRelease, id) == 0, is_04());
  EXPECT_NE(c.run(alice(), a_job()).status, 0);
}

TEST_P(StoredRecords, NoOwnerReleasesTheNextRunOfARecurringJobInAClosedQueue) {
  const JobSpec spec = Cluster::with([](JobOptions& options) { options.calendar = "* * * * *"; });
  const JobId first = c.run(alice(), spec).job;
  c.pass(60'000);
  c.start_again(first, {"n1"});
  switch_setting();
  c.set_queue(QueueAction::kClose);
  c.end(first, JobState::kCompleted);
  EXPECT_EQ(c.job(first + 1).why, is_04() ? Why::kHeldByAdmin : Why::kHeld);
  EXPECT_NE(c.order(alice(), JobAction::kRelease, first + 1), 0);
  EXPECT_EQ(c.job(first + 1).state, JobState::kHeld);
}

TEST_P(StoredRecords, AStepFollowsItsJob) {
  const JobId id = c.start(a_job(), {"n1"});
  switch_setting();
  EXPECT_EQ(c.job(c.start_step(id)).compatibility, c.job(id).compatibility);
  EXPECT_EQ(c.job(c.run(alice(), a_job()).job).compatibility, is_04() ? k05 : k04);
}

INSTANTIATE_TEST_SUITE_P(Compatibility, StoredRecords,
                         testing::Values(Origin{"Release04", kVersion04, k04},
                                         Origin{"Release05", kVersion05, k05},
                                         Origin{"Setting04", with_setting(), k04},
                                         Origin{"Setting05", with_setting(), k05}),
                         [](const auto& each) { return each.param.name; });

TEST(CompatibilitySetting, DecidesWhetherExclusiveTopoNeedsRacks) {
  AttemptCluster c(1, with_setting(), k04);
  const auto submit = [&c](bool slurm) {
    const auto set = [slurm](JobOptions& options) {
      options.exclusive_racks = true;
      options.slurm = slurm;
    };
    return words(c.run(alice(), Cluster::with(set)).status);
  };
  EXPECT_EQ(submit(true), "ok");
  EXPECT_EQ(submit(false), "INVALID") << "xce's own option is new in 0.5";
  set_compatibility(c, k05);
  EXPECT_EQ(submit(true), "INVALID");
}

}  // namespace
}  // namespace xce::state
