// The cluster under a seeded clock, network and disk: the same seeds everywhere. The cases of
// LongSimulation run a few hundred, or many more with XCE_ALL_SEEDS=1.
#include "e2e/sim/fault_sim/simulation.h"

#include <capnp/schema.h>
#include <gtest/gtest.h>
#include <spdlog/spdlog.h>

#include <cstdlib>

#include "e2e/sim/fault_sim/system/plan.h"
#include "model/schema/client.capnp.h"

namespace xce::sim {
namespace {

constexpr uint64_t kFirstSeeds = 4;
const bool kAllSeeds = std::getenv("XCE_ALL_SEEDS") != nullptr;
const uint64_t kSeeds = kAllSeeds ? 200 : 50;
const uint64_t kSystemSeeds = kAllSeeds ? 1400 : 350;
const uint64_t kPoolSeeds = kAllSeeds ? 300 : 75;
const uint64_t kRoleSeeds = kAllSeeds ? 200 : 50;
constexpr uint64_t kDisasterSeeds = 250;

// How often a rare situation must occur. The shorter run only has to reach it.
uint64_t at_least(uint64_t with_all_seeds) { return kAllSeeds ? with_all_seeds : 1; }

constexpr int kAccessOperations[] = {
    wire::Op::ACCESS_READ,      wire::Op::TOKEN_CTRL,   wire::Op::TOKEN_LIST,
    wire::Op::AUDIT_READ,       wire::Op::AUDIT_DENIAL, wire::Op::CERTIFICATE_CTRL,
    wire::Op::CERTIFICATE_LIST, wire::Op::SERVICE_CTRL, wire::Op::SERVICE_LIST};

class SimulationTest : public testing::Test {
 protected:
  void SetUp() override { spdlog::set_level(spdlog::level::off); }
};

using LongSimulation = SimulationTest;

template <typename Enum>
void expect_each_value(const std::set<int>& sent) {
  for (const auto value : capnp::Schema::from<Enum>().getEnumerants())
    EXPECT_EQ(sent.count(value.getOrdinal()), 1u)
        << "the simulator never reaches " << value.getProto().getName().cStr();
}

void expect_whole_schema(const Coverage& sent) {
  for (const auto op : capnp::Schema::from<wire::Op>().getUnionFields())
    EXPECT_EQ(sent.operations.count(op.getProto().getDiscriminantValue()), 1u)
        << "the simulator never sends " << op.getProto().getName().cStr();
  expect_each_value<wire::JobAction>(sent.job_actions);
  expect_each_value<wire::QueueAction>(sent.queue_actions);
  expect_each_value<wire::HostAction>(sent.host_actions);
  expect_each_value<wire::ReservationAction>(sent.reservation_actions);
}

void expect_each_situation(const Coverage& sent, Situation first, Situation end,
                           uint64_t least = at_least(10)) {
  for (auto i = static_cast<size_t>(first); i < static_cast<size_t>(end); ++i)
    EXPECT_GE(sent.situations[i], least) << "too few " << kSituationNames[i];
}

// Checks either what only pool runs send, or all the rest.
void expect_each_sender(const Coverage& sent, bool of_pools) {
  for (int number = 0; number < static_cast<int>(EventKind::kCount); ++number) {
    const auto kind = static_cast<EventKind>(number);
    if (group_of(kind) > EventGroup::kAdminRequest || needs_pools(kind) != of_pools) continue;
    for (int sender = 0; sender < static_cast<int>(Sender::kCount); ++sender)
      EXPECT_EQ(sent.requests.count({name_of(kind), static_cast<Sender>(sender)}), 1u)
          << name_of(kind) << " never comes from sender " << sender;
  }
}

TEST_F(SimulationTest, TheFirstSeedsOfEachKindKeepTheGuarantees) {
  for (uint64_t seed = 1; seed <= kFirstSeeds; ++seed) {
    SCOPED_TRACE(testing::Message() << "seed " << seed);
    ASSERT_EQ(simulate_controllers(seed).wrong, "");
    ASSERT_EQ(simulate_system(seed).wrong, "");
    ASSERT_EQ(simulate_pools(seed).wrong, "");
    ASSERT_EQ(simulate_roles(seed).wrong, "");
    ASSERT_EQ(simulate_disasters(seed).wrong, "");
  }
}

TEST_F(LongSimulation, KeepsItsPromisesWithManySeeds) {
  uint64_t stale_snapshot_answers = 0;
  uint64_t successors = 0, bare_majorities = 0;
  for (uint64_t seed = 1; seed <= kSeeds; ++seed) {
    const RunReport report = simulate_controllers(seed);
    ASSERT_EQ(report.wrong, "") << "again: ./dev stress sim --only controllers --seed " << seed;
    stale_snapshot_answers += report.stale_snapshot_answers;
    successors += report.successors;
    bare_majorities += report.bare_majorities;
  }
  EXPECT_GE(bare_majorities, kSeeds) << "too few runs leave only a majority of the controllers";
  EXPECT_GE(successors, at_least(20)) << "too few failovers use a spare connection";
  EXPECT_GE(stale_snapshot_answers, at_least(10))
      << "too few runs answer a snapshot after its sender's re-election";
}

TEST_F(LongSimulation, TheWholeSystemKeepsItsGuaranteesUnderEveryOperation) {
  Coverage sent;
  uint64_t restarts = 0, stale_writes = 0, scheduler_resumes = 0;
  for (uint64_t seed = 1; seed <= kSystemSeeds; ++seed) {
    const RunReport report = simulate_system(seed);
    ASSERT_EQ(report.wrong, "") << "again: ./dev stress sim --only system --seed " << seed;
    sent.add(report.coverage);
    restarts += report.restarts;
    stale_writes += report.stale_writes;
    scheduler_resumes += report.scheduler_resumes;
  }
  EXPECT_GE(restarts, kSystemSeeds);
  EXPECT_GE(stale_writes, at_least(40));
  EXPECT_GE(scheduler_resumes, kSystemSeeds / 10) << "too few schedulers resume after a failover";
  expect_each_situation(sent, Situation{}, kFirstRoleSituation);
  for (const Situation common : {Situation::kTriedElsewhere, Situation::kOutlivedLease}) {
    const auto at = static_cast<size_t>(common);
    EXPECT_GE(sent.situations[at], kSystemSeeds / 20) << "too few " << kSituationNames[at];
  }
  sent.operations.insert(wire::Op::POOL_CTRL);  // the next two tests require these
  for (const int op : kAccessOperations) sent.operations.insert(op);
  expect_whole_schema(sent);
  expect_each_sender(sent, /*of_pools=*/false);
}

TEST_F(LongSimulation, PoolsNeitherLeakNorRepeatInstancesWithAFaultyProvider) {
  Coverage sent;
  for (uint64_t seed = 1; seed <= kPoolSeeds; ++seed) {
    const RunReport report = simulate_pools(seed);
    ASSERT_EQ(report.wrong, "") << "again: ./dev stress sim --only pools --seed " << seed;
    sent.add(report.coverage);
  }
  expect_each_situation(sent, kFirstPoolSituation, kFirstDisasterSituation);
  EXPECT_EQ(sent.operations.count(wire::Op::POOL_CTRL), 1u);
  expect_each_value<wire::InstanceAction>(sent.instance_actions);
  sent.instance_phases.insert(static_cast<int>(wire::InstancePhase::NONE));
  expect_each_value<wire::InstancePhase>(sent.instance_phases);
  expect_each_sender(sent, /*of_pools=*/true);
}

TEST_F(SimulationTest, ASlowHostClockLowersTheBillAfterAnOutage) {
  EXPECT_EQ(simulate_pools(72000303).wrong, "") << "of the controllers";
  EXPECT_EQ(simulate_pools(125).wrong, "") << "of the job's first host";
}

TEST_F(SimulationTest, AJobWithExclusiveRacksDoesNotPayForALostHost) {
  EXPECT_EQ(simulate_pools(206).wrong, "");
}

TEST_F(SimulationTest, TheBootTimeThatAStartChargesMayExceedABudget) {
  EXPECT_EQ(simulate_pools(20270101000022).wrong, "");
}

TEST_F(LongSimulation, NobodyDoesOrSeesMoreThanTheirRoleAllows) {
  Coverage sent;
  for (uint64_t seed = 1; seed <= kRoleSeeds; ++seed) {
    const RunReport report = simulate_roles(seed);
    ASSERT_EQ(report.wrong, "") << "again: ./dev stress sim --only roles --seed " << seed;
    sent.add(report.coverage);
  }
  expect_each_situation(sent, kFirstRoleSituation, kFirstPoolSituation);
  for (const int op : kAccessOperations) EXPECT_EQ(sent.operations.count(op), 1u) << op;
}

TEST_F(LongSimulation, RestoresEmptyDisksAndClockStepsHarmNoJob) {
  Coverage reached;
  for (uint64_t seed = 1; seed <= kDisasterSeeds; ++seed) {
    const RunReport report = simulate_disasters(seed);
    ASSERT_EQ(report.wrong, "") << "again: ./dev stress sim --only disasters --seed " << seed;
    reached.add(report.coverage);
  }
  expect_each_situation(reached, kFirstDisasterSituation, kEndOfSituations, 10);
}

TEST_F(LongSimulation, RareCombinationsOfDisastersHarmNoJob) {
  for (const uint64_t seed :
       {52000168, 52000378, 52000571, 52001132, 52001418, 52001705, 52001719, 52003042, 52003653,
        52004430, 60000093, 60001107, 61001340, 61002616, 61003449, 61003746, 61003941, 62003047,
        63001738, 64002442, 66000938, 67000880, 67001379, 67001515, 67004271, 68006422, 68007818,
        68012480, 68015992, 68016394, 68023127, 68025066, 68028524,
        68031918, 68040805})
    EXPECT_EQ(simulate_disasters(seed).wrong, "") << "seed " << seed;
}

TEST_F(SimulationTest, AJobThatCompletesWhileTheDiskHangsDoesNotRunAgain) {
  EXPECT_EQ(simulate_pools(20270101000053).wrong, "");
}

TEST_F(SimulationTest, ATotalOfGpusIsOwedNoHostsOfAPoolWithoutGpus) {
  EXPECT_EQ(simulate_pools(20270105000151).wrong, "");
}

TEST_F(SimulationTest, AJobThatStartsWhileItsWorkerIsDownIsChargedNoMore) {
  EXPECT_EQ(simulate_system(20270101000676).wrong, "");
}

TEST_F(SimulationTest, AJobThatLeavesAStepJustBeforeItsPreemptionCompletes) {
  EXPECT_EQ(simulate_system(20270102500587).wrong, "");
}

TEST_F(SimulationTest, ASingletonWaitsForAStepWhoseWorkerIsDown) {
  EXPECT_EQ(simulate_system(1043).wrong, "");
}

TEST_F(SimulationTest, ACoordinatorsRequeueDoesNotCheckTheOwnersGroups) {
  EXPECT_EQ(simulate_roles(85000109).wrong, "");
}

TEST_F(SimulationTest, ARestartedJobWaitsIfItsMemoryNeedsMoreCpusThanAnyHostHas) {
  EXPECT_EQ(simulate_system(85000176).wrong, "");
}

TEST_F(SimulationTest, ARepeatWithAKeyGetsItsResultAfterItsUserIsBlocked) {
  EXPECT_EQ(simulate_system(85000976).wrong, "");
}

TEST_F(SimulationTest, APoolDoesNotWaitForTheStepOfAnEndedJobOnASilentHost) {
  EXPECT_EQ(simulate_pools(85001237).wrong, "");
}

TEST_F(SimulationTest, AnAttemptPaysItsRunTimeIfItsHostsClockIsSetDuringAnOutage) {
  EXPECT_EQ(simulate_roles(85002118).wrong, "");
}

TEST_F(SimulationTest, APartWaitsForTheCpusOfAllItsTasks) {
  EXPECT_EQ(simulate_system(85003053).wrong, "");
}

TEST_F(SimulationTest, TheSchedulerDoesNotPlanBetweenTheRulesOfOneEntry) {
  EXPECT_EQ(simulate_system(85002432).wrong, "");
}

TEST_F(SimulationTest, AJobWaitsOverItsUsersTimeLimitInAQueue) {
  EXPECT_EQ(simulate_system(85004679).wrong, "");
}

TEST_F(SimulationTest, AnEntryThatIsAppliedLateDoesNotSetTimeBackBetweenTwoClocks) {
  EXPECT_EQ(simulate_roles(20270108000105).wrong, "");
}

TEST_F(SimulationTest, AHostReturnsIfOneEntryHasItsJoinAndItsLoss) {
  EXPECT_EQ(simulate_system(20270108000669).wrong, "");
}

TEST_F(SimulationTest, ASlowHostClockLowersTheBillOfALongAttempt) {
  EXPECT_EQ(simulate_system(20270108000636).wrong, "");
}

TEST_F(SimulationTest, AForgottenHostThatHasJoinedAgainLosesItsJobsWithItsPower) {
  EXPECT_EQ(simulate_pools(20270108002801).wrong, "");
}

TEST_F(SimulationTest, APoolStopsADrainingHostWithItsJobsWhileManyHostsAreSilent) {
  EXPECT_EQ(simulate_pools(20270108001835).wrong, "");
}

TEST_F(SimulationTest, AStandbyAdoptsTheSteadyTimeOfAPrimaryThatHasMissedAnOutage) {
  EXPECT_EQ(simulate_pools(20270108003683).wrong, "");
}

TEST_F(SimulationTest, ARetryPreemptsInsteadOfReturningToAHostOnWhichItFailed) {
  EXPECT_EQ(simulate_pools(20270108004404).wrong, "");
}

TEST_F(SimulationTest, WorkersRejoinAfterAllHaveLostTheirDataDirectories) {
  EXPECT_EQ(simulate_disasters(115).wrong, "");
}

void expect_the_same_run(uint64_t seed) {
  for (const auto simulate :
       {simulate_controllers, simulate_system, simulate_pools, simulate_roles,
        simulate_disasters}) {
    const RunReport first = simulate(seed, {}), second = simulate(seed, {});
    EXPECT_EQ(first.hash, second.hash);
    EXPECT_EQ(first.events, second.events);
    EXPECT_NE(first.hash, simulate(seed + 3, {}).hash);
  }
}

TEST_F(SimulationTest, TheSameSeedIsTheSameRun) { expect_the_same_run(1); }

TEST_F(LongSimulation, FurtherSeedsAreTheSameRunTwice) {
  expect_the_same_run(2);
  expect_the_same_run(3);
}

TEST_F(SimulationTest, OnlyTheChosenEventsTakePlace) {
  RunOptions none;
  none.events.emplace();
  for (const auto simulate : {simulate_controllers, simulate_system, simulate_disasters}) {
    EXPECT_GT(simulate(1, {}).story.size(), 1u);
    EXPECT_EQ(simulate(1, none).story.size(), 1u);  // the description of the cluster
  }
}

}  // namespace
}  // namespace xce::sim
