// Planned reboots, and the authors of drains.
#include <gtest/gtest.h>

#include <string>

#include "controller/state/restore.h"
#include "controller/state/testing/attempts_testutil.h"

namespace xce::state {
namespace {

class RebootsTest : public ::testing::Test, protected AttemptCluster {
 protected:
  RebootsTest() {
    for (const char* const name : {"n1", "n2", "n3", "n4"}) rejoin(joining(name));
  }
  Join joining(const std::string& name, const std::string& boot_id = "first",
               const std::string& fault = "") const {
    Join join{Role::kWorker, host(name).attrs, 1, 30000};
    join.host.can_reboot = true;
    join.host.boot_id = boot_id;
    join.host.fault = fault;
    return join;
  }
  // Returns the order in the answer.
  Index rejoin(const Join& join) {
    return run(a_daemon(Role::kWorker, join.host.name), join).epoch;
  }
  static HostControl of_all(uint32_t at_once) {
    HostControl control{HostAction::kReboot, "", "kernel"};
    control.all = true;
    control.at_once = at_once;
    control.timeout_s = 60;
    return control;
  }
  Result act(HostAction action, const std::string& name) {
    return run(root(), HostControl{action, name, "disk"});
  }
  // The first letter of each host's phase.
  std::string phases() const {
    std::string letters;
    for (const auto& [name, one] : state.hosts())
      letters += "-wicf"[static_cast<int>(one.reboot->phase)];
    return letters;
  }
};

TEST_F(RebootsTest, IdleHostsRebootAFewAtATime) {
  const JobId id = start(job_with(false), {"n1"});
  EXPECT_EQ(run(root(), of_all(2)).count, 4u);
  const Index issued_at = index;
  EXPECT_EQ(phases(), "wiiw");
  EXPECT_EQ(host("n1").state, HostState::kDrained);
  EXPECT_EQ(rejoin(joining("n1")), 0u);
  EXPECT_EQ(rejoin(joining("n2")), issued_at);
  EXPECT_EQ(rejoin(joining("n2", "second")), 0u);
  EXPECT_EQ(host("n2").state, HostState::kUp);
  rejoin(joining("n3", "second"));
  EXPECT_EQ(phases(), "w--i");
  end(id, JobState::kCompleted);
  EXPECT_EQ(phases(), "i--i");
}

TEST_F(RebootsTest, ASilentHostIsLostOnlyAfterItsTimeoutAndStopsThePlan) {
  run(root(), of_all(1));
  pass(59'000);
  give_up(HostAction::kRebootOverdue, "n1");
  silence("n1");
  EXPECT_EQ(host("n1").state, HostState::kDrained);
  pass(1000);
  give_up(HostAction::kRebootOverdue, "n1");
  silence("n1");
  EXPECT_EQ(host("n1").state, HostState::kUnreachable);
  EXPECT_EQ(run(root(), of_all(1)).message.code(), "reboots_held_up");
  rejoin(joining("n1", "second"));
  EXPECT_EQ(phases(), "fwww");
  EXPECT_EQ(host("n1").drain_reason.code(), "reboot_timed_out");
  act(HostAction::kResume, "n1");
  EXPECT_EQ(phases(), "-iww");
  EXPECT_EQ(host("n1").state, HostState::kUp);
}

TEST_F(RebootsTest, AHostKeepsItsTurnUntilItIsHealthy) {
  run(root(), of_all(1));
  rejoin(joining("n1", "second", "not checked yet"));
  EXPECT_EQ(phases(), "cwww");
  rejoin(joining("n1", "second"));
  rejoin(joining("n2", "second", "no GPU driver"));
  pass(60'000);
  give_up(HostAction::kRebootOverdue, "n2");
  EXPECT_EQ(phases(), "-fww");
  EXPECT_EQ(host("n2").drain_reason, "not healthy after its reboot: no GPU driver");
}

TEST_F(RebootsTest, AFailedProgramCountsOnlyForItsOwnOrder) {
  act(HostAction::kReboot, "n1");
  Join failed = joining("n1");
  failed.failed_reboot = index;
  failed.reboot_error = "exit 1";
  EXPECT_EQ(rejoin(failed), 0u);
  act(HostAction::kCancelReboot, "n1");
  EXPECT_TRUE(host("n1").drained);
  EXPECT_EQ(host("n1").drain_reason, "reboot program failed: exit 1");
  act(HostAction::kReboot, "n1");
  EXPECT_NE(rejoin(failed), 0u);
}

TEST_F(RebootsTest, ADrainStaysUnlessTheRequestSaysOtherwise) {
  for (const char* const name : {"n1", "n2"}) act(HostAction::kDrain, name);
  int number = 0;
  for (const AfterReboot after :
       {AfterReboot::kKeep, AfterReboot::kResume, AfterReboot::kDrain, AfterReboot::kResume}) {
    HostControl request{HostAction::kReboot, "n" + std::to_string(++number), ""};
    request.after = after;
    run(root(), request);
    pass(1000);
    if (number == 4) act(HostAction::kDrain, "n4");  // after the request
    rejoin(joining(request.name, "second"));
  }
  EXPECT_EQ(phases(), "----");
  EXPECT_EQ(host("n1").drain_reason, "disk");
  EXPECT_EQ(host("n2").state, HostState::kUp);
  EXPECT_EQ(host("n3").drain_reason, "reboot complete");
  EXPECT_EQ(host("n4").drain_reason, "disk");
}

TEST_F(RebootsTest, OnlyAWaitingRebootCanBeCancelled) {
  run(root(), of_all(1));
  EXPECT_EQ(act(HostAction::kCancelReboot, "n1").message.code(), "host_is_rebooting");
  EXPECT_EQ(act(HostAction::kRemove, "n1").message.code(), "host_is_rebooting");
  EXPECT_EQ(act(HostAction::kResume, "n1").message.code(), "reboots_under_way");
  EXPECT_EQ(act(HostAction::kCancelReboot, "n2").count, 1u);
  EXPECT_EQ(act(HostAction::kResume, "n3").message.code(), "reboot_cancelled_by_undrain");
  EXPECT_EQ(phases(), "i--w");
}

TEST_F(RebootsTest, ARefusalChangesNoHost) {
  EXPECT_EQ(run(alice(), of_all(1)).message.code(), "host_control_needs_admin");
  EXPECT_EQ(run(root(), of_all(100'001)).message.code(), "reboot_option_too_large");
  EXPECT_EQ(act(HostAction::kReboot, "").message.code(), "reboot_hosts_unclear");
  boot("n4");
  EXPECT_EQ(run(root(), of_all(1)).message.code(), "reboot_program_missing");
  Join old = joining("n4");
  old.host.version = "0.4.0";
  rejoin(old);
  EXPECT_EQ(run(root(), of_all(1)).message.code(), "reboot_worker_too_old");
  EXPECT_EQ(phases(), "----");
}

TEST_F(RebootsTest, ARestoredPlanSkipsHostsThatHaveRebootedSince) {
  run(root(), of_all(1));
  const auto restored = restore(state, {index + kRestoreIndexes, true, "yesterday"});
  ASSERT_TRUE(restored.ok());
  Entry entry;
  entry.time_ms = time_ms;
  for (const char* const name : {"n2", "n1"}) {
    Command& command = entry.commands.emplace_back();
    command.who = a_daemon(Role::kWorker, name);
    command.op = joining(name, "second");
  }
  (*restored)->apply((*restored)->applied() + 1, entry);
  EXPECT_EQ((*restored)->hosts().at("n2").state, HostState::kUp);
  EXPECT_TRUE((*restored)->hosts().at("n3").reboot->issued());
}

TEST_F(RebootsTest, ADrainRecordsItsAuthorAndTime) {
  const int64_t began_ms = time_ms;
  rejoin(joining("n1", "first", "disk full"));
  pass(1000);
  rejoin(joining("n1", "first", "disk still full"));
  EXPECT_EQ(host("n1").drained_ms, began_ms);
  EXPECT_EQ(host("n1").drained_by, "");
  act(HostAction::kDrain, "n1");
  rejoin(joining("n1"));
  EXPECT_EQ(host("n1").drained_ms, time_ms);
  EXPECT_EQ(host("n1").drained_by, "root");
  act(HostAction::kResume, "n1");
  EXPECT_EQ(host("n1").drained_ms, 0);

  AttemptCluster older(1, kVersion04);
  older.run(root(), HostControl{HostAction::kDrain, "n1", ""});
  EXPECT_EQ(older.host("n1").drained_ms, 0);
}

}  // namespace
}  // namespace xce::state
