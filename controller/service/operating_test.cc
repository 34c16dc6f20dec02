// Operators' requests over a real socket against a fake log: changing the controllers, backups.
#include <gtest/gtest.h>

#include <chrono>
#include <memory>
#include <set>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "controller/service/testing/fake_replica.h"
#include "controller/service/testing/test_client.h"
#include "common/base/crc32c.h"
#include "model/codes/coded_status.h"
#include "model/codes/service.h"
#include "model/wire/codec.h"
#include "xce/errnox.h"

namespace xce::service::testing {
namespace {

using Request = wire::Request::Builder;

void add_four(Request r) {
  auto to = r.initOp().initMemberCtrl();
  to.setAction(wire::MemberAction::ADD);
  to.setNodeId(4);
  to.setHost("four.example");
  to.setPort(9990);
}
void backup(Request r) { r.initOp().setBackup(); }
std::function<void(Request)> piece(uint64_t id, uint64_t offset) {
  return [=](Request r) {
    auto to = r.initOp().initBackupRead();
    to.setId(id);
    to.setOffset(offset);
  };
}

TEST(Operating, OnlyOperatorsChangeTheControllersAndTakeBackups) {
  Harness harness;
  TestClient ann(harness.port());
  ASSERT_EQ(ann.hello(Role::kUser, "", "ann", 1000), 0);
  EXPECT_EQ(ann.call(add_four)->reply().getStatus(), E_XCE_PERM);
  EXPECT_EQ(ann.call(backup)->reply().getStatus(), E_XCE_PERM);
  TestClient worker(harness.port());
  ASSERT_EQ(worker.hello(Role::kWorker, "n1", "root", 0), 0);
  EXPECT_EQ(worker.call(add_four)->reply().getStatus(), E_XCE_PERM);
  EXPECT_EQ(worker.call(backup)->reply().getStatus(), E_XCE_PERM);
  EXPECT_TRUE(harness.replica().wishes.empty());
}

TEST(Operating, TheTimeIsWhatMostControllersSayAndTheWrongClockIsNamed) {
  Harness harness;
  TestClient root(harness.port());
  ASSERT_EQ(root.hello(Role::kUser, "", "root", 0), 0);
  const int64_t in_a_month_ms =
      std::chrono::duration_cast<std::chrono::milliseconds>(
          (std::chrono::system_clock::now() + std::chrono::hours(30 * 24)).time_since_epoch())
          .count();
  harness.on_loop([&] {
    NodeStatus other;
    other.clock_ms = in_a_month_ms;
    for (other.id = 2; other.id <= 3; ++other.id) harness.replica().statuses.push_back(other);
  });
  const auto trouble = [&] {
    auto status = root.call([](Request r) { r.initOp().setClusterStatus(); });
    return std::string(status->reply().getBody().getCluster().getDisk().cStr());
  };
  for (int i = 0; i < 500 && trouble() == "ok"; ++i)
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
  EXPECT_EQ(trouble().find("controller 1's clock is 30 days behind"), 0u) << trouble();
  root.submit("j");
  auto jobs = root.call([](Request r) { r.initOp().initJobList(); });
  EXPECT_GE(jobs->reply().getBody().getJobs().getJobs()[0].getSubmitMs(), in_a_month_ms - 1000);
}

TEST(Operating, AChangeIsAnsweredAsItEnds) {
  Harness harness;
  TestClient root(harness.port());
  ASSERT_EQ(root.hello(Role::kUser, "", "root", 0), 0);
  const auto ends = [&](const absl::Status& status) {
    harness.on_loop([&] { harness.replica().members_changed = status; });
    return root.call(add_four);
  };
  auto done = ends(absl::OkStatus());
  EXPECT_EQ(done->reply().getStatus(), 0);
  EXPECT_EQ(harness.replica().wishes.back().host, "four.example");
  auto refused =
      ends(coded_status(absl::StatusCode::kFailedPrecondition, code::kTooManyControllers(9)));
  EXPECT_EQ(refused->reply().getStatus(), E_XCE_INVALID);
  EXPECT_STREQ(refused->reply().getMessage().cStr(),
               "the cluster already has 9 controllers, which is the maximum; remove one first");
  EXPECT_EQ(refused->reply().getOutcome(), kNotApplied);
  // "It may have been done" is what a cut connection says: the client asks again as one that did.
  harness.on_loop(
      [&] { harness.replica().members_changed = absl::CancelledError("the role was lost"); });
  ASSERT_NE(root.send(add_four), 0u);
  EXPECT_TRUE(root.closed());
}

TEST(Operating, AChangeWithAnUnknownOutcomeIsNotReportedAsNotApplied) {
  Harness harness;
  TestClient root(harness.port());
  ASSERT_EQ(root.hello(Role::kUser, "", "root", 0), 0);
  harness.on_loop([&] {
    harness.replica().members_changed =
        coded_status(absl::StatusCode::kUnknown, code::kMembershipOutcomeUnknown());
  });
  auto unknown = root.call(add_four);
  EXPECT_EQ(unknown->reply().getStatus(), E_XCE_OUTCOME_UNKNOWN);
  EXPECT_EQ(unknown->reply().getOutcome(), kUnknown);
}

TEST(Operating, RefusalsCarryTheirCodeAndArguments) {
  Harness harness;
  TestClient root(harness.port());
  ASSERT_EQ(root.hello(Role::kUser, "", "root", 0), 0);
  const auto expect = [&](const std::function<void(Request)>& fill, int status,
                          const std::string& name, const std::vector<std::string>& arguments) {
    const auto answer = root.call(fill);
    const auto reply = answer->reply();
    const CodedText refusal = wire::read_coded_text(reply.getMessage(), reply.getMessageCode());
    EXPECT_EQ(reply.getStatus(), status) << refusal;
    EXPECT_EQ(refusal.code(), name);
    EXPECT_EQ(refusal.arguments(), arguments) << refusal;
  };
  // From the decoder, the permission check, a read, and consensus.
  expect([](Request r) { r.initOp().setTick(); }, E_XCE_INVALID, "operation_reserved", {"tick"});
  expect([](Request r) { r.initOp().initEstimates(); }, E_XCE_PERM, "operation_for_schedulers",
         {"estimates", "user"});
  expect([](Request r) { r.initOp().setJobInfo(17); }, E_XCE_NOENT, "job_not_found", {"17"});
  harness.on_loop([&] {
    harness.replica().members_changed =
        coded_status(absl::StatusCode::kFailedPrecondition, code::kControllerExists(4, "h:1"));
  });
  expect(add_four, E_XCE_INVALID, "controller_exists", {"4", "h:1"});
}

TEST(Operating, BackupsThatShareASnapshotCountAgainstTheLimit) {
  Harness harness;
  harness.on_loop([&] { harness.replica().automatic = false; });
  std::vector<std::pair<std::unique_ptr<TestClient>, uint64_t>> calls;
  for (int i = 0; i < 5; ++i) {
    auto root = std::make_unique<TestClient>(harness.port());
    ASSERT_EQ(root->hello(Role::kUser, "", "root", 0), 0);
    const uint64_t seq = root->send(backup);
    calls.emplace_back(std::move(root), seq);
  }
  ASSERT_TRUE(harness.eventually([&] { return harness.replica().waiting() == 5; }));
  harness.on_loop([&] { harness.replica().pass_barriers(true); });
  std::multiset<int> statuses;
  for (const auto& [root, seq] : calls) statuses.insert(root->reply(seq)->reply().getStatus());
  EXPECT_EQ(statuses, (std::multiset<int>{0, 0, 0, 0, E_XCE_BUSY}));
}

TEST(Operating, ABackupIsReadInOrderOnTheConnectionThatAskedForIt) {
  Harness harness;
  const std::string bytes(600 * 1024, 'b');
  harness.on_loop([&] { harness.replica().backup_bytes = bytes; });
  TestClient root(harness.port());
  ASSERT_EQ(root.hello(Role::kUser, "", "root", 0), 0);
  auto begun = root.call(backup);
  ASSERT_EQ(begun->reply().getStatus(), 0) << begun->reply().getMessage().cStr();
  const uint64_t id = begun->reply().getBody().getBackup().getId();
  EXPECT_EQ(begun->reply().getBody().getBackup().getTotal(), bytes.size());
  EXPECT_EQ(begun->reply().getBody().getBackup().getIndex(), 7u);
  EXPECT_EQ(root.call(piece(id, 5))->reply().getStatus(), E_XCE_STALE);
  EXPECT_EQ(root.call(piece(id + 1, 0))->reply().getStatus(), E_XCE_STALE);
  TestClient other(harness.port());
  ASSERT_EQ(other.hello(Role::kUser, "", "root", 0), 0);
  EXPECT_EQ(other.call(piece(id, 0))->reply().getStatus(), E_XCE_STALE);
  std::string read;
  while (read.size() < bytes.size()) {
    auto part = root.call(piece(id, read.size()));
    ASSERT_EQ(part->reply().getStatus(), 0);
    const auto body = part->reply().getBody().getBackup();
    ASSERT_GT(body.getData().size(), 0u);
    EXPECT_LE(body.getData().size(), 256u * 1024);
    read.append(reinterpret_cast<const char*>(body.getData().begin()), body.getData().size());
    EXPECT_EQ(body.getCrc(), crc32c(0, read));
  }
  EXPECT_EQ(read, bytes);
  EXPECT_EQ(root.call(piece(id, read.size()))->reply().getStatus(), E_XCE_STALE) << "it has ended";
}

}  // namespace
}  // namespace xce::service::testing
