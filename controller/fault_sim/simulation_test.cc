// The cluster under a seeded clock, network and disk: a few hundred seeds, the same as everywhere;
// and those that once found something. More: ./dev sim --seeds 5000.
#include "controller/fault_sim/simulation.h"

#include <gtest/gtest.h>
#include <spdlog/spdlog.h>

namespace xce::sim {
namespace {

constexpr uint64_t kSeeds = 200;
constexpr uint64_t kHostSeeds = 40;

class SimulationTest : public testing::Test {
 protected:
  void SetUp() override { spdlog::set_level(spdlog::level::off); }
  static RunReport run(uint64_t seed) {
    RunReport report = simulate(seed, false);
    EXPECT_EQ(report.wrong, "") << "again: ./dev sim --seeds 1 --seed " << seed << " --trace";
    return report;
  }
};

TEST_F(SimulationTest, TheSameSeedIsTheSameRun) {
  const RunReport first = simulate(1, false), second = simulate(1, false),
                  other = simulate(2, false);
  EXPECT_EQ(first.hash, second.hash);
  EXPECT_EQ(first.events, second.events);
  EXPECT_NE(first.hash, other.hash);
}

TEST_F(SimulationTest, KeepsItsPromisesWithManySeeds) {
  uint64_t stale_snapshot_answers[2] = {};  // even seeds simulate standbys of release 0.3
  uint64_t successors = 0;
  for (uint64_t seed = 1; seed <= kSeeds && !HasFailure(); ++seed) {
    const RunReport report = run(seed);
    stale_snapshot_answers[seed % 2] += report.stale_snapshot_answers;
    successors += report.successors;
  }
  if (HasFailure()) return;
  EXPECT_GE(successors, 20u) << "too few failovers use a spare connection";
  for (const uint64_t count : stale_snapshot_answers)
    EXPECT_GE(count, 5u) << "too few runs answer a snapshot after its sender's re-election";
}

TEST_F(SimulationTest, AttemptsNeverOverlapAndEveryJobEnds) {
  uint64_t restarts = 0, stale_checkpoints = 0;
  for (uint64_t seed = 1; seed <= kHostSeeds; ++seed) {
    const RunReport report = simulate_hosts(seed, false);
    ASSERT_EQ(report.wrong, "") << "again: ./dev sim --only hosts --seed " << seed << " --trace";
    restarts += report.restarts;
    stale_checkpoints += report.stale_checkpoints;
  }
  EXPECT_GE(restarts, kHostSeeds);
  EXPECT_GE(stale_checkpoints, kHostSeeds);
  EXPECT_EQ(simulate_hosts(1, false).hash, simulate_hosts(1, false).hash);
}

}  // namespace
}  // namespace xce::sim
