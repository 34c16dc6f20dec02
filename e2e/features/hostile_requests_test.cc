// Requests of an ordinary user that used to end, stop or rob the controllers, one story each. He is
// refused or served; everybody else is served all the while, and loses nothing.
#include <filesystem>
#include <string>

#include "e2e/features/hostile.h"

namespace xce::e2e {
namespace {

using wire::Request;

class HostileRequests : public HostileTest {
 protected:
  bool has_snapshot() const {
    std::error_code error;
    for (const auto& file :
         std::filesystem::directory_iterator(cluster_->data_dir(0) + "/snapshots", error))
      if (file.path().extension() == ".snap") return true;
    return false;
  }
  // The log grows past where a snapshot takes its place; then the controller starts from that.
  void expect_the_state_outlives_a_restart(uint64_t hers) {
    Client ann(cluster_->masters(), kAnswerMs);
    const std::string long_command = "true " + std::string(100'000, '#');
    for (int i = 0; i < 30; ++i) ASSERT_GT(ann.submit(long_command, "log", cluster_->dir()), 0);
    ASSERT_TRUE(wait_until([&] { return has_snapshot(); }, milliseconds(10000)));
    cluster_->controller(0).kill9();
    ASSERT_TRUE(cluster_->start_controller(0).ok());
    ASSERT_EQ(cluster_->wait_primary(-1, milliseconds(10000)), 0) << cluster_->log_tails(5);
    EXPECT_EQ(ann.jobs().count(hers), 1u) << "an acknowledged job is lost";
  }
};

const std::vector<std::string> kShortLog = {"--snapshot-log-bytes", "1000000",
                                            "--snapshot-trailing", "10"};

// Each task of an array had a copy of all the names.
TEST_F(HostileRequests, AnArrayWithManyLongNamesLeavesSnapshotsAndBackupsReadable) {
  start_one(kShortLog);
  const uint64_t hers = ann_is_served();
  submit(mallory().get(), 600, [](wire::JobSpec::Builder spec) {
    auto gres = spec.initGres(1000);
    for (unsigned i = 0; i < gres.size(); ++i) {
      gres[i].setName(absl::StrCat("resource-", i, "-", std::string(105, 'x')));
      gres[i].setCount(1);
    }
  });
  const std::string file = cluster_->dir() + "/backup";
  const Finished taken = xce({"cluster", "backup", file});
  EXPECT_EQ(taken.code, 0) << taken.err;
  const Finished restored =
      run("controller/xce_controller", {"--restore", file, "--id", "1", "--peers", "1=127.0.0.1:1",
                                        "--data-dir", cluster_->dir() + "/again"});
  EXPECT_EQ(restored.code, 0) << restored.err;
  expect_the_state_outlives_a_restart(hers);
}

// What a refusal said was kept, with the long name that it repeated.
TEST_F(HostileRequests, RefusedRequestsLeaveSnapshotsReadable) {
  start_one(kShortLog);
  const uint64_t hers = ann_is_served();
  const auto his = mallory();
  const uint64_t job = submit(his.get(), 1);
  const std::string name(3'000'000, 'q');
  for (uint64_t i = 1; i <= 25; ++i) {
    const auto refused = his->call(
        [&](Request::Builder request) {
          request.setOpSeq(2000 + i);
          auto control = request.initOp().initJobCtrl();
          control.initIds(1).set(0, job);
          control.setAction(wire::JobAction::MODIFY);
          control.setModifyMask(8);
          control.initModify().setQueue(name);
        },
        kAnswerMs);
    ASSERT_NE(refused, nullptr);
    EXPECT_NE(refused->reply().getStatus(), 0);
    EXPECT_LT(refused->reply().getMessage().size(), 5000u);
  }
  expect_the_state_outlives_a_restart(hers);
}

// Exactly-once answers belong to who asked, not to a number that others can say, too.
TEST_F(HostileRequests, AnothersClientIdIsOfNoUse) {
  start_one({}, 1);
  const auto ann = connect(Role::kUser, "", "ann", 4002);
  ASSERT_NE(ann->submit("first"), nullptr);
  const auto his = mallory();
  his->client_hi = ann->client_hi;
  his->client_lo = ann->client_lo;
  his->submit("his first");
  const auto stolen = his->submit("his second");  // the number that ann's next one will have
  ASSERT_NE(stolen, nullptr);
  const auto hers = ann->submit("second");
  ASSERT_NE(hers, nullptr);
  ASSERT_EQ(hers->reply().getStatus(), 0) << hers->reply().getMessage().cStr();
  const uint64_t job = hers->reply().getBody().getSubmitted().getJobId();
  Client client(cluster_->masters());
  EXPECT_EQ(client.jobs()[job].name, "second");

  // Whose numbers he can learn of: of the scheduler, told to all who listen; of others, by their
  // jobs.
  his->call([](Request::Builder request) { request.initOp().initSubscribe(); });
  cluster_->scheduler(0).kill9();
  ASSERT_TRUE(cluster_->start_scheduler(0).ok());
  while (const auto push = his->push(3000)) {
    for (const auto event : push->push().getEvents()) {
      if (!event.isScheduler() || event.getScheduler().getClientIdLo() == 0) continue;
      his->client_hi = event.getScheduler().getClientIdHi();
      his->client_lo = event.getScheduler().getClientIdLo();
      his->call([&](Request::Builder request) {
        control(request, wire::JobAction::HOLD, {1});
        request.setOpSeq(1ull << 62);
        request.setLowestUnanswered(1ull << 62);
      });
    }
  }
  const uint64_t next = ann_is_served();
  EXPECT_TRUE(wait_until([&] { return state_of(next) == XCE_JOB_COMPLETED; }, milliseconds(10000)))
      << "jobs are no longer started";
}

// A few kilobytes named somebody's array again and again.
TEST_F(HostileRequests, OneArrayNamedManyTimesStopsNobody) {
  start_one();
  const auto ann = connect(Role::kUser, "", "ann", 4002);
  const uint64_t hers = submit(ann.get(), 100'000);
  ASSERT_NE(hers, 0u);
  const auto his = mallory();
  his->send([&](Request::Builder request) {
    control(request, wire::JobAction::HOLD, std::vector<uint64_t>(300, hers));
  });
  ann_is_served();
}

TEST_F(HostileRequests, WhatAnArrayHasInCommonIsKeptOnce) {
  start_one();
  submit(mallory().get(), 10'000, [](wire::JobSpec::Builder spec) {
    auto gres = spec.initGres(1000);
    for (unsigned i = 0; i < gres.size(); ++i) {
      gres[i].setName(absl::StrCat("r", i));
      gres[i].setCount(1);
    }
  });
  ann_is_served();
  EXPECT_LT(memory_peak_mb(), 200);
}

// The history had the script once for each task.
TEST_F(HostileRequests, AKilledArrayWithALongScriptCostsNoMoreThanItWeighed) {
  start_one();
  const auto his = mallory();
  const std::string script = "#!/bin/sh\n" + std::string(900'000, '#');
  const uint64_t job = submit(his.get(), 12'000, [&](wire::JobSpec::Builder spec) {
    spec.setScript(
        capnp::Data::Reader(reinterpret_cast<const kj::byte*>(script.data()), script.size()));
  });
  ASSERT_NE(job, 0u);
  his->send([&](Request::Builder request) { control(request, wire::JobAction::KILL, {job}); });
  ann_is_served();
  ann_is_served();
  EXPECT_LT(memory_peak_mb(), 200);
}

// Nothing hostile in it: the lists and pushes that told of these tasks fitted no frame.
TEST_F(HostileRequests, AnArrayThatWaitsForManyJobsStopsNoScheduling) {
  start_one({}, 1);
  const auto his = mallory();
  std::vector<uint64_t> first;
  for (int i = 0; i < 400; ++i) first.push_back(submit(his.get(), 1));
  ASSERT_NE(submit(his.get(), 1000,
                   [&](wire::JobSpec::Builder spec) {
                     spec.setHold(false);
                     auto waits = spec.initDependencies(static_cast<unsigned>(first.size()));
                     for (unsigned i = 0; i < first.size(); ++i) {
                       waits[i].setKind(wire::DependencyKind::AFTER_ANY);
                       waits[i].setJobId(first[i]);
                     }
                   }),
            0u);
  cluster_->scheduler(0).kill9();  // the next one takes the state anew
  ASSERT_TRUE(cluster_->start_scheduler(0).ok());
  const uint64_t hers = ann_is_served();
  EXPECT_TRUE(wait_until([&] { return state_of(hers) == XCE_JOB_COMPLETED; }, milliseconds(15000)))
      << cluster_->log_tails(5);
}

TEST_F(HostileRequests, NobodyFillsTheQueueForAllOrGoesFirst) {
  start_one();
  const auto his = mallory();
  for (int i = 0; i < 21; ++i)
    if (submit(his.get(), 100'000) == 0) break;
  ann_is_served();
  const uint64_t first = submit(his.get(), 1, [](auto spec) { spec.setPriority(2147483647); });
  const auto jobs = his->call(
      [](Request::Builder request) { request.initOp().initJobList().setDescending(true); });
  ASSERT_NE(jobs, nullptr);
  for (const auto job : jobs->reply().getBody().getJobs().getJobs()) {
    if (job.getId() != first) continue;
    EXPECT_LE(job.getSpec().getPriority(), 0);
  }
}

}  // namespace
}  // namespace xce::e2e
