// Each rule that refuses a submission, against each other route into PENDING.
#include <functional>
#include <random>
#include <string>

#include "controller/state/tables/bounds.h"
#include "controller/state/testing/attempts_testutil.h"
#include "model/accounting/quota.h"

namespace xce::state {
namespace {

struct Obstacle {
  std::string name;
  std::function<void(AttemptCluster&)> raise;
  bool stops_restarts = true;
  Compatibility compatibility = tested_compatibility();
};

void limit_alice(AttemptCluster& c, QuotaField field, uint32_t limit) {
  Quota quota;
  set_quota_limit(&quota, field, limit);
  c.put_account("lab", "alice", quota);
}

std::vector<Obstacle> obstacles() {
  return {
      {"ClosedQueue", [](AttemptCluster& c) { c.set_queue(QueueAction::kClose); }, false,
       Compatibility::k05},
      {"AllowedUsers",
       [](AttemptCluster& c) {
         Queue queue;
         queue.allowed_users = {"bob"};
         c.change_queue(bit_of(QueueChange::allowed_users), queue);
       }},
      {"DeniedAccount",
       [](AttemptCluster& c) {
         Queue queue;
         queue.denied_accounts = {"lab"};
         c.change_queue(bit_of(QueueChange::denied_accounts), queue);
       }},
      {"NoSubmissions", [](AttemptCluster& c) { limit_alice(c, &Quota::max_submitted, 0); }},
      {"AccountTime", [](AttemptCluster& c) { limit_alice(c, &Quota::max_time_s, 60); }},
      {"RemovedFromAccount",
       [](AttemptCluster& c) {
         c.run(root(), PolicyControl{true, c.state.policies().at("account lab user alice")});
       }},
  };
}

struct Lab : AttemptCluster {
  explicit Lab(Compatibility compatibility = tested_compatibility(),
               ClusterVersion version = since(kVersion05))
      : AttemptCluster(4, version, compatibility) {
    put_account("lab");
    put_account("lab", "alice");
  }
  static JobSpec hour_long() {
    Recovery recovery;
    recovery.retries = 1;
    JobSpec spec = job_with(true, recovery);
    spec.time_limit_s = 3600;
    return spec;
  }
  JobId start_one() { return start(hour_long(), {"n1"}); }
};

class Readmission : public testing::TestWithParam<Obstacle> {
 protected:
  void raise() {
    GetParam().raise(c);
    EXPECT_NE(c.run(alice(), Lab::hour_long()).status, 0);
  }
  Lab c{GetParam().compatibility};
};

TEST_P(Readmission, RefusesRequeues) {
  const JobId ended = c.start_one(), running = c.start_one();
  c.end(ended, JobState::kCompleted);
  raise();
  for (const JobAction action : {JobAction::kRequeue, JobAction::kRequeueHold})
    for (const JobId id : {ended, running}) EXPECT_NE(c.order(alice(), action, id), 0);
  EXPECT_EQ(c.shows(ended), "COMPLETED");
  EXPECT_EQ(c.shows(running), "RUNNING @n1");
}

TEST_P(Readmission, HoldsARetryAndRefusesItsRelease) {
  const JobId id = c.start_one();
  raise();
  c.end(id, JobState::kFailed, 1);
  if (!GetParam().stops_restarts && c.state.version() >= kVersion08) {
    EXPECT_EQ(c.shows(id), "PENDING");
    ASSERT_EQ(c.order(alice(), JobAction::kHold, id), 0);
  }
  EXPECT_NE(c.order(alice(), JobAction::kRelease, id), 0);
  EXPECT_EQ(c.shows(id), "HELD");
}

TEST_P(Readmission, HoldsTheNextRunOfARecurringJob) {
  const JobId id =
      c.run(alice(), c.with([](JobOptions& o) { o.calendar = "@daily"; }, Lab::hour_long())).job;
  c.pass(60'000);
  c.start_again(id, {"n1"});
  raise();
  c.end(id, JobState::kCompleted);
  EXPECT_EQ(c.shows(id + 1), "HELD");
}

TEST_P(Readmission, HoldsAnInterruptedJobUnlessItsQueueIsOnlyClosed) {
  const JobId lost = c.start_one(), preempted = c.start_one();
  c.preempt(preempted);
  raise();
  c.end(preempted, JobState::kKilled);
  c.end(lost, JobState::kLost);
  for (const JobId id : {lost, preempted})
    EXPECT_EQ(c.shows(id), GetParam().stops_restarts ? "HELD" : "PENDING");
}

INSTANTIATE_TEST_SUITE_P(Obstacles, Readmission, testing::ValuesIn(obstacles()),
                         [](const auto& each) { return each.param.name; });

TEST(Routes, TheOwnerReleasesAHeldRetryOnceItIsAdmittedAgain) {
  Lab c(Compatibility::k05, kVersion07);
  const JobId id = c.start_one();
  c.set_queue(QueueAction::kClose);
  c.end(id, JobState::kFailed, 1);
  EXPECT_EQ(
      c.job(id).reason,
      "held because queue 'default' is closed: use another queue, or wait until it is opened");
  c.set_queue(QueueAction::kOpen);
  EXPECT_EQ(c.order(alice(), JobAction::kRelease, id), 0);
  EXPECT_EQ(c.shows(id), "PENDING");
}

TEST(Routes, AnAdministratorMovesRunningJobsOutOfAClosedQueue) {
  Lab c;
  const JobId id = c.start_one();
  c.set_queue(QueueAction::kClose);
  EXPECT_EQ(c.order(root(), JobAction::kRequeue, id), 0);
  c.end(id, JobState::kKilled);
  EXPECT_EQ(c.shows(id), "PENDING");
}

TEST(Routes, OnlyARequeueOfAnEndedJobCountsAsANewJob) {
  for (const QuotaField field : {&Quota::max_submitted, &Quota::max_pending}) {
    Lab c;
    const JobId ended = c.start_one(), retried = c.start_one();
    c.end(ended, JobState::kCompleted);
    const JobId held = c.run(alice(), a_job()).job;
    c.order(alice(), JobAction::kHold, held);
    limit_alice(c, field, 1);
    EXPECT_EQ(c.order(alice(), JobAction::kRequeue, ended), E_XCE_BUSY);
    c.end(retried, JobState::kFailed, 1);
    EXPECT_EQ(c.shows(retried), "PENDING");
    EXPECT_EQ(c.order(alice(), JobAction::kRelease, held), 0);
  }
}

TEST(Routes, ALoweredQueueTimeLimitRefusesARequeueAndShortensARestart) {
  Lab c(Compatibility::k05);
  const JobId ended = c.start_one(), lost = c.start_one();
  c.end(ended, JobState::kCompleted);
  Queue queue;
  queue.max_time_s = 60;
  c.change_queue(bit_of(QueueChange::max_time_s), queue);
  EXPECT_EQ(c.order(alice(), JobAction::kRequeue, ended), E_XCE_INVALID);
  c.end(lost, JobState::kLost);
  EXPECT_EQ(c.shows(lost), "PENDING");
  EXPECT_EQ(c.job(lost).spec.time_limit_s, 60u);
}

TEST(Routes, ANewTimeLimitMustFitTheAccount) {
  Lab c;
  limit_alice(c, &Quota::max_time_s, 3600);
  JobControl longer{{c.run(alice(), Lab::hour_long()).job}, JobAction::kModify};
  longer.modify_mask = bit_of(JobChange::time_limit_s);
  longer.modify.time_limit_s = 3601;
  EXPECT_EQ(c.run(alice(), longer).status, E_XCE_INVALID);
}

TEST(Routes, AChangeCannotMakeAJobTooLarge) {
  Lab c;
  JobSpec spec = Cluster::with([](JobOptions& o) { o.wait_for_hosts = true; },
                               a_job({std::string(kMaxJobBytes - 100'000, 'x')}));
  const JobId id = c.run(alice(), spec).job;
  JobControl wider{{id}, JobAction::kModify};
  wider.modify_mask = bit_of(JobChange::nodes);
  wider.modify.nodes = spec.nodes = kMaxNodes;
  EXPECT_EQ(c.run(alice(), spec).message.code(), "job_too_large");
  EXPECT_EQ(c.run(alice(), wider).message.code(), "job_too_large");
  EXPECT_EQ(c.job(id).spec.nodes, 1u);
  wider.modify.nodes = 2;
  EXPECT_EQ(c.run(alice(), wider).status, 0);
}

TEST(Routes, AJobMovesOnlyToAQueueThatAdmitsIt) {
  Lab c;
  QueueControl other;
  other.queue.name = "other";
  other.queue.allowed_groups = {"staff"};
  c.run(root(), other);
  limit_alice(c, &Quota::max_submitted, 1);
  JobControl move{{c.run(alice(), a_job()).job}, JobAction::kModify};
  move.modify_mask = bit_of(JobChange::queue);
  move.modify.queue = "other";
  EXPECT_EQ(c.run(alice(), move).status, E_XCE_PERM);
  Identity staff = alice();
  staff.groups = {"staff"};
  EXPECT_EQ(c.run(staff, move).message, "") << "the job is not new to its account";
}

TEST(Routes, AMovedJobGetsTheRecoveryDefaultsOfItsNewQueue) {
  Lab c;
  QueueControl safe;
  safe.queue.name = "safe";
  safe.queue.requeue = true;
  safe.queue.grace_s = 600;
  c.run(root(), safe);
  const JobId id = c.run(alice(), a_job()).job;
  JobControl move{{id}, JobAction::kModify};
  move.modify_mask = bit_of(JobChange::queue);
  move.modify.queue = "safe";
  EXPECT_EQ(c.run(alice(), move).message, "");
  EXPECT_TRUE(c.job(id).spec.requeue);
  EXPECT_EQ(c.job(id).spec.recovery->grace_s, 600U);
  move.modify.queue = "default";
  EXPECT_EQ(c.run(alice(), move).message, "");
  EXPECT_EQ(c.job(id).spec.recovery->grace_s, 120U);
}

TEST(Routes, OnlyARequeueByHandChecksTheDependenciesAgain) {
  Lab c;
  JobSpec spec = Lab::hour_long();
  const JobId first = c.start_one();
  c.end(first, JobState::kCompleted);
  spec.dependencies = {{DependencyKind::kAfterOk, first}, {DependencyKind::kSingleton, 0}};
  const JobId id = c.start(spec, {"n1"});
  EXPECT_EQ(c.order(alice(), JobAction::kRequeue, id), 0);
  c.end(id, JobState::kKilled);
  EXPECT_EQ(c.job(id).spec.dependencies.size(), 2U);
  c.start_again(id, {"n1"});
  c.preempt(id);
  c.end(id, JobState::kKilled);
  ASSERT_EQ(c.job(id).spec.dependencies.size(), 1U);
  EXPECT_EQ(c.job(id).spec.dependencies.begin()->kind, DependencyKind::kSingleton);
}

TEST(PlaceInQueue, OnlySlurmJobsLoseItAtAPreemptionButSince06AllAtARequeue) {
  for (const ClusterVersion version : {kVersion04, since(kVersion05)}) {
    for (const bool slurm : {false, true}) {
      const bool loses = slurm && version >= kVersion05;
      AttemptCluster c(1, version);
      const JobId id = c.start(Cluster::with([&](JobOptions& o) { o.slurm = slurm; }), {"n1"});
      const JobId second = c.run(alice(), a_job()).job;
      c.preempt(id);
      c.end(id, JobState::kKilled);
      EXPECT_EQ(c.job(id).attempts->behind_job, loses ? second : 0);
      c.start_again(id, {"n1"});
      c.end(id, JobState::kCompleted);
      const JobId third = c.run(alice(), a_job()).job;
      EXPECT_EQ(c.order(alice(), JobAction::kRequeue, id), 0);
      EXPECT_EQ(c.job(id).attempts->behind_job, loses || version >= kVersion06 ? third : 0);
    }
  }
}

TEST(AdminTimeLimit, LastsUntilTheOwnerSetsAnother) {
  AttemptCluster c;
  JobControl change;
  change.ids = {c.run(alice(), a_job()).job};
  change.action = JobAction::kModify;
  change.modify_mask = bit_of(JobChange::time_limit_s);
  change.modify.time_limit_s = 600;
  for (const bool admin : {true, false}) {
    EXPECT_EQ(c.run(admin ? root() : alice(), change).status, 0);
    EXPECT_EQ(c.job(change.ids[0]).attempts->admin_time_limit, admin);
  }
}

void limit_queue_to_a_minute(AttemptCluster& c) {
  Queue queue;
  queue.max_time_s = 60;
  c.change_queue(bit_of(QueueChange::max_time_s), queue);
}

TEST(QueueTime, AJobWithoutALimitStartsWithTheNewMaximum) {
  for (const ClusterVersion version : {kVersion04, since(kVersion05)}) {
    AttemptCluster c(1, version);
    JobSpec spec = a_job();
    spec.time_limit_s = 0;
    const JobId id = c.run(alice(), spec).job;
    limit_queue_to_a_minute(c);
    c.start_again(id, {"n1"});
    EXPECT_EQ(c.job(id).spec.time_limit_s, version >= kVersion05 ? 60U : 0U);
  }
}

TEST(RaisedPriority, EndsWithAnOwnersRequeueAndWithTheRunOfASeries) {
  for (const ClusterVersion version : {kVersion05, since(kVersion06)}) {
    AttemptCluster c(1, version);
    const JobSpec daily = Cluster::with([](JobOptions& o) { o.calendar = "@daily"; });
    const JobId ended = c.start(a_job(), {"n1"}), running = c.start(a_job(), {"n1"});
    const JobId of_root = c.run(root(), daily).job, of_alice = c.run(alice(), daily).job;
    JobControl raise{{ended, running, of_root, of_alice}, JobAction::kModify};
    raise.modify_mask = bit_of(JobChange::priority);
    raise.modify.priority = 1000;
    ASSERT_EQ(c.run(root(), raise).count, 4U);
    c.pass(60'000);
    for (const JobId id : {of_root, of_alice}) c.start_again(id, {"n1"});
    for (const JobId id : {ended, of_root, of_alice}) c.end(id, JobState::kCompleted);
    for (const JobId id : {ended, running}) EXPECT_EQ(c.order(alice(), JobAction::kRequeue, id), 0);
    EXPECT_EQ(c.job(of_alice + 1).spec.priority, 1000);
    for (const JobId id : {ended, running, of_alice + 2})
      EXPECT_EQ(c.job(id).spec.priority, version >= kVersion06 ? 0 : 1000) << id;
  }
}

Result change_job(AttemptCluster& c, const Identity& who, JobId id, JobChange field, JobSpec to) {
  JobControl control{{id}, JobAction::kModify};
  control.modify_mask = bit_of(field);
  control.modify = std::move(to);
  return c.run(who, control);
}

TEST(OperatorsExceptions, DoNotCoverALargerRequest) {
  const auto sized = [](uint32_t size) {
    JobSpec spec = Cluster::with([&](JobOptions& options) {
      options.max_nodes = size;
      options.wait_for_hosts = true;
    });
    spec.cpus = spec.memory_mb = spec.time_limit_s = size;
    spec.gres = {{"gpu", size}};
    return spec;
  };
  JobSpec granted;
  granted.priority = granted.time_limit_s = 1000;
  for (const ClusterVersion version : {kVersion05, since(kVersion06)})
    for (const JobChange field : {JobChange::cpus, JobChange::memory_mb, JobChange::gres,
                                  JobChange::max_nodes, JobChange::time_limit_s})
      for (const uint32_t size : {1, 2, 3}) {
        AttemptCluster c(1, version);
        limit_queue_to_a_minute(c);
        const bool ends = version >= kVersion06 && size == 3;
        const JobId first = c.run(alice(), sized(2)).job, longer = c.run(alice(), sized(2)).job;
        ASSERT_EQ(change_job(c, root(), first, JobChange::priority, granted).status, 0);
        ASSERT_EQ(change_job(c, root(), longer, JobChange::time_limit_s, granted).status, 0);
        EXPECT_EQ(change_job(c, alice(), first, field, sized(size)).message.code(),
                  ends ? "raised_priority_lost" : "");
        EXPECT_EQ(c.job(first).spec.priority, ends ? 0 : 1000);
        EXPECT_EQ(change_job(c, alice(), longer, field, sized(size)).status != 0,
                  ends && field != JobChange::time_limit_s);
      }
}

TEST(RequestLimits, ApplyToAChangeThatMakesARequestLarge) {
  AttemptCluster c(1, since(kVersion06));
  const JobId awaited = c.run(alice(), a_job()).job, id = c.run(alice(), a_job()).job;
  LimitControl control;
  control.mask = kAllLimits;
  control.limits.bytes = 1;
  ASSERT_EQ(c.run(root(), control).status, 0);
  Dependency dependency;
  dependency.job = awaited;
  for (const size_t count : {10, 10'000}) {
    JobSpec to;
    to.dependencies = std::vector<Dependency>(count, dependency);
    EXPECT_EQ(change_job(c, alice(), id, JobChange::dependencies, to).message.code(),
              count == 10 ? "" : "user_job_bytes_limit");
  }
}

TEST(RequestLimits, CountADependencyAsTheMemoryThatItTakes) {
  AttemptCluster c(1, since(kVersion08));
  Dependency dependency;
  dependency.job = c.run(alice(), a_job()).job;
  LimitControl control;
  control.mask = kAllLimits;
  control.limits.bytes = 400'000;
  ASSERT_EQ(c.run(root(), control).status, 0);
  JobSpec spec = a_job();
  spec.dependencies = std::vector<Dependency>(1000, dependency);
  const JobId first = c.run(alice(), spec).job;
  EXPECT_EQ(c.run(alice(), spec).message.code(), "user_job_bytes_limit");
  ASSERT_EQ(c.run(alice(), JobControl{{first}, JobAction::kKill}).status, 0);
  EXPECT_EQ(c.run(alice(), spec).status, 0);
}

// The queues a and b have the limits of the QOS lim, and the queue default has none.
struct SharedQos : AttemptCluster {
  SharedQos(ClusterVersion version, Quota Qos::*scope, QuotaField field, uint32_t limit)
      : AttemptCluster(1, version) {
    Policy policy;
    policy.kind = PolicyKind::kQos;
    policy.qos.name = "lim";
    policy.qos.for_everyone = true;
    policy.qos.*scope.*field = limit;
    EXPECT_EQ(run(root(), PolicyControl{false, policy, true}).message, "");
    Queue queue;
    queue.limits_qos = "lim";
    for (const char* const name : {"a", "b"}) {
      queue.name = name;
      EXPECT_EQ(run(root(), QueueControl{QueueAction::kCreate, queue}).message, "");
    }
  }
  static JobSpec in(const std::vector<std::string>& queues, const char* qos = "") {
    JobSpec spec = with([&](JobOptions& options) {
      options.qos = qos;
      if (queues.size() > 1) options.queues = queues;
    });
    spec.queue = queues[0];
    return spec;
  }
};

TEST(LimitsQos, CountsEachJobOfAllItsQueuesOnce) {
  constexpr uint32_t kLimit = 5;
  const std::vector<std::string> choices[] = {
      {"a"}, {"b"}, {"default"}, {"a", "b"}, {"default", "b"}};
  for (uint32_t seed = 0; seed < 40; ++seed) {
    std::mt19937 random(seed);
    const bool per_user = seed % 2 == 0;
    SharedQos c(since(kVersion06), per_user ? &Qos::each_user : &Qos::all,
                seed % 4 < 2 ? &Quota::max_submitted : &Quota::max_pending, kLimit);
    uint32_t jobs[2] = {};
    for (int i = 0; i < 30; ++i) {
      const size_t user = random() % 2;
      const std::vector<std::string>& queues = choices[random() % std::size(choices)];
      const bool names_qos = random() % 3 == 0;
      uint32_t& counted = jobs[per_user ? user : 0];
      const Result result =
          c.run(user == 0 ? alice() : bob(), c.in(queues, names_qos ? "lim" : ""));
      const bool is_free = !names_qos && queues[0] == "default";
      ASSERT_EQ(result.status == 0, is_free || counted < kLimit) << seed << " " << i;
      if (counted < kLimit && (!is_free || queues.size() > 1)) ++counted;
    }
  }
}

TEST(LimitsQos, AMoveBetweenItsQueuesAddsNoJob) {
  for (const ClusterVersion version : {kVersion05, since(kVersion06)}) {
    SharedQos c(version, &Qos::each_user, &Quota::max_submitted, 1);
    JobControl move{{c.run(alice(), c.in({"a"})).job}, JobAction::kModify};
    move.modify_mask = bit_of(JobChange::queue);
    move.modify.queue = "b";
    EXPECT_EQ(c.run(alice(), move).message, "");
    EXPECT_EQ(c.run(alice(), c.in({"a"})).status, version >= kVersion06 ? E_XCE_BUSY : 0);
  }
}

}  // namespace
}  // namespace xce::state
