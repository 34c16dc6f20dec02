// Weights of hosts, reservations by number, exclusive queues, minimum sizes and totals of GPUs.
#include "model/codes/host_choice.h"

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "controller/state/testing/state_testutil.h"
#include "gtest/gtest.h"
#include "model/codes/site.h"

namespace xce::state {
namespace {

using Names = std::vector<std::string>;

class HostChoiceStateTest : public testing::Test {
 protected:
  HostChoiceStateTest() {
    c.join_scheduler("s", 1);
    for (const char* const name : {"n1", "n2", "n3"}) c.join_host(name, 4, 1000, 1, {{"gpu", 4}});
  }

  Result weigh(const std::string& hosts, uint32_t weight) {
    ConfigChange change;
    change.put.host_weights = std::vector<HostWeight>{{hosts, weight}};
    return c.run(root(), change);
  }

  Result reserve(const std::string& name, uint32_t count, bool maintenance = false) {
    Reservation wanted;
    wanted.name = name;
    wanted.users = {"bob"};
    wanted.host_count = count;
    wanted.maintenance = maintenance;
    wanted.end_ms = c.time_ms + 3'600'000;
    return c.run(root(), ReservationControl{ReservationAction::kCreate, wanted});
  }

  const Names& hosts_of(const std::string& name) { return c.state.reservations().at(name).hosts; }

  void drain(const std::string& host) {
    ASSERT_EQ(c.run(root(), HostControl{HostAction::kDrain, host, "broken"}).status, 0);
    c.pass(1000);
  }

  void change_queue(uint32_t mask, Queue to) {
    to.name = "default";
    ASSERT_EQ(c.run(root(), QueueControl{QueueAction::kUpdate, std::move(to), mask}).status, 0);
  }

  static JobSpec with_total(uint32_t gpus, uint32_t tasks = 0) {
    return Cluster::with([=](JobOptions& options) {
      options.total_gpus = {{"gpu", gpus}};
      options.tasks = tasks;
    });
  }

  Cluster c{since(kVersion07)};
};

TEST_F(HostChoiceStateTest, AWeightReachesPresentAndFutureHosts) {
  EXPECT_EQ(weigh("n[3-4]", 10).status, 0);
  EXPECT_EQ(tell(c.applied.events), "host n3 UP 0/4");
  c.join_host("n4", 4);
  EXPECT_EQ(c.state.hosts().at("n4").weight, 10U);
  EXPECT_EQ(weigh("n3", 1).status, 0);
  EXPECT_EQ(c.state.hosts().at("n3").weight, 0U);
  EXPECT_EQ(c.state.hosts().at("n4").weight, 10U);
}

TEST_F(HostChoiceStateTest, AQueueStaysWhileAReservationTakesHostsFromIt) {
  Queue queue;
  queue.name = "gpu";
  ASSERT_EQ(c.run(root(), QueueControl{QueueAction::kCreate, queue}).status, 0);
  Reservation lab;
  lab.name = "lab";
  lab.users = {"bob"};
  lab.host_count = 1;
  lab.hosts_from = queue.name;
  lab.end_ms = c.time_ms + 3'600'000;
  ASSERT_EQ(c.run(root(), ReservationControl{ReservationAction::kCreate, lab}).status, 0);
  const QueueControl removal{QueueAction::kRemove, queue};
  EXPECT_TRUE(c.run(root(), removal).message.is(code::kRecordInUse));
  ASSERT_EQ(c.run(root(), ReservationControl{ReservationAction::kRemove, lab}).status, 0);
  EXPECT_EQ(c.run(root(), removal).status, 0);
}

TEST_F(HostChoiceStateTest, InvalidWeightsAreRefused) {
  EXPECT_TRUE(weigh("n1", 0).message.is(code::kInvalidHostWeight));
  EXPECT_TRUE(weigh("n[1", 2).message.is(code::kInvalidWeightedHosts));
  EXPECT_TRUE(weigh("n[1-400]x[1-400]", 2).message.is(code::kTooManyWeightedHosts));
  ConfigChange change;
  change.put.host_weights = std::vector<HostWeight>{{"n1", 2}};
  EXPECT_EQ(c.run(alice(), change).status, E_XCE_PERM);
}

TEST_F(HostChoiceStateTest, AReservationPrefersIdleAndThenLightHosts) {
  c.running();
  weigh("n2", 10);
  ASSERT_EQ(reserve("first", 1).status, 0);
  EXPECT_EQ(hosts_of("first"), Names{"n3"});
  EXPECT_TRUE(reserve("second", 3).message.is(code::kTooFewHostsToReserve));
  ASSERT_EQ(reserve("second", 1).status, 0);
  EXPECT_EQ(hosts_of("second"), Names{"n2"});
}

TEST_F(HostChoiceStateTest, AReservationReplacesAHostIfThereIsAnother) {
  ASSERT_EQ(reserve("class", 2).status, 0);
  drain("n1");
  EXPECT_EQ(hosts_of("class"), (Names{"n2", "n3"}));
  drain("n2");
  EXPECT_EQ(hosts_of("class"), (Names{"n2", "n3"}));
}

TEST_F(HostChoiceStateTest, AMaintenanceWindowKeepsItsHosts) {
  ASSERT_EQ(reserve("repair", 1, /*maintenance=*/true).status, 0);
  drain("n1");
  EXPECT_EQ(hosts_of("repair"), Names{"n1"});
}

TEST_F(HostChoiceStateTest, AReservationAvoidsTheHostsOfAMaintenanceWindow) {
  ASSERT_EQ(reserve("repair", 1, /*maintenance=*/true).status, 0);
  ASSERT_EQ(reserve("class", 1).status, 0);
  EXPECT_EQ(hosts_of("class"), Names{"n2"});
}

TEST_F(HostChoiceStateTest, AConfigurationChangesTheUsersOfAReservationThatLacksAHost) {
  ASSERT_EQ(reserve("class", 3).status, 0);
  drain("n1");
  ConfigChange change;
  change.put.reservations = {c.state.reservations().at("class")};
  change.put.reservations[0].hosts.clear();
  change.put.reservations[0].compatibility = Compatibility::kUnset;
  change.put.reservations[0].users = {"ann"};
  EXPECT_EQ(c.run(root(), change).message, "");
  EXPECT_EQ(hosts_of("class").size(), 3U);
}

TEST_F(HostChoiceStateTest, CpusPerHostCountTowardsAMinimum) {
  PolicyControl control;
  control.complete = control.with_job_limits = true;
  control.policy.kind = PolicyKind::kQos;
  control.policy.qos.for_everyone = true;
  control.policy.qos.name = "large";
  control.policy.qos.min_job_cpus = 4;
  ASSERT_EQ(c.run(root(), control).status, 0);
  const JobSpec spec = Cluster::with([](JobOptions& options) {
    options.qos = "large";
    options.min_cpus = 4;
  });
  EXPECT_EQ(c.run(alice(), spec).status, 0);
}

TEST_F(HostChoiceStateTest, AJobIsExclusiveOnlyWhileItsQueueIs) {
  Queue whole;
  whole.name = "whole";
  whole.exclusive = true;
  ASSERT_EQ(c.run(root(), QueueControl{QueueAction::kCreate, whole}).status, 0);
  JobSpec spec = a_job();
  spec.queue = "whole";
  JobControl move;
  move.ids = {c.run(alice(), spec).job};
  EXPECT_TRUE(c.job(move.ids[0]).spec.exclusive);
  move.action = JobAction::kModify;
  move.modify_mask = bit_of(JobChange::queue);
  move.modify.queue = "default";
  c.run(alice(), move);
  EXPECT_FALSE(c.job(move.ids[0]).spec.exclusive);
}

TEST_F(HostChoiceStateTest, AnExclusiveJobAlsoGetsTheGpusInAnExclusiveQueue) {
  Queue whole;
  whole.exclusive = true;
  change_queue(bit_of(QueueChange::exclusive), whole);
  JobSpec spec = a_job();
  spec.exclusive = true;
  EXPECT_TRUE(c.job(c.run(alice(), spec).job).spec.options->whole_hosts);
}

TEST_F(HostChoiceStateTest, MemoryPerGpuAddsCpusAboveTheQueuesMaximum) {
  Queue limited;
  limited.max_memory_per_cpu_mb = 100;
  change_queue(bit_of(QueueChange::max_memory_per_cpu_mb), limited);
  const JobSpec spec = Cluster::with([](JobOptions& options) {
    options.total_gpus = {{"gpu", 2}};
    options.memory_per_gpu_mb = 150;
  });
  EXPECT_EQ(c.job(c.run(alice(), spec).job).spec.options->cpus_per_gpu, 2U);
}

TEST_F(HostChoiceStateTest, GpusPerHostReplaceATotalAndKeepItsAmountsPerGpu) {
  const JobSpec spec = Cluster::with([](JobOptions& options) {
    options.total_gpus = {{"gpu", 4}};
    options.cpus_per_gpu = 2;
    options.memory_per_gpu_mb = 150;
  });
  JobControl change;
  change.ids = {c.run(alice(), spec).job};
  change.action = JobAction::kModify;
  change.modify_mask = bit_of(JobChange::gres);
  change.modify.gres = std::vector<Gres>{{"gpu", 2}};
  c.run(alice(), change);
  const JobSpec& changed = c.job(change.ids[0]).spec;
  EXPECT_TRUE(changed.options->total_gpus.empty());
  EXPECT_EQ(changed.options->min_cpus, 4U);
  EXPECT_EQ(changed.memory_mb, 300U);
}

TEST_F(HostChoiceStateTest, AQosRefusesJobsBelowItsMinimum) {
  PolicyControl control;
  control.complete = control.with_job_limits = true;
  control.policy.kind = PolicyKind::kQos;
  control.policy.qos.for_everyone = true;
  control.policy.qos.name = "wide";
  control.policy.qos.min_nodes = 2;
  ASSERT_EQ(c.run(root(), control).status, 0);
  control.with_job_limits = false;  // as from an older client
  control.policy.qos.min_nodes = 0;
  ASSERT_EQ(c.run(root(), control).status, 0);
  JobSpec spec = Cluster::with([](JobOptions& options) { options.qos = "wide"; });
  EXPECT_TRUE(c.run(alice(), spec).message.is(code::kJobBelowMinimum));
  spec.nodes = 2;
  EXPECT_EQ(c.run(alice(), spec).status, 0);
}

TEST_F(HostChoiceStateTest, AStartNeedsTheWholeTotalOfGpus) {
  const JobId id = c.run(alice(), with_total(5)).job;
  Dispatch start = c.plan(id, {"n1", "n2"});
  start.allocs[0].gres = {{"gpu", 3}};
  start.allocs[1].gres = {{"gpu", 1}};
  EXPECT_EQ(c.dispatch(start), "INVALID: ");
  start.allocs[1].gres = {{"gpu", 2}};
  c.dispatch(start);
  EXPECT_TRUE(has_hosts(c.job(id).state));
}

TEST_F(HostChoiceStateTest, ContradictoryTotalsAreRefused) {
  EXPECT_TRUE(c.run(alice(), with_total(4, 6)).message.is(code::kTasksNotMultipleOfGpus));
  EXPECT_TRUE(c.run(alice(), with_total(100'001)).message.is(code::kInvalidTotalGpus));
  JobSpec spec = with_total(2);
  spec.nodes = 3;
  EXPECT_TRUE(c.run(alice(), spec).message.is(code::kTotalGpusBelowHosts));
  spec.nodes = 1;
  spec.gres = std::vector<Gres>{{"gpu", 1}};
  EXPECT_TRUE(c.run(alice(), spec).message.is(code::kTotalGpusConflict));
}

}  // namespace
}  // namespace xce::state
