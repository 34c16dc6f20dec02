// What a controller refuses and sends while programs of earlier releases are connected.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "controller/client_port/older_client.h"
#include "controller/client_port/wire.h"
#include "controller/service/testing/fake_replica.h"
#include "controller/service/testing/test_client.h"
#include "controller/service/writes/dependency_limits.h"
#include "controller/service/writes/scheduler_release.h"
#include "model/types/job_queues.h"
#include "model/wire/codec.h"
#include "model/wire/since.h"
#include "xce/errnox.h"

namespace xce::service::testing {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

JobSpec waiting_for(size_t dependencies, DependencyKind kind = DependencyKind::kAfterOk) {
  JobSpec spec;
  spec.body = std::make_shared<const JobBody>(JobBody{"", {"true"}, {}});
  spec.dependencies = std::vector<Dependency>(dependencies, Dependency{kind, 1});
  return spec;
}

JobControl giving(JobId id, size_t dependencies) {
  JobControl control;
  control.ids = {id};
  control.action = JobAction::kModify;
  control.modify.dependencies = waiting_for(dependencies).dependencies;
  control.modify_mask = bit_of(JobChange::dependencies);
  return control;
}

JobSpec in_one_rack() {
  JobSpec spec = waiting_for(0);
  JobOptions options;
  options.max_racks = 1;
  spec.options = options;
  return spec;
}

// Needs a scheduler of 0.6, as does the next function.
JobSpec in_parts() {
  JobSpec spec = waiting_for(0);
  JobOptions options;
  options.parts = {{1, 1}, {1, 1}};
  spec.options = options;
  return spec;
}

PolicyControl qos_with_gpu_limit() {
  PolicyControl control;
  control.complete = control.with_preemption = control.with_resource_limits = true;
  control.policy.kind = PolicyKind::kQos;
  control.policy.qos.name = "steady";
  control.policy.qos.max_gres = {{"gpu:t4", 2}};
  return control;
}

PolicyControl qos_with_min_run() {
  PolicyControl control;
  control.complete = control.with_preemption = true;
  control.policy.kind = PolicyKind::kQos;
  control.policy.qos.name = "steady";
  control.policy.qos.min_run_s = 60;
  return control;
}

auto send(TestClient& from, uint64_t number, const Op& op) {
  return from.call([&](wire::Request::Builder request) {
    request.setOpSeq(number);
    request.setLowestUnanswered(number);
    wire::write_op(op, request.initOp());
  });
}

// Sends a scheduler's first placements, all on host s1. Returns their statuses.
std::vector<int> place(TestClient& scheduler, uint64_t epoch, const std::vector<JobId>& jobs) {
  Alloc alloc;
  alloc.host = "s1";
  alloc.cpus = 1;
  Dispatches all;
  all.epoch = epoch;
  for (const JobId job : jobs) all.items.push_back(Dispatch{job, 1, {alloc}});
  const auto answer = send(scheduler, 2, all);
  std::vector<int> statuses;
  for (const int status : answer->reply().getBody().getDispatched()) statuses.push_back(status);
  return statuses;
}

uint64_t take_over(TestClient& scheduler) {
  return scheduler.join(Role::kScheduler)->reply().getBody().getJoined().getEpoch();
}

class OlderPeersTest : public ::testing::Test {
 protected:
  void SetUp() override {
    root_ = connect(Role::kUser, kRelease);
    set_controllers("0.4.0");
    ASSERT_EQ(write(waiting_for(0)), 0) << message_;
  }

  std::unique_ptr<TestClient> connect(Role role, const char* release) {
    auto client = std::make_unique<TestClient>(harness_.port());
    client->client_hi = client->client_lo = ++clients_;
    client->name = "s1";
    client->send_preamble();
    const auto answer = client->call([&](wire::Request::Builder request) {
      auto hello = request.initOp().initHello();
      hello.setRole(static_cast<wire::Role>(role));
      hello.setName("s1");
      hello.setUser("root");
      hello.setVersion(release);
    });
    client->session_start_index = answer->reply().getBody().getHello().getApplied();
    return client;
  }

  void set_controllers(const std::string& release) {
    harness_.on_loop([&] {
      harness_.replica().statuses[0].release = release;
      harness_.service().tick();
    });
    ASSERT_TRUE(
        harness_.eventually([&] { return harness_.state().version() == version_of(release); }));
  }

  int write(const Op& op) {
    const auto answer = root_->call([&](wire::Request::Builder request) {
      request.setOpSeq(++writes_);
      request.setLowestUnanswered(writes_);
      wire::write_op(op, request.initOp());
    });
    message_ = answer->reply().getMessage().cStr();
    return answer->reply().getStatus();
  }

  std::unique_ptr<TestClient> join_worker() {
    Join join;
    join.role = Role::kWorker;
    join.instance = 7;
    join.host.cpus = 4;
    join.host.memory_mb = 1000;
    join.host.version = kRelease;
    auto worker = connect(Role::kWorker, kRelease);
    EXPECT_EQ(send(*worker, 1, join)->reply().getStatus(), 0);
    return worker;
  }

  Job job_seen_by(Role role, const char* release, JobId id) {
    const auto answer = connect(role, release)->call([id](wire::Request::Builder request) {
      request.initOp().setJobInfo(id);
    });
    return wire::read_job(answer->reply().getBody().getJobs().getJobs()[0]);
  }

  Harness harness_{{}, {}, /*release=*/""};
  std::unique_ptr<TestClient> root_;
  std::string message_;  // of the latest write
  uint64_t clients_ = 0, writes_ = 0;
};

TEST_F(OlderPeersTest, LongDependencyListsNeedEveryControllerToDecodeThem) {
  EXPECT_EQ(write(waiting_for(1024)), 0) << message_;
  EXPECT_EQ(write(waiting_for(1025)), E_XCE_INVALID);
  EXPECT_THAT(message_, HasSubstr("more than 1024 dependencies requires release 0.5"));
  JobControl unused = giving(2, 1025);
  unused.modify_mask = bit_of(JobChange::priority);
  EXPECT_EQ(write(unused), E_XCE_INVALID);
  set_controllers(kRelease);
  EXPECT_EQ(write(giving(2, 1025)), 0) << message_;
  EXPECT_EQ(write(waiting_for(100'000)), 0) << message_;
  EXPECT_EQ(write(waiting_for(100'001)), E_XCE_INVALID);
  EXPECT_THAT(message_, HasSubstr("at most 100000"));
}

TEST_F(OlderPeersTest, LongDependencyListsAreNotMultipliedWithoutBound) {
  set_controllers(kRelease);
  EXPECT_EQ(write(waiting_for(1025, DependencyKind::kAfterCorr)), E_XCE_INVALID);
  EXPECT_THAT(message_, HasSubstr("1024 aftercorr"));
  JobSpec array = waiting_for(50'000);
  for (uint32_t index = 0; index < 201; ++index) array.array.push_back(index);
  EXPECT_EQ(write(array), E_XCE_INVALID);
  EXPECT_THAT(message_, HasSubstr("at most 200 jobs or array tasks"));
  JobSpec large;
  large.body =
      std::make_shared<const JobBody>(JobBody{"#!/bin/sh\n" + std::string(2'800'000, '#'), {}, {}});
  ASSERT_EQ(write(large), 0) << message_;
  EXPECT_EQ(write(giving(2, 100'000)), E_XCE_INVALID);
  EXPECT_THAT(message_, HasSubstr("job 2 would be too large"));
}

TEST_F(OlderPeersTest, PagesOfJobsWithLongListsFitAFrame) {
  set_controllers(kRelease);
  for (int i = 0; i < 3; ++i) ASSERT_EQ(write(waiting_for(100'000)), 0) << message_;
  size_t jobs = 0;
  JobId after = 0;
  do {
    const auto answer = root_->call([after](wire::Request::Builder request) {
      request.initOp().initJobList().setAfterId(after);
    });
    ASSERT_EQ(answer->reply().getStatus(), 0);
    const auto page = answer->reply().getBody().getJobs();
    jobs += page.getJobs().size();
    after = page.getNextAfterId();
  } while (after != 0);
  EXPECT_EQ(jobs, 4U);
}

TEST_F(OlderPeersTest, EachSubscriberGetsAListThatItCanDecode) {
  set_controllers(kRelease);
  std::vector<std::pair<std::unique_ptr<TestClient>, size_t>> subscribers;
  subscribers.emplace_back(connect(Role::kUser, kRelease), 2000);
  subscribers.emplace_back(connect(Role::kUser, "0.4.0"), 1024);
  subscribers.emplace_back(connect(Role::kApiserver, kRelease), 2000);
  for (const auto& [client, expected] : subscribers)
    client->call([](wire::Request::Builder request) { request.initOp().initSubscribe(); });
  ASSERT_EQ(write(waiting_for(2000)), 0) << message_;
  for (const auto& [client, expected] : subscribers) {
    const auto pushed = client->push();
    ASSERT_NE(pushed, nullptr);
    size_t got = 0;
    for (const auto event : pushed->push().getEvents())
      if (event.isJob()) got = event.getJob().getSpec().getDependencies().size();
    EXPECT_EQ(got, expected);
  }
  const Job shortened = job_seen_by(Role::kUser, "0.3.0", 2);
  EXPECT_EQ(shortened.spec.dependencies.size(), 1024U);
  EXPECT_THAT(shortened.reason, HasSubstr("only the first 1024 of 2000 dependencies"));
}

TEST_F(OlderPeersTest, OnlyAnApiServerThatRedactsEventsGetsPrivateFields) {
  set_controllers(kRelease);
  std::vector<std::pair<std::unique_ptr<TestClient>, std::string>> subscribers;
  subscribers.emplace_back(connect(Role::kApiserver, "0.5.0"), "");
  subscribers.emplace_back(connect(Role::kApiserver, kRelease), "secret");
  for (const auto& [client, expected] : subscribers)
    client->call([](wire::Request::Builder request) { request.initOp().initSubscribe(); });
  JobSpec spec = waiting_for(1);
  JobOptions options = spec.options;
  options.command = "secret";
  spec.options = std::move(options);
  ASSERT_EQ(write(spec), 0) << message_;
  for (const auto& [client, expected] : subscribers) {
    const auto pushed = client->push();
    ASSERT_NE(pushed, nullptr);
    std::string got = "no event";
    for (const auto event : pushed->push().getEvents())
      if (event.isJob()) got = event.getJob().getSpec().getOptions().getCommand().cStr();
    EXPECT_EQ(got, expected);
  }
}

TEST_F(OlderPeersTest, AnOlderSchedulerSeesAJobWithALongListAsHeld) {
  set_controllers(kRelease);
  ASSERT_EQ(write(waiting_for(2000)), 0) << message_;
  const Job job = job_seen_by(Role::kScheduler, kRelease, 2);
  EXPECT_EQ(job.state, JobState::kPending);
  const Job seen = job_for_older(job, {Role::kScheduler, 4}).value_or(job);
  EXPECT_EQ(seen.state, JobState::kHeld);
  EXPECT_TRUE(seen.spec.dependencies.empty());
}

TEST_F(OlderPeersTest, RefusesDaemonsBefore05ButNotTheirClients) {
  const auto hello = [this](Role role, const char* release) {
    TestClient client(harness_.port());
    client.client_hi = client.client_lo = ++clients_;
    client.send_preamble();
    const auto answer = client.call([&](wire::Request::Builder request) {
      auto op = request.initOp().initHello();
      op.setRole(static_cast<wire::Role>(role));
      op.setName("s1");
      op.setUser("root");
      op.setVersion(release);
    });
    message_ = answer->reply().getMessage().cStr();
    return answer->reply().getStatus();
  };
  for (const Role role : {Role::kWorker, Role::kScheduler, Role::kApiserver}) {
    EXPECT_EQ(hello(role, "0.5.0"), 0) << message_;
    for (const char* release : {"0.1.0", "0.2.0", "0.3.1", "0.4.0"}) {
      EXPECT_EQ(hello(role, release), E_XCE_AUTH) << name_of(role) << " " << release;
      EXPECT_THAT(message_, HasSubstr("upgrade it to release 0.5 or later"));
    }
  }
  EXPECT_EQ(hello(Role::kUser, "0.1.0"), 0) << message_;
}

TEST_F(OlderPeersTest, RefusesWhatAConnectedSchedulerWouldIgnore) {
  set_controllers(kRelease);
  const auto of_06 = connect(Role::kScheduler, "0.6.0");
  EXPECT_EQ(write(in_parts()), 0) << message_;
  const auto of_05 = connect(Role::kScheduler, "0.5.0");
  EXPECT_EQ(write(qos_with_gpu_limit()), E_XCE_INVALID);
  EXPECT_THAT(message_, HasSubstr("scheduler 's1' runs release 0.5"));
  EXPECT_EQ(write(in_parts()), E_XCE_INVALID);
  EXPECT_THAT(message_, HasSubstr("upgrade it to release 0.6"));
  EXPECT_EQ(write(in_one_rack()), 0) << message_;
}

TEST_F(OlderPeersTest, TheCompatibilitySettingChangesOnlyToWhatTheSchedulersFollow) {
  set_controllers(kRelease);
  const auto of_05 = connect(Role::kScheduler, "0.5.0");
  ConfigChange change;
  change.put.compatibility = Compatibility::k05;
  EXPECT_EQ(write(change), 0) << message_;
  change.put.compatibility = Compatibility::k04;
  EXPECT_EQ(write(change), E_XCE_INVALID);
  EXPECT_THAT(message_, HasSubstr("does not support this compatibility setting"));
}

TEST_F(OlderPeersTest, TheBaseReleaseChangesOnlyToWhatTheSchedulersFollow) {
  set_controllers(kRelease);
  const auto of_06 = connect(Role::kScheduler, "0.6.0");
  ConfigChange change;
  change.put.base_release = BaseRelease::k06;
  EXPECT_EQ(write(change), 0) << message_;
  change.put.base_release = BaseRelease::k05;
  EXPECT_EQ(write(change), E_XCE_INVALID);
  EXPECT_THAT(message_, HasSubstr("does not support this base release"));
}

TEST_F(OlderPeersTest, TheNewerPatternsInTheFileNamesOfAnOlderSbatchAreEscaped) {
  JobSpec spec = waiting_for(0);
  JobOptions options;
  options.slurm = true;
  spec.options = options;
  spec.stdout_path = std::string("5%reads-%j");
  for (const auto& [release, stored] :
       {std::pair{"0.5.0", "5%%reads-%j"}, std::pair{"0.6.0", "5%reads-%j"}}) {
    const auto client = connect(Role::kUser, release);
    const JobId id = send(*client, 1, spec)->reply().getBody().getSubmitted().getJobId();
    const auto shown =
        client->call([id](wire::Request::Builder request) { request.initOp().setJobInfo(id); });
    EXPECT_STREQ(shown->reply().getBody().getJobs().getJobs()[0].getSpec().getStdoutPath().cStr(),
                 stored);
  }
}

TEST(SchedulerRelease, Is05ForPreemptionRightsSeveralQueuesRacksAndLongLists) {
  PolicyControl account;
  account.with_preemption = true;
  account.policy.association.account = "lab";
  EXPECT_EQ(scheduler_release_for_op(account).version, 0);
  account.policy.association.guaranteed_gpus = 1;
  QueueControl queue;
  queue.queue.name = "night";
  queue.queue.min_run_s = 60;
  JobSpec job = waiting_for(0);
  set_queues({"default", "night"}, &job);
  for (const Op& op : {Op(account), Op(queue), Op(job), Op(in_one_rack()), Op(waiting_for(1025))})
    EXPECT_EQ(scheduler_release_for_op(op).version, 5);
}

TEST_F(OlderPeersTest, TheActiveSchedulerCountsUntilAnotherTakesOver) {
  set_controllers(kRelease);
  auto old = connect(Role::kScheduler, "0.5.0");
  ASSERT_EQ(old->join(Role::kScheduler)->reply().getStatus(), 0);
  old.reset();
  ASSERT_TRUE(harness_.eventually(
      [&] { return harness_.service().telemetry().cluster.scheduler.empty(); }));
  const auto current = connect(Role::kScheduler, kRelease);
  EXPECT_EQ(write(in_parts()), E_XCE_INVALID);
  ASSERT_EQ(current->join(Role::kScheduler)->reply().getStatus(), 0);
  EXPECT_EQ(write(in_parts()), 0) << message_;
}

TEST_F(OlderPeersTest, AnActiveSchedulerStartsNoJobWhoseSettingsItIgnores) {
  set_controllers(kRelease);
  ASSERT_EQ(write(qos_with_gpu_limit()), 0) << message_;
  JobSpec steady = waiting_for(0);
  JobOptions options;
  options.qos = "steady";
  steady.options = options;
  ASSERT_EQ(write(steady), 0) << message_;
  const auto worker = join_worker();
  // A 0.5 scheduler cannot become active now, so its session starts as 0.6.
  const auto earlier = connect(Role::kScheduler, "0.6.0");
  const uint64_t epoch = take_over(*earlier);
  --clients_;
  const auto scheduler = connect(Role::kScheduler, "0.5.0");
  ASSERT_EQ(take_over(*scheduler), epoch);
  EXPECT_THAT(place(*scheduler, epoch, {1, 2}), ElementsAre(0, E_XCE_STALE));

  Dispatches preempting;
  preempting.evictions = {Eviction{1, 1}};
  harness_.on_loop([&] { void_decisions_of_older_scheduler(harness_.state(), 6, &preempting); });
  EXPECT_EQ(preempting.evictions.size(), 1U);
  harness_.on_loop([&] { void_decisions_of_older_scheduler(harness_.state(), 5, &preempting); });
  EXPECT_TRUE(preempting.evictions.empty());
}

TEST_F(OlderPeersTest, AnOlderSchedulerSeesAJobWithNewerOptionsAsHeld) {
  set_controllers(kRelease);
  ASSERT_EQ(write(in_parts()), 0) << message_;
  EXPECT_EQ(job_seen_by(Role::kScheduler, "0.5.0", 2).state, JobState::kHeld);
  EXPECT_EQ(job_seen_by(Role::kScheduler, "0.5.0", 1).state, JobState::kPending);
  EXPECT_EQ(job_seen_by(Role::kScheduler, "0.6.0", 2).state, JobState::kPending);
  EXPECT_EQ(job_seen_by(Role::kUser, "0.5.0", 2).state, JobState::kPending);
}

TEST_F(OlderPeersTest, ASchedulerThatWouldIgnoreASettingCannotTakeOver) {
  set_controllers(kRelease);
  ASSERT_EQ(write(qos_with_gpu_limit()), 0) << message_;
  const auto of_05 = connect(Role::kScheduler, "0.5.0");
  const auto refused = of_05->join(Role::kScheduler);
  EXPECT_EQ(refused->reply().getStatus(), E_XCE_INVALID);
  EXPECT_THAT(refused->reply().getMessage().cStr(),
              HasSubstr("not support limits on generic resources"));
  EXPECT_EQ(connect(Role::kScheduler, "0.6.0")->join(Role::kScheduler)->reply().getStatus(), 0);
}

TEST(OlderClient, BeforeRelease04GetsUsageWithoutSteps) {
  Job job;
  job.usage = Usage{2030, 900, 5000};
  AttemptLog log;
  log.usage_has_steps = true;
  log.script_usage = Usage{30, 100, 5000};
  job.attempts = log;
  Answer answer;
  answer.body = JobPageBody{{job}};
  const auto cpu_ms_for = [&answer](ClusterVersion release) {
    uint64_t cpu_ms = 0;
    const auto take = [&cpu_ms](capnp::MessageReader& message) {
      const auto page = message.getRoot<wire::ServerMessage>().getReply().getBody().getJobs();
      cpu_ms = page.getJobs()[0].getUsage().getCpuMs();
    };
    wire::read_message(encode_answer(answer, {Role::kUser, release}), take);
    return cpu_ms;
  };
  EXPECT_EQ(cpu_ms_for(3), 30U);
  EXPECT_EQ(cpu_ms_for(4), 2030U);
  EXPECT_EQ(cpu_ms_for(0), 2030U);
}

TEST(OlderClient, BeforeRelease05SeesASuspensionAsAnAdminHold) {
  Job job;
  job.admin_suspend = true;
  EXPECT_TRUE(job_for_older(job, {Role::kUser, 4}).value_or(job).admin_hold);
  EXPECT_FALSE(job_for_older(job, {Role::kUser, 5}).value_or(job).admin_hold);
}

TEST(SchedulerRelease, IsNeededOnlyForWhatSchedulersEnforce) {
  JobSpec spec;
  JobOptions options;
  options.rank_variables = true;
  spec.options = options;
  EXPECT_EQ(scheduler_release_for_op(spec).version, 0);
  spec.gres = std::vector<Gres>{{"gpu", 1}};
  EXPECT_EQ(scheduler_release_for_op(spec).version, 0);
  Gres half{"gpu", 1};
  half.fraction_ppm = 500'000;
  spec.gres.push_back(half);
  EXPECT_STREQ(scheduler_release_for_op(spec).options, "fractions of a GPU");

  PolicyControl policy = qos_with_min_run();
  EXPECT_EQ(scheduler_release_for_op(policy).version, 5);
  policy.remove = true;
  EXPECT_EQ(scheduler_release_for_op(policy).version, 0);

  QueueControl queue;
  queue.action = QueueAction::kUpdate;
  queue.queue.min_run_s = 60;
  queue.mask = bit_of(QueueChange::priority);
  EXPECT_EQ(scheduler_release_for_op(queue).version, 0);
  queue.mask = bit_of(QueueChange::min_run_s);
  EXPECT_EQ(scheduler_release_for_op(queue).version, 5);

  ConfigChange change;
  change.put.qos.emplace_back().preempts = {"low"};
  EXPECT_EQ(scheduler_release_for_op(change).version, 5);
}

// Each release sends a configuration back without the fields that it does not know.
TEST_F(OlderPeersTest, AClientThatReplacesRecordsKeepsTheSettingsOfLaterReleases) {
  set_controllers(kRelease);
  const auto worker = join_worker();
  ConfigChange change;
  Queue& queue = change.put.queues.emplace_back();
  queue.name = "night";
  queue.wait_time_s = queue.preempt_notice_s = queue.max_memory_per_cpu_mb = 20;
  queue.exclusive = true;
  Qos& qos = change.put.qos.emplace_back();
  qos.name = "large";
  qos.max_gres = {{"gpu:t4", 2}};
  qos.min_nodes = qos.min_job_cpus = qos.min_job_gpus = 2;
  qos.deny_on_limit = true;
  Association& account = change.put.associations.emplace_back();
  account.account = "lab";
  account.coordinators = {"cora"};
  Reservation& reservation = change.put.reservations.emplace_back();
  reservation.name = "course";
  reservation.users = {"alice"};
  reservation.hosts = {"s1"};
  reservation.host_count = 1;
  reservation.start_ms = 4'000'000'000'000;
  reservation.end_ms = reservation.start_ms + 3'600'000;
  ASSERT_EQ(write(change), 0) << message_;
  const auto digest = [this] {
    const auto answer =
        root_->call([](wire::Request::Builder request) { request.initOp().setConfigRead(); });
    return answer->reply().getBody().getConfig().getDigest();
  };
  const uint64_t before = digest();
  for (const char* release : {"0.5.0", "0.6.0"}) {
    const Op older = wire::without_newer(change, version_of(release));
    EXPECT_EQ(send(*connect(Role::kUser, release), 1, older)->reply().getStatus(), 0) << release;
    EXPECT_EQ(digest(), before) << release;
  }
  ASSERT_EQ(write(wire::without_newer(change, version_of("0.6.0"))), 0) << message_;
  EXPECT_NE(digest(), before);
}

}  // namespace
}  // namespace xce::service::testing
