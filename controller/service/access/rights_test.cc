// Who may see and change what: over a real socket, against a fake log.
#include "controller/service/access/rights.h"

#include <gtest/gtest.h>

#include <string>

#include "controller/service/testing/fake_replica.h"
#include "controller/service/testing/test_client.h"
#include "xce/errnox.h"

namespace xce::service::testing {
namespace {

using Request = wire::Request::Builder;

class Rights : public ::testing::Test {
 protected:
  // A job of ann's with secrets, which runs on host h1.
  void SetUp() override {
    ASSERT_EQ(ann_.hello(Role::kUser, "", "ann", 1000), 0);
    auto made = ann_.call([](Request r) {
      r.setOpSeq(1);
      auto spec = r.initOp().initJobSubmit();
      spec.setCpus(1);
      spec.setName("simulation");
      spec.setSubmitKey("secret-key");
      spec.setScript(capnp::Data::Reader(reinterpret_cast<const uint8_t*>("secret"), 6));
      spec.initEnv(1).set(0, "SECRET=1");
    });
    ASSERT_EQ(made->reply().getStatus(), 0) << made->reply().getMessage().cStr();
    job_ = made->reply().getBody().getSubmitted().getJobId();
    ASSERT_EQ(worker_.hello(Role::kWorker, "h1"), 0);
    ASSERT_EQ(other_worker_.hello(Role::kWorker, "h2"), 0);
    ASSERT_EQ(worker_.join(Role::kWorker)->reply().getStatus(), 0);
    ASSERT_EQ(other_worker_.join(Role::kWorker)->reply().getStatus(), 0);
    ASSERT_EQ(scheduler_.hello(Role::kScheduler, "s"), 0);
    auto joined = scheduler_.join(Role::kScheduler);
    ASSERT_EQ(joined->reply().getStatus(), 0);
    auto sent = scheduler_.call([&](Request r) {
      r.setOpSeq(2);
      auto dispatches = r.initOp().initJobDispatch();
      dispatches.setEpoch(joined->reply().getBody().getJoined().getEpoch());
      auto item = dispatches.initItems(1)[0];
      item.setJobId(job_);
      item.setAttempt(1);
      auto alloc = item.initAllocs(1)[0];
      alloc.setHost("h1");
      alloc.setCpus(1);
    });
    ASSERT_EQ(sent->reply().getBody().getDispatched()[0], 0);
  }
  // Whether the caller gets the secrets of the job, asked for in both ways; the job's name
  // everybody gets.
  static bool sees(TestClient* caller, uint64_t job) {
    auto info = caller->call([&](Request r) { r.initOp().setJobInfo(job); });
    auto list = caller->call([](Request r) { r.initOp().initJobList().setFull(true); });
    int seen = 0;
    for (auto* answer : {&info, &list}) {
      if ((*answer)->reply().getBody().getJobs().getJobs().size() == 0) continue;
      const auto spec = (*answer)->reply().getBody().getJobs().getJobs()[0].getSpec();
      EXPECT_EQ(std::string(spec.getName().cStr()), "simulation");
      seen += spec.getScript().size() > 0 ? 1 : 0;
      seen += spec.getEnv().size() > 0 ? 1 : 0;
      seen += spec.getSubmitKey().size() > 0 ? 1 : 0;
    }
    EXPECT_TRUE(seen == 0 || seen == 6) << seen;
    return seen > 0;
  }

  Harness harness_;
  TestClient ann_{harness_.port()}, worker_{harness_.port()}, other_worker_{harness_.port()},
      scheduler_{harness_.port()};
  uint64_t job_ = 0;
};

TEST_F(Rights, SecretsOfAJobAreForItsOwnerItsHostAndRoot) {
  EXPECT_TRUE(sees(&ann_, job_));
  EXPECT_TRUE(sees(&worker_, job_));
  EXPECT_FALSE(sees(&other_worker_, job_));
  EXPECT_FALSE(sees(&scheduler_, job_));
  TestClient bob(harness_.port()), root(harness_.port());
  ASSERT_EQ(bob.hello(Role::kUser, "", "bob", 1001), 0);
  ASSERT_EQ(root.hello(Role::kUser, "", "root", 0), 0);
  EXPECT_FALSE(sees(&bob, job_));
  EXPECT_TRUE(sees(&root, job_));
}

TEST_F(Rights, AWorkerListsTheJobsOfItsHostOnly) {
  const auto listed = [](TestClient* worker) {
    auto answer = worker->call([](Request r) { r.initOp().initJobList(); });
    return answer->reply().getBody().getJobs().getJobs().size();
  };
  EXPECT_EQ(listed(&worker_), 1u);
  EXPECT_EQ(listed(&other_worker_), 0u);
}

TEST_F(Rights, AnOutputIsForThoseWhoSeeTheJob) {
  const auto asked = [&](TestClient* caller) {
    auto answer = caller->call([&](Request r) { r.initOp().initJobLog().setId(job_); }, 100);
    return answer == nullptr ? 0 : answer->reply().getStatus();  // null: its worker is asked
  };
  EXPECT_EQ(asked(&other_worker_), E_XCE_PERM);
  EXPECT_EQ(asked(&scheduler_), E_XCE_PERM);
  EXPECT_EQ(asked(&ann_), 0);
}

TEST_F(Rights, PushesHoldNoSubmitKey) {
  TestClient bob(harness_.port());
  ASSERT_EQ(bob.hello(Role::kUser, "", "bob", 1001), 0);
  ASSERT_EQ(bob.call([](Request r) { r.initOp().initSubscribe(); })->reply().getStatus(), 0);
  ann_.call([&](Request r) {
    r.setOpSeq(2);
    r.initOp().initJobCtrl().initIds(1).set(0, job_);
  });
  auto push = bob.push();
  ASSERT_NE(push, nullptr);
  const auto event = push->push().getEvents()[0];
  ASSERT_TRUE(event.isJob());
  EXPECT_EQ(event.getJob().getSpec().getSubmitKey().size(), 0u);
  const auto bytes = capnp::canonicalize(push->push());
  const auto chars = bytes.asChars();
  EXPECT_EQ(std::string(chars.begin(), chars.size()).find("secret"), std::string::npos);
}

TEST_F(Rights, ChangesByThoseWhoMayNotAreRefusedBeforeTheLog) {
  size_t before = 0, after = 0;
  harness_.on_loop([&] { before = harness_.replica().proposals; });
  uint64_t seq = 10;
  const auto status = [&](TestClient* caller, const std::function<void(wire::Op::Builder)>& fill) {
    return caller
        ->call([&](Request r) {
          r.setOpSeq(++seq);
          fill(r.initOp());
        })
        ->reply()
        .getStatus();
  };
  const auto queue = [](wire::Op::Builder op) { op.initQueueCtrl().initQueue().setName("mine"); };
  EXPECT_EQ(status(&ann_, queue), E_XCE_PERM);
  EXPECT_EQ(status(&ann_, [](wire::Op::Builder op) { op.initHostCtrl().setName("h1"); }),
            E_XCE_PERM);
  EXPECT_EQ(status(&ann_, [](wire::Op::Builder op) { op.initReservationCtrl(); }), E_XCE_PERM);
  EXPECT_EQ(status(&ann_, [](wire::Op::Builder op) { op.initLimitCtrl().setUser("ann"); }),
            E_XCE_PERM);
  EXPECT_EQ(status(&ann_, [](wire::Op::Builder op) { op.initJobCtrl().initIds(60000); }),
            E_XCE_INVALID);
  harness_.on_loop([&] { after = harness_.replica().proposals; });
  EXPECT_EQ(after, before);
  TestClient root(harness_.port());
  ASSERT_EQ(root.hello(Role::kUser, "", "root", 0), 0);
  EXPECT_EQ(status(&root, queue), 0);
}

TEST(NobodysOperator, ANumberThatStandsForNobodyOperatesNothing) {
  ServiceOptions options;
  options.operator_uid = kNobodyId;  // a controller that runs as nobody
  Harness harness(options);
  TestClient guest(harness.port());
  ASSERT_EQ(guest.hello(Role::kUser, "", "guest", kNobodyId), 0);
  EXPECT_EQ(guest.call([](Request r) { r.initOp().setBackup(); })->reply().getStatus(), E_XCE_PERM);
}

}  // namespace
}  // namespace xce::service::testing
