// A state from a backup begins a new life: nothing runs twice, nothing old is taken for new.
#include "controller/state/restore.h"

#include <algorithm>

#include "controller/state/testing/attempts_testutil.h"
#include "model/codes/worker.h"

namespace xce::state {
namespace {

std::unique_ptr<State> restored_from(const Cluster& c, bool hold = true) {
  auto out = restore(c.state, {c.index + kRestoreIndexes, hold, "yesterday"});
  EXPECT_TRUE(out.ok()) << out.status();
  EXPECT_EQ((*out)->check_invariants(), std::vector<std::string>{});
  return *std::move(out);
}

TEST(RestoreOptions, WaitingJobsAreHeldAndRunningOnesStay) {
  Cluster c;
  JobSpec requeued = a_job();
  requeued.requeue = true;
  const JobId running = c.running(requeued);
  const JobId starting = c.run(alice(), a_job()).job;
  c.dispatch(c.plan(starting, {"n1"}));
  const JobId waiting = c.run(alice(), a_job()).job;
  const auto state = restored_from(c);
  EXPECT_EQ(state->job(running)->state, JobState::kRunning);
  EXPECT_NE(state->job(running)->attempts->restored_ms, 0) << "it would restart when lost";
  // A worker starts what is STARTING and unknown to it.
  EXPECT_EQ(state->job(starting)->state, JobState::kRunning);
  EXPECT_EQ(state->job(starting)->attempt, 1u);
  EXPECT_EQ(state->job(waiting)->state, JobState::kHeld);
  EXPECT_NE(state->job(waiting)->reason.text().find("yesterday"), std::string::npos);
  EXPECT_EQ(state->hosts().at("n1").used_cpus, 2u);
  EXPECT_EQ(restored_from(c, false)->job(waiting)->state, JobState::kPending);
}

TEST(RestoreOptions, NumbersGoOnBeyondWhatTheOldClusterUsed) {
  Cluster c;
  const JobId job = c.run(alice(), a_job()).job;
  c.join_scheduler("s", 1);
  const auto state = restored_from(c, false);
  EXPECT_EQ(state->job(job)->attempt + kRestoreAttempts * state->job(job)->restores,
            kRestoreAttempts);
  EXPECT_GE(state->scheduler().epoch, kRestoreEpochs);
  EXPECT_GE(state->applied(), kRestoreIndexes);
  EXPECT_GE(state->job(job)->modify_index, kRestoreIndexes);
  Entry entry;
  entry.time_ms = 1;
  entry.commands.emplace_back();
  entry.commands.back().who = alice();
  entry.commands.back().op = a_job();
  const Applied applied = state->apply(state->applied() + 1, entry);
  EXPECT_GE(applied.results.at(0).job, kRestoreJobIds);
}

TEST(RestoreOptions, AnOldClientsWriteIsNotAppliedAgain) {
  Cluster c;
  Command command;
  command.client = {1, 2};
  command.op_seq = 1;
  command.who = alice();
  command.op = a_job();
  c.apply({command});
  const auto state = restored_from(c);
  Entry entry;
  entry.time_ms = 1;
  command.resent = true;
  command.session_start_index = 900;  // higher than the backup's: it saw the old cluster go on
  entry.commands = {command};
  Applied applied = state->apply(state->applied() + 1, entry);
  EXPECT_EQ(words(applied.results.at(0).status), "UNKNOWN");
  entry.commands[0].session_start_index = state->applied();
  entry.commands[0].client = {3, 4};
  applied = state->apply(state->applied() + 1, entry);
  EXPECT_EQ(applied.results.at(0).status, 0);
}

// A job with a step on n1 and n2.
struct StepCluster : AttemptCluster {
  explicit StepCluster(ClusterVersion version = since(kVersion05), uint64_t data_dir_id = 1)
      : AttemptCluster(2, version) {
    join_with("n1", data_dir_id);
    join_with("n2", data_dir_id);
    id = start(a_job());
    step = start_step(id);
  }
  void join_with(const std::string& name, uint64_t data_dir_id, const char* boot_id = "first") {
    Join join{Role::kWorker, host(name).attrs, 1, 30000};
    join.host.data_dir_id = data_dir_id;
    join.host.boot_id = boot_id;
    EXPECT_EQ(run(a_daemon(Role::kWorker, name), join).status, 0);
  }
  void restore_backup() {
    state.swap(*restored_from(*this));
    index = state.applied();
  }
  void report_lost(JobId record, bool unknown = true) {
    const std::string name = job(record).allocs[0].host;
    Report item = report(name, NotifyKind::kFail, record);
    item.outcome = JobState::kLost;
    item.why = Why::kHostLost;
    if (unknown) item.message = code::kAttemptUnknownToWorker(name);
    notify(name, {item});
  }

  JobId id = 0, step = 0;
};

TEST(RestoredSteps, AStepThatEndedAfterTheBackupDoesNotStopItsJob) {
  StepCluster c;
  c.restore_backup();
  c.silence("n2");  // replaces the step's reason
  for (const JobId row : {c.step, c.step + 1}) {
    c.report_lost(row);
    EXPECT_EQ(c.job(row).state, JobState::kLost);
    EXPECT_EQ(c.shows(c.id), "RUNNING @n1 @n2");
  }
}

TEST(RestoredSteps, EveryOtherLossStopsTheJob) {
  for (const std::string loss :
       {"wipe", "reboot", "shepherd", "new step", "no restore", "old worker"}) {
    StepCluster c(since(kVersion05), loss == "old worker" ? 0 : 1);
    if (loss != "no restore") c.restore_backup();
    if (loss == "wipe") c.join_with("n2", 2);
    if (loss == "reboot") c.join_with("n2", 1, "second");
    if (loss == "new step") c.step = c.start_step(c.id);
    c.report_lost(c.step + 1, loss != "shepherd");
    EXPECT_EQ(c.job(c.id).attempts->stop, StopCause::kHostLost) << loss;
  }
}

TEST(RestoredSteps, AWaitingStepDoesNotRunAgain) {
  StepCluster c;
  Step exact{c.id};
  exact.share = StepShare::kExact;
  JobSpec spec = a_job();
  spec.step = std::make_shared<const Step>(exact);
  const JobId first = c.run(alice(), spec).job, second = c.run(alice(), spec).job;
  ASSERT_EQ(c.job(second).state, JobState::kPending);
  EXPECT_EQ(restored_from(c, false)->job(second)->state, JobState::kPending);
  c.restore_backup();
  c.report_lost(first);
  EXPECT_EQ(c.job(second).state, JobState::kLost);
}

}  // namespace
}  // namespace xce::state
