// What a controller refuses and sends while programs of the previous release are connected. This
// program claims to be release 0.7, because the tests need fields that are new in their release.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "common/base/version.h"
#include "controller/service/testing/fake_replica.h"
#include "controller/service/testing/test_client.h"
#include "controller/service/writes/scheduler_release.h"
#include "model/types/job_queues.h"
#include "model/wire/codec.h"
#include "model/wire/since.h"
#include "xce/errnox.h"

// Linked before the library, whose own definition then takes no part.
const char xce::kRelease[] = "0.7.0";

namespace xce::service::testing {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

constexpr char kPrevious[] = "0.6.0";

JobSpec plain_job() {
  JobSpec spec;
  spec.body = std::make_shared<const JobBody>(JobBody{"", {"true"}, {}});
  return spec;
}

JobSpec in_one_rack() {
  JobSpec spec = plain_job();
  JobOptions options;
  options.max_racks = 1;
  spec.options = options;
  return spec;
}

// Needs a scheduler of 0.7, as does the next function.
JobSpec with_total_gpus() {
  JobSpec spec = plain_job();
  JobOptions options;
  options.total_gpus = {{"gpu", 2}};
  spec.options = options;
  return spec;
}

PolicyControl qos_with_job_budget() {
  PolicyControl control;
  control.complete = control.with_preemption = true;
  control.with_resource_limits = control.with_job_limits = true;
  control.policy.kind = PolicyKind::kQos;
  control.policy.qos.name = "steady";
  control.policy.qos.job_budgets = {{"cpu", 600}};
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

Join worker_join() {
  Join join;
  join.role = Role::kWorker;
  join.instance = 7;
  join.host.cpus = 4;
  join.host.memory_mb = 1000;
  join.host.version = kRelease;
  return join;
}

class OlderPeersTest : public ::testing::Test {
 protected:
  void SetUp() override {
    root_ = connect(Role::kUser, kRelease);
    ASSERT_EQ(write(plain_job()), 0) << message_;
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
    auto worker = connect(Role::kWorker, kRelease);
    EXPECT_EQ(send(*worker, 1, worker_join())->reply().getStatus(), 0);
    return worker;
  }

  Job job_seen_by(Role role, const char* release, JobId id) {
    const auto answer = connect(role, release)->call([id](wire::Request::Builder request) {
      request.initOp().setJobInfo(id);
    });
    return wire::read_job(answer->reply().getBody().getJobs().getJobs()[0]);
  }

  Harness harness_{{}, {}, kPrevious};
  std::unique_ptr<TestClient> root_;
  std::string message_;  // of the latest write
  uint64_t clients_ = 0, writes_ = 0;
};

TEST_F(OlderPeersTest, ARequestThatIsTooEarlyIsSentAgainUnlessAControllerIsOld) {
  EXPECT_EQ(write(with_total_gpus()), E_XCE_INVALID);
  EXPECT_THAT(message_, HasSubstr("requires release 0.7"));
  // Nothing is committed, so that no tick can raise the version first.
  harness_.on_loop([&] {
    harness_.replica().automatic = false;
    harness_.replica().statuses[0].release = kRelease;
  });
  EXPECT_EQ(write(with_total_gpus()), E_XCE_NOMASTER);
}

// The primary gives each join its term, which is a field of 0.7.
TEST_F(OlderPeersTest, AWorkerLosesItsNewerFieldsOnlyIfAControllerIsOld) {
  const auto worker = join_worker();
  harness_.on_loop([&] {
    EXPECT_EQ(harness_.state().hosts().at("s1").joined_term, 0U);
    harness_.replica().automatic = false;
    harness_.replica().statuses[0].release = kRelease;
  });
  EXPECT_EQ(send(*worker, 2, worker_join())->reply().getStatus(), E_XCE_NOMASTER);
}

TEST_F(OlderPeersTest, AnApiServerOfThePreviousReleaseGetsPrivateFields) {
  set_controllers(kRelease);
  const auto server = connect(Role::kApiserver, kPrevious);
  server->call([](wire::Request::Builder request) { request.initOp().initSubscribe(); });
  JobSpec spec = plain_job();
  JobOptions options;
  options.command = "secret";
  spec.options = std::move(options);
  ASSERT_EQ(write(spec), 0) << message_;
  const auto pushed = server->push();
  ASSERT_NE(pushed, nullptr);
  std::string got = "no event";
  for (const auto event : pushed->push().getEvents())
    if (event.isJob()) got = event.getJob().getSpec().getOptions().getCommand().cStr();
  EXPECT_EQ(got, "secret");
}

TEST_F(OlderPeersTest, RefusesWhatAConnectedSchedulerWouldIgnore) {
  set_controllers(kRelease);
  const auto current = connect(Role::kScheduler, kRelease);
  EXPECT_EQ(write(with_total_gpus()), 0) << message_;
  const auto older = connect(Role::kScheduler, kPrevious);
  EXPECT_EQ(write(qos_with_job_budget()), E_XCE_INVALID);
  EXPECT_THAT(message_, HasSubstr("scheduler 's1' runs release 0.6"));
  EXPECT_EQ(write(with_total_gpus()), E_XCE_INVALID);
  EXPECT_THAT(message_, HasSubstr("upgrade it to release 0.7"));
  EXPECT_EQ(write(in_one_rack()), 0) << message_;
}

TEST(SchedulerRelease, Is05ForPreemptionRightsSeveralQueuesAndRacks) {
  PolicyControl account;
  account.with_preemption = true;
  account.policy.association.account = "lab";
  EXPECT_EQ(scheduler_release_for_op(account).version, 0);
  account.policy.association.guaranteed_gpus = 1;
  QueueControl queue;
  queue.queue.name = "night";
  queue.queue.min_run_s = 60;
  JobSpec job = plain_job();
  set_queues({"default", "night"}, &job);
  for (const Op& op : {Op(account), Op(queue), Op(job), Op(in_one_rack())})
    EXPECT_EQ(scheduler_release_for_op(op).version, 5);
}

TEST_F(OlderPeersTest, TheActiveSchedulerCountsUntilAnotherTakesOver) {
  set_controllers(kRelease);
  auto old = connect(Role::kScheduler, kPrevious);
  ASSERT_EQ(old->join(Role::kScheduler)->reply().getStatus(), 0);
  old.reset();
  ASSERT_TRUE(harness_.eventually(
      [&] { return harness_.service().telemetry().cluster.scheduler.empty(); }));
  const auto current = connect(Role::kScheduler, kRelease);
  EXPECT_EQ(write(with_total_gpus()), E_XCE_INVALID);
  ASSERT_EQ(current->join(Role::kScheduler)->reply().getStatus(), 0);
  EXPECT_EQ(write(with_total_gpus()), 0) << message_;
}

TEST_F(OlderPeersTest, AnActiveSchedulerStartsNoJobWhoseSettingsItIgnores) {
  set_controllers(kRelease);
  ASSERT_EQ(write(qos_with_job_budget()), 0) << message_;
  JobSpec steady = plain_job();
  JobOptions options;
  options.qos = "steady";
  steady.options = options;
  ASSERT_EQ(write(steady), 0) << message_;
  const auto worker = join_worker();
  // An older scheduler cannot become active now, so its session starts under this release.
  const auto earlier = connect(Role::kScheduler, kRelease);
  const uint64_t epoch = take_over(*earlier);
  --clients_;
  const auto scheduler = connect(Role::kScheduler, kPrevious);
  ASSERT_EQ(take_over(*scheduler), epoch);
  EXPECT_THAT(place(*scheduler, epoch, {1, 2}), ElementsAre(0, E_XCE_STALE));

  Dispatches preempting;
  preempting.evictions = {Eviction{1, 1}};
  harness_.on_loop([&] { void_decisions_of_older_scheduler(harness_.state(), 7, &preempting); });
  EXPECT_EQ(preempting.evictions.size(), 1U);
  harness_.on_loop([&] { void_decisions_of_older_scheduler(harness_.state(), 6, &preempting); });
  EXPECT_TRUE(preempting.evictions.empty());
}

TEST_F(OlderPeersTest, AnOlderSchedulerSeesAJobWithNewerOptionsAsHeld) {
  set_controllers(kRelease);
  ASSERT_EQ(write(with_total_gpus()), 0) << message_;
  EXPECT_EQ(job_seen_by(Role::kScheduler, kPrevious, 2).state, JobState::kHeld);
  EXPECT_EQ(job_seen_by(Role::kScheduler, kPrevious, 1).state, JobState::kPending);
  EXPECT_EQ(job_seen_by(Role::kScheduler, kRelease, 2).state, JobState::kPending);
  EXPECT_EQ(job_seen_by(Role::kUser, kPrevious, 2).state, JobState::kPending);
}

TEST_F(OlderPeersTest, ASchedulerThatWouldIgnoreASettingCannotTakeOver) {
  set_controllers(kRelease);
  ASSERT_EQ(write(qos_with_job_budget()), 0) << message_;
  const auto older = connect(Role::kScheduler, kPrevious);
  const auto refused = older->join(Role::kScheduler);
  EXPECT_EQ(refused->reply().getStatus(), E_XCE_INVALID);
  EXPECT_THAT(refused->reply().getMessage().cStr(), HasSubstr("not support budgets per job"));
  EXPECT_EQ(connect(Role::kScheduler, kRelease)->join(Role::kScheduler)->reply().getStatus(), 0);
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
  const Op older = wire::without_newer(change, version_of(kPrevious));
  EXPECT_EQ(send(*connect(Role::kUser, kPrevious), 1, older)->reply().getStatus(), 0);
  EXPECT_EQ(digest(), before);
  ASSERT_EQ(write(older), 0) << message_;
  EXPECT_NE(digest(), before);
}

}  // namespace
}  // namespace xce::service::testing
