// Jobs with several parts, and the test whether a job fits that the scheduler shares.
#include "model/codes/parts.h"

#include "controller/state/compat/queue_changes.h"
#include "controller/state/testing/attempts_testutil.h"
#include "model/fit/parts.h"
#include "model/types/size.h"

namespace xce::state {
namespace {

JobSpec with_parts(const std::vector<JobPart>& parts) {
  return Cluster::with([&parts](JobOptions& options) { options.parts = parts; });
}

class Parts : public testing::Test {
 protected:
  Parts() {
    for (const char* const name : {"a", "b", "c"}) c.join_host(name, 8, 1000, 1, {{"gpu:t4", 2}});
  }
  bool starts(JobId id, const std::vector<uint32_t>& cpus, uint32_t gpus_on_last = 0) {
    Dispatch item = c.plan(id, {"a", "b", "c"});
    item.allocs.resize(cpus.size());
    for (size_t i = 0; i < cpus.size(); ++i) item.allocs[i].cpus = cpus[i];
    if (gpus_on_last != 0) item.allocs.back().gres = {{"gpu:t4", gpus_on_last}};
    c.dispatch(item);
    return has_hosts(c.job(id).state);
  }
  CodedText refusal(JobSpec spec) { return c.run(alice(), std::move(spec)).message; }

  AttemptCluster c{0, since(kVersion06)};
};

TEST_F(Parts, EachHostMustCoverItsOwnPart) {
  const JobId id = c.run(alice(), with_parts({{2, 2}, {1, 4, 0, {{"gpu", 2}}}})).job;
  EXPECT_EQ(c.job(id).spec.nodes, 3U);
  EXPECT_FALSE(starts(id, {2, 4}, 2));
  EXPECT_FALSE(starts(id, {4, 2, 2}, 2));
  EXPECT_FALSE(starts(id, {2, 2, 4}, 1));
  EXPECT_TRUE(starts(id, {2, 2, 4}, 2));
}

TEST_F(Parts, EachHostMustHaveTheFeaturesOfItsPart) {
  const JobSpec spec = Cluster::with([](JobOptions& o) { o.wait_for_hosts = true; },
                                     with_parts({{1, 1}, {1, 1, 0, {}, "ib"}}));
  EXPECT_FALSE(starts(c.run(alice(), spec).job, {1, 1}));
}

TEST_F(Parts, WhatAPartCannotHaveIsRefused) {
  EXPECT_TRUE(refusal(with_parts(std::vector<JobPart>(129))).is(code::kTooManyParts));
  EXPECT_TRUE(refusal(with_parts({{0, 1}})).is(code::kPartIsEmpty));
  EXPECT_TRUE(refusal(with_parts({{1, 1, 0, {{"shard", 1}}}})).is(code::kPartSharesGpu));
  EXPECT_TRUE(refusal(with_parts({{1, 1, 0, {}, "[a|b]"}})).is(code::kPartHasInvalidFeatures));
  EXPECT_EQ(c.run(alice(), with_parts({{UINT32_MAX, 1}, {2, 1}})).status, E_XCE_INVALID);
  JobSpec spec = with_parts({{1, 1}});
  spec.memory_mb = 1;
  EXPECT_TRUE(refusal(spec).is(code::kRequestBelongsInParts));
  spec = Cluster::with([](JobOptions& options) { options.tasks = 1; }, with_parts({{1, 1}}));
  EXPECT_TRUE(refusal(spec).is(code::kOptionConflictsWithParts));
}

TEST_F(Parts, TheSizeOfTheWholeJobCannotBeChanged) {
  JobControl control{{c.run(alice(), with_parts({{1, 1}, {1, 2}})).job}, JobAction::kModify};
  control.modify.nodes = control.modify.cpus = 1;
  for (const JobChange change : {JobChange::nodes, JobChange::cpus}) {
    control.modify_mask = bit_of(change);
    EXPECT_TRUE(c.run(alice(), control).message.is(code::kPartsCannotBeModified));
  }
}

TEST_F(Parts, APartThatNoHostCouldRunCausesAWarning) {
  EXPECT_EQ(refusal(with_parts({{1, 1}, {1, 8}})), "");
  EXPECT_NE(refusal(with_parts({{1, 1}, {1, 9}})), "");
}

TEST_F(Parts, TheFirstHostsGetTheRemainderOfTheTasks) {
  const JobId id = c.run(alice(), with_parts({{2, 1, 0, {}, "", 3}})).job;
  for (const uint32_t first : {1U, 2U}) {
    Dispatch item = c.plan(id, {"a", "b"}, 2);
    item.allocs[0].tasks = first;
    item.allocs[1].tasks = 3 - first;
    c.dispatch(item);
    EXPECT_EQ(has_hosts(c.job(id).state), first == 2);
  }
}

TEST_F(Parts, OnlyAHeterogeneousJobReservesIdsForItsParts) {
  const JobSpec plain = with_parts(std::vector<JobPart>(3));
  JobSpec spec = Cluster::with([](JobOptions& options) { options.heterogeneous = true; }, plain);
  const JobId first = c.run(alice(), plain).job, id = c.run(alice(), spec).job;
  EXPECT_EQ(id, first + 1);
  EXPECT_EQ(c.run(alice(), a_job()).job, id + 3);
  EXPECT_TRUE(
      c.run(alice(), JobControl{{id + 2}, JobAction::kKill}).message.is(code::kIdNamesPart));
  JobSpec dependent = a_job();
  dependent.dependencies = std::vector<Dependency>{{DependencyKind::kAfterOk, id + 1}};
  EXPECT_TRUE(refusal(dependent).is(code::kIdNamesPart));
  spec.array = std::vector<uint32_t>{0, 1};
  EXPECT_TRUE(refusal(spec).is(code::kInvalidHeterogeneousJob));
}

using HostLists = std::vector<std::vector<std::string>>;

HostLists hosts_of_views(const Job& job) {
  HostLists hosts;
  for (const Job& view : fit::views_of_parts(job)) hosts.push_back(view.allocs.hosts());
  return hosts;
}

TEST(LostParts, ARemovedHostStaysInItsPartOfAHeterogeneousJob) {
  for (const bool requeue : {false, true}) {
    AttemptCluster c(3, since(kVersion06));
    JobSpec spec = Cluster::with([](JobOptions& options) { options.heterogeneous = true; },
                                 with_parts({{1, 1}, {1, 1}, {1, 1}}));
    spec.requeue = requeue;
    const JobId id = c.start(spec, {"n1", "n2", "n3"});
    c.silence("n2");
    ASSERT_EQ(c.run(root(), HostControl{HostAction::kRemoveLost, "n2", ""}).status, 0);
    const HostLists placed = {{"n1"}, {"n2"}, {"n3"}};
    EXPECT_EQ(hosts_of_views(c.job(id)), placed);
    c.end(id, JobState::kKilled);
    if (requeue)
      EXPECT_EQ(c.job(id).attempts->earlier.at(0).hosts, "n[1-3]");
    else
      EXPECT_EQ(hosts_of_views(c.job(id)), placed);
    EXPECT_EQ(c.state.check_invariants(), std::vector<std::string>{});
  }
}

TEST(LostParts, ANoKillJobListsItsRemainingHostsAndAtItsEndAllOfThem) {
  std::vector<std::string> losses = {"n2", "n3", "n5"};
  do {
    AttemptCluster c(5, since(kVersion06));
    JobSpec spec = with_parts({{2, 1}, {3, 1}});
    Recovery recovery;
    recovery.no_kill = true;
    spec.recovery = recovery;
    const JobId id = c.start(spec, {"n1", "n2", "n3", "n4", "n5"});
    for (const std::string& host : losses) {
      c.silence(host);
      c.give_up(HostAction::kTimeOut, host);
    }
    EXPECT_EQ(fit::hosts_of_parts(c.job(id)), (HostLists{{"n1"}, {"n4"}}));
    c.end(id, JobState::kCompleted);
    EXPECT_EQ(fit::hosts_of_parts(c.job(id)), (HostLists{{"n1", "n2"}, {"n3", "n4", "n5"}}));
    EXPECT_EQ(c.state.check_invariants(), std::vector<std::string>{});
  } while (std::next_permutation(losses.begin(), losses.end()));
}

TEST(LostParts, AJobThatItsHostGivesBackForgetsItsDroppedHosts) {
  AttemptCluster c(3, since(kVersion06));
  Recovery recovery;
  recovery.no_kill = true;
  JobSpec spec = AttemptCluster::job_with(/*requeue=*/false, recovery);
  spec.nodes = 2;
  const JobId id = c.run(alice(), spec).job;
  c.dispatch(c.plan(id, {"n1", "n2"}));
  c.silence("n2");
  c.give_up(HostAction::kTimeOut, "n2");
  Report given_back = c.report("n1", NotifyKind::kFail, id);
  given_back.outcome = JobState::kPending;
  c.notify("n1", {given_back});
  c.start_again(id, {"n1", "n3"});
  c.end(id, JobState::kCompleted);
  EXPECT_EQ(c.job(id).allocs.hosts(), (std::vector<std::string>{"n1", "n3"}));
}

// Controllers of two releases must agree on the size of a job.
TEST(LostParts, UnusedFieldsOfAnAttemptAddNothingToItsSizeIn05) {
  constexpr size_t kBytesOfFieldsOf05 = 80;
  AttemptLog log;
  log.retried = 1;
  Job as_in_04, as_in_05;
  as_in_04.attempts = log;
  log.behind_job = 1;
  as_in_05.attempts = log;
  EXPECT_EQ(encoded_bytes(as_in_05, true), encoded_bytes(as_in_04, true) + kBytesOfFieldsOf05);
}

class PartQueues : public Parts {
 protected:
  PartQueues() {
    cpu.name = "cpu";
    cpu.hosts = "a,b";
    gpu.name = "gpu";
    gpu.hosts = "c";
    for (const Queue& queue : {cpu, gpu})
      EXPECT_EQ(c.run(root(), QueueControl{QueueAction::kCreate, queue}).message, "");
  }
  void update_queues() {
    for (const Queue& queue : {cpu, gpu}) {
      const QueueControl control{QueueAction::kUpdate, queue, queue_changes_at(kVersion06)};
      EXPECT_EQ(c.run(root(), control).message, "");
    }
  }
  Result submit(uint32_t time_s = 0) {
    std::vector<JobPart> parts(2);
    parts[0].queue = "cpu";
    parts[1].queue = "gpu";
    JobSpec spec = with_parts(parts);
    spec.time_limit_s = time_s;
    return c.run(alice(), spec);
  }
  bool starts_on(JobId id, const std::vector<std::string>& hosts) {
    c.dispatch(c.plan(id, hosts));
    return has_hosts(c.job(id).state);
  }

  Queue cpu, gpu;
};

TEST_F(PartQueues, EachPartGetsHostsOfItsOwnQueue) {
  const JobId id = submit().job;
  EXPECT_FALSE(starts_on(id, {"a", "b"}));
  EXPECT_FALSE(starts_on(id, {"c", "a"}));
  EXPECT_TRUE(starts_on(id, {"a", "c"}));
  EXPECT_EQ(c.run(root(), QueueControl{QueueAction::kRemove, gpu}).message.code(),
            "queue_has_jobs");
}

TEST_F(PartQueues, EachQueueMustAdmitTheJobAndLetItStart) {
  gpu.max_time_s = 600;
  update_queues();
  EXPECT_EQ(submit(601).message.code(), "time_over_queue_limit");
  const JobId id = submit().job;
  EXPECT_EQ(c.job(id).spec.time_limit_s, 600U);
  c.run(root(), QueueControl{QueueAction::kStop, gpu});
  EXPECT_FALSE(starts_on(id, {"a", "c"}));
  gpu.allowed_users = {"bob"};
  update_queues();
  EXPECT_NE(submit().status, 0);
}

TEST_F(PartQueues, TheJobCountsInTheStrictestQueue) {
  EXPECT_EQ(c.job(submit().job).spec.queue, "cpu");
  gpu.billing_weights = "CPU=3";
  update_queues();
  EXPECT_EQ(c.job(submit().job).spec.queue, "gpu");
  cpu.max_running = 1;
  update_queues();
  EXPECT_TRUE(submit().message.is(code::kPartQueuesConflict));
}

TEST_F(PartQueues, TheJobCountsInAQueueThatAllowsAllItsHosts) {
  cpu.max_nodes = 1;
  update_queues();
  const Result submitted = submit();
  ASSERT_EQ(submitted.status, 0) << submitted.message.text();
  EXPECT_EQ(c.job(submitted.job).spec.queue, "gpu");
  gpu.max_nodes = 1;
  update_queues();
  EXPECT_EQ(submit().message.code(), "hosts_over_queue_limit");
}

TEST_F(PartQueues, AJobWithGpusDoesNotCountWhereTheyAreFree) {
  cpu.billing_weights = "cpu=1";
  update_queues();
  EXPECT_EQ(c.job(submit().job).spec.queue, "cpu");
  std::vector<JobPart> parts = {{1, 1}, {1, 1, 0, {{"gpu", 1}}}};
  parts[0].queue = "cpu";
  parts[1].queue = "gpu";
  EXPECT_EQ(c.job(c.run(alice(), with_parts(parts)).job).spec.queue, "gpu");
}

TEST_F(PartQueues, AWaitingJobCannotBypassALaterLimit) {
  const JobId moved = submit().job, held = submit().job;
  gpu.max_running = 5;
  update_queues();
  EXPECT_FALSE(starts_on(moved, {"a", "c"}));
  EXPECT_EQ(c.job(moved).spec.queue, "gpu");
  EXPECT_TRUE(starts_on(moved, {"a", "c"}));
  cpu.max_running = 5;
  update_queues();
  EXPECT_FALSE(starts_on(held, {"a", "c"}));
  EXPECT_EQ(c.job(held).state, JobState::kHeld);
}

TEST_F(PartQueues, AJobThatALaterLimitStopsPreemptsNoOther) {
  cpu.preemptible = gpu.preemptible = true;
  update_queues();
  Dispatches decision;
  decision.epoch = c.state.scheduler().epoch;
  const JobId waiting = submit().job;
  for (const char* const host : {"a", "b"}) {
    JobSpec spec = a_job();
    spec.queue = "cpu";
    const JobId victim = c.run(bob(), spec).job;
    ASSERT_TRUE(starts_on(victim, {host}));
    decision.evictions.push_back({victim, 1, "preempted", waiting});
  }
  const auto stopped = [&] {
    const Result result = c.run(a_daemon(Role::kScheduler, "s"), decision);
    int count = 0;
    for (const Eviction& each : decision.evictions)
      count += c.job(each.job).desired == Desired::kKill ? 1 : 0;
    EXPECT_EQ(result.item_status, std::vector<int>(2 - count, E_XCE_STALE));
    return count;
  };
  gpu.max_running = 5;
  update_queues();
  EXPECT_EQ(stopped(), 0) << "the job now counts in another queue";
  cpu.max_running = 5;
  update_queues();
  EXPECT_EQ(stopped(), 0);
  EXPECT_EQ(c.job(waiting).state, JobState::kHeld);
  EXPECT_EQ(stopped(), 0);
  cpu.max_running = 0;
  update_queues();
  ASSERT_EQ(c.run(root(), JobControl{{waiting}, JobAction::kRelease}).status, 0);
  EXPECT_EQ(stopped(), 2);
}

TEST_F(PartQueues, ARequeueChecksTheGroupsOfEachQueue) {
  const JobId parts = submit().job;
  ASSERT_TRUE(starts_on(parts, {"a", "c"}));
  JobSpec either = Cluster::with([](JobOptions& options) { options.queues = {"gpu", "cpu"}; });
  const JobId in_gpu = c.start(either, {"c"});
  either = Cluster::with([](JobOptions& options) { options.queues = {"cpu", "gpu"}; });
  const JobId in_cpu = c.start(either, {"a"});
  gpu.allowed_groups = {"others"};
  update_queues();
  EXPECT_EQ(c.order(alice(), JobAction::kRequeue, parts), E_XCE_PERM);
  EXPECT_EQ(c.order(alice(), JobAction::kRequeue, in_gpu), E_XCE_PERM);
  EXPECT_EQ(c.order(alice(), JobAction::kRequeue, in_cpu), 0);
  c.end(in_cpu, JobState::kKilled);
  EXPECT_EQ(c.shows(in_cpu), "PENDING");
  EXPECT_EQ(c.job(in_cpu).spec.options->queues, std::vector<std::string>{"cpu"});
}

}  // namespace
}  // namespace xce::state
