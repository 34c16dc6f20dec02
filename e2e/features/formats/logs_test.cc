// Replays logs of each cluster version up to 0.7, and compares the results and states with those
// that release 0.7 made of them (recorder/record_logs.py).
#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "common/base/version.h"
#include "controller/state/testing/chaos_testutil.h"
#include "e2e/features/formats/needed_rules.h"
#include "e2e/features/formats/recorded_log.h"
#include "e2e/framework/run.h"

namespace xce::formats {
namespace {

using state::State;

// What an upgrade must not change about any job, whether it is in the state or has been archived.
std::set<std::string> jobs_of(const State& state, const std::vector<Job>& archived = {}) {
  std::set<std::string> jobs;
  const auto add = [&jobs](const Job& job) {
    jobs.insert(absl::StrCat(job.id, "+", job.tasks, " attempt ", job.attempt, " ",
                             is_waiting(job.state) ? "waits" : name_of(job.state), " desired ",
                             static_cast<int>(job.desired)));
  };
  for (const Job* const job : state.jobs(JobFilter{}, 1'000'000).jobs) add(*job);
  for (const Job& job : archived) add(job);
  return jobs;
}

class Logs : public ::testing::TestWithParam<ClusterVersion> {
 protected:
  void SetUp() override {
    const std::string archive = "e2e/features/formats/kept/" + version_text(GetParam());
    const e2e::Finished unpacked =
        e2e::run("/bin/tar", {"-C", dir_, "-xf", archive + "/logs.tar.xz"});
    ASSERT_EQ(unpacked.code, 0) << unpacked.err;
    logs_ = logs_in(dir_);
    ASSERT_FALSE(logs_.empty());
  }
  void TearDown() override { e2e::remove_tree(dir_); }

  const std::string dir_ = e2e::make_temp_dir("logs");
  std::vector<std::filesystem::path> logs_;
};

TEST_P(Logs, ReplayAsInRelease07FromTheStartAndFromTheLastSnapshotButOne) {
  for (const std::filesystem::path& file : logs_) {
    SCOPED_TRACE(file.filename());
    const RecordedLog log = read_log(file);
    State whole;
    EXPECT_EQ(replay(log, &whole), "");
    const auto saved = std::find_if(log.rbegin() + 1, log.rend(),
                                    [](const Recorded& each) { return !each.snapshot.empty(); });
    if (saved != log.rend()) EXPECT_EQ(replay(log, load(saved->snapshot).get()), "");
  }
}

TEST_P(Logs, UpgradeWithoutHarmToAnyJobAndContinue) {
  for (const std::filesystem::path& file : logs_) {
    SCOPED_TRACE(file.filename());
    const std::unique_ptr<State> state = load(read_log(file).back().snapshot);
    // The first entry converts the records of 0.1.
    state->apply(state->applied() + 1, {state::kVersion07, state->now_ms(), {}});
    const std::set<std::string> before = jobs_of(*state);
    const state::Applied upgrade =
        state->apply(state->applied() + 1, {own_version(), state->now_ms(), {}});
    EXPECT_EQ(state->version(), own_version());
    EXPECT_EQ(jobs_of(*state, upgrade.departed), before);
    EXPECT_EQ(state->check_invariants(), std::vector<std::string>{});
    EXPECT_EQ(save_and_load(*state)->fingerprint(), state->fingerprint());
    state::Chaos chaos(GetParam());
    for (int round = 0; round < 100; ++round)
      state->apply(state->applied() + 1, {0, state->now_ms() + 500, {chaos.command(*state)}});
    EXPECT_EQ(state->check_invariants(), std::vector<std::string>{});
  }
}

// Otherwise the older behavior could be deleted without a failing test.
TEST_P(Logs, NeedEachRuleOfTheNextRelease) {
  for (const auto& [name, rule] : recorded_rules()) {
    if (rule->since() != GetParam() + 1) continue;
    EXPECT_TRUE(first_log_that_needs(*rule, logs_))
        << "no recorded log needs rule::" << name << "; record one, or delete the rule";
  }
}

INSTANTIATE_TEST_SUITE_P(Of, Logs, ::testing::Range<ClusterVersion>(1, state::kVersion07 + 1),
                         [](const auto& info) { return "Version" + std::to_string(info.param); });

}  // namespace
}  // namespace xce::formats
