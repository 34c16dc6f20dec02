// Replays logs that the state machine of release 0.1 applied (record_replay.cc), and compares every
// result and snapshot with what that release produced.
#include "e2e/features/formats/replay.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "controller/state/compat/release_0_1.h"
#include "controller/state/testing/state_testutil.h"
#include "e2e/features/formats/recorded_log.h"
#include "e2e/framework/run.h"

namespace xce::formats {
namespace {

using state::State;

// Applies an entry of the current release.
std::vector<Result> apply_new(State* state, std::vector<Command> commands = {}) {
  const Entry entry{own_version(), state->now_ms(), std::move(commands)};
  return state->apply(state->applied() + 1, entry).results;
}

std::string fingerprint_after_upgrade(std::unique_ptr<State> state) {
  apply_new(state.get());
  EXPECT_EQ(state->version(), own_version());
  EXPECT_EQ(state->check_invariants(), std::vector<std::string>{});
  return state->fingerprint();
}

Command submission(Identity who, const std::string& key = "") {
  JobSpec spec = state::a_job();
  spec.submit_key = key;
  Command command;
  command.who = std::move(who);
  command.op = std::move(spec);
  return command;
}

class Replay01 : public ::testing::Test {
 protected:
  void SetUp() override {
    const e2e::Finished unpacked =
        e2e::run("/bin/tar", {"-C", dir_, "-xf", "e2e/features/formats/kept/0.1/replay.tar.xz"});
    ASSERT_EQ(unpacked.code, 0) << unpacked.err;
  }
  void TearDown() override { e2e::remove_tree(dir_); }

  RecordedLog read(const std::string& name) const { return read_log(dir_ + "/" + name); }

  // Snapshots of the log "large".
  static constexpr size_t kArrayWaits = 3, kJobsArchived = 4;

  const std::string dir_ = e2e::make_temp_dir("replay");
};

// One replica replays the whole log. Another starts at each snapshot of 0.1, and one more at each
// snapshot that this release takes on the way.
TEST_F(Replay01, GivesTheSameResultsAndStatesFromEverySnapshotPoint) {
  size_t snapshots = 0;
  for (const auto& file : std::filesystem::directory_iterator(dir_)) {
    SCOPED_TRACE(file.path().filename());
    std::vector<std::unique_ptr<State>> replicas;
    replicas.push_back(std::make_unique<State>());
    Index index = 0;
    for (const Recorded& each : read(file.path().filename())) {
      ++index;
      for (const auto& replica : replicas)
        ASSERT_EQ(outcome_of(replica->apply(index, each.entry)), each.outcome) << "entry " << index;
      if (each.snapshot.empty()) continue;
      ++snapshots;
      ASSERT_EQ(fingerprint_after_upgrade(save_and_load(*replicas.front())),
                fingerprint_after_upgrade(load(each.snapshot)))
          << "entry " << index;
      replicas.push_back(save_and_load(*replicas.front()));
      replicas.push_back(load(each.snapshot));
    }
    std::set<std::string> fingerprints;
    for (auto& replica : replicas)
      fingerprints.insert(fingerprint_after_upgrade(std::move(replica)));
    EXPECT_EQ(fingerprints.size(), 1u);
  }
  EXPECT_GT(snapshots, 40u);
}

TEST_F(Replay01, AWaitingArrayCountsOnceAgainstItsUsersBudget) {
  const auto state = load(read("large").at(kArrayWaits).snapshot);
  EXPECT_EQ(state->version(), state::kVersion01);
  const uint64_t pending = state->stats().pending;
  EXPECT_EQ(apply_new(state.get(), {submission(state::alice())}).at(0).status, 0);
  EXPECT_EQ(state->stats().pending, pending + 1);
  const Job* const array = state->job(5);
  ASSERT_NE(array, nullptr);
  EXPECT_EQ(array->tasks, 10'100u);
  EXPECT_EQ(part_of(*array, 10'104, 1).array_index, 10'099u);
}

TEST_F(Replay01, AnOldEntryRequeuesAJobBeyondItsUsersBudget) {
  const auto state = load(read("large").at(kArrayWaits).snapshot);
  Entry entry{state::kVersion01, state->now_ms(), {}};
  for (const JobAction action : {JobAction::kKill, JobAction::kRequeue}) {
    JobControl control;
    control.ids = {2};
    control.action = action;
    Command& command = entry.commands.emplace_back();
    command.who = state::alice();
    command.op = control;
  }
  EXPECT_EQ(state->apply(state->applied() + 1, entry).results.at(1).status, 0);
  EXPECT_EQ(state->job(2)->state, JobState::kPending);
}

TEST_F(Replay01, SubmitKeysStillCountAndCurrentRulesApplyAfterTheUpgrade) {
  const auto state = load(read("large").at(kJobsArchived).snapshot);
  ASSERT_EQ(state->job(1), nullptr);
  Command urgent = submission(state::bob());
  std::get<JobSpec>(urgent.op).priority = 5;
  const std::vector<Result> results =
      apply_new(state.get(),
                {submission(state::bob(), "first"), submission(state::alice(), "array"), urgent});
  EXPECT_EQ(results.at(0).status, E_XCE_DUP_JOB);
  EXPECT_EQ(results.at(0).job, 1u);
  EXPECT_EQ(results.at(1).status, E_XCE_DUP_JOB);
  EXPECT_EQ(results.at(1).job, 5u);
  EXPECT_EQ(results.at(2).status, E_XCE_PERM);
}

TEST_F(Replay01, AWriteFromBeforeTheUpgradeIsNotAppliedAgain) {
  const auto state = load(read("large").at(kArrayWaits).snapshot);
  const JobId next_job = state->next_job();
  Command known = submission(state::alice());
  known.client = {1, 7};
  known.op_seq = 1;
  Command unknown = known;
  unknown.client = {2, 7};
  unknown.session_start_index = state->applied() - 1;
  const std::vector<Result> results = apply_new(state.get(), {known, unknown});
  EXPECT_EQ(results.at(0).status, 0);
  EXPECT_EQ(results.at(1).status, E_XCE_OUTCOME_UNKNOWN);
  EXPECT_EQ(state->next_job(), next_job);
  EXPECT_TRUE(state->has_session_of_0_1(known.client));
}

}  // namespace
}  // namespace xce::formats
