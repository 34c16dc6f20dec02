// What an earlier release wrote (record.cc) is read by this one: by controllers, workers and
// clients, with the same meaning.
#include <capnp/serialize.h>

#include <filesystem>
#include <fstream>
#include <set>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "controller/service/testing/test_client.h"
#include "e2e/framework/cluster_version.h"
#include "e2e/framework/fixture.h"
#include "e2e/framework/run.h"
#include "e2e/features/formats/answers.h"
#include "e2e/features/formats/conversation.h"
#include "common/base/supported_releases.h"
#include "common/net/frame.h"
#include "model/wire/codec.h"

namespace xce::formats {
namespace {

using e2e::milliseconds;
using e2e::wait_until;

constexpr char kKept[] = "e2e/features/formats/kept";
constexpr milliseconds kLimit{30000};

std::vector<std::string> releases() {
  std::vector<std::string> out;
  for (const auto& each : std::filesystem::directory_iterator(kKept))
    // Release 0.1 had no such recording: release_0_1_test.py reads what it wrote.
    if (each.is_directory() && each.path().filename() != "0.1")
      out.push_back(each.path().filename());
  return out;
}

int operation_of(const std::vector<uint64_t>& request) {
  capnp::FlatArrayMessageReader message(
      kj::arrayPtr(reinterpret_cast<const capnp::word*>(request.data()), request.size()));
  return message.getRoot<wire::Request>().getOp().which();
}

// Before release 0.4, a queue counted steps among its running jobs.
void uncount_steps(nlohmann::json& recorded) {
  for (const nlohmann::json& job : recorded["jobs --all"]["jobs"]) {
    if (job["step_of"].is_null() || job["state"] != "STARTING") continue;
    for (nlohmann::json& queue : recorded["queues"]["queues"])
      if (queue["name"] == job["queue"]) queue["running"] = queue["running"].get<int>() - 1;
  }
}

// Since release 0.8, each dependency of an unfinished job counts against the limit on bytes.
void count_dependencies(nlohmann::json& recorded) {
  constexpr size_t kBytesEach = 256;
  for (const nlohmann::json& job : recorded["jobs --all"]["jobs"]) {
    if (!job["end_time"].is_null()) continue;
    for (nlohmann::json& limits : recorded["limits *"]["limits"]) {
      if (limits["user"] != job["user"] && limits["user"] != "*") continue;
      nlohmann::json& used = limits["bytes"]["used"];
      used = used.get<size_t>() + kBytesEach * job["dependencies"].size();
    }
  }
}

// The keys that release 0.8 has removed. Those of an array's summary repeated others.
void erase_removed_keys(nlohmann::json& recorded) {
  if (recorded.is_object()) {
    recorded.erase("exact_limits");
    if (recorded.contains("task_count"))
      for (const char* key : {"array_id", "task_count", "counts"}) recorded.erase(key);
  }
  if (recorded.is_structured())
    for (nlohmann::json& inner : recorded) erase_removed_keys(inner);
}

class Kept : public e2e::ClusterTest, public ::testing::WithParamInterface<std::string> {
 protected:
  void SetUp() override {
    ClusterTest::SetUp();
    dir_ = e2e::make_temp_dir("kept");
    const e2e::Finished unpacked = e2e::run(
        "/bin/tar", {"-C", dir_, "-xzf", absl::StrCat(kKept, "/", GetParam(), "/data.tar.gz")});
    ASSERT_EQ(unpacked.code, 0) << unpacked.err;
    before_ = nlohmann::json::parse(e2e::read_file(dir_ + "/answers.json"));
    if (GetParam() == "0.2" || GetParam() == "0.3") uncount_steps(before_);
    count_dependencies(before_);
    erase_removed_keys(before_);
  }
  void TearDown() override {
    ClusterTest::TearDown();
    e2e::remove_tree(dir_);
  }
  void go_on(int daemons) {
    e2e::ClusterOptions options;
    options.controllers = 1;
    options.workers = options.schedulers = daemons;
    options.dir = dir_;
    // As it was when they were recorded: another one keeps more ended jobs, and lists them.
    options.controller_program = "e2e/features/formats/xce_controller_small";
    options.controller_args = {"--host-grace-ms", "600000"};
    start(options);
  }

  std::string dir_;
  nlohmann::json before_;  // what `xce` told then
};

TEST_P(Kept, AControllerGoesOnFromItsSnapshot) {
  ASSERT_FALSE(std::filesystem::is_empty(dir_ + "/c1/snapshots"));
  ASSERT_NO_FATAL_FAILURE(go_on(0));
  EXPECT_EQ(difference(before_, answers(cluster_->masters())), "");
}

TEST_P(Kept, AControllerAppliesTheWholeLogAnew) {
  for (const auto& file : std::filesystem::directory_iterator(dir_ + "/c1/snapshots"))
    std::filesystem::remove(file);
  ASSERT_NO_FATAL_FAILURE(go_on(0));
  EXPECT_EQ(difference(before_, answers(cluster_->masters())), "");
}

TEST_P(Kept, AWorkerTellsWhatIsStillToBeTold) {
  ASSERT_NO_FATAL_FAILURE(go_on(1));
  e2e::Client client(cluster_->masters());
  std::map<std::string, e2e::JobRow> jobs;
  EXPECT_TRUE(wait_until(
      [&] {
        for (const auto& [id, row] : client.jobs()) jobs[row.name] = row;
        return jobs["untold"].state == XCE_JOB_FAILED && jobs["alone"].state == XCE_JOB_FAILED;
      },
      kLimit));
  for (const char* name : {"untold", "alone"}) {
    EXPECT_EQ(jobs[name].exit_code, 7) << name << ": " << jobs[name].reason;
    EXPECT_EQ(jobs[name].starts, 1u) << name;
  }
}

TEST_P(Kept, ABackupIsRestored) {
  std::filesystem::remove_all(dir_ + "/c1");
  const e2e::Finished restored =
      e2e::run("controller/xce_controller",
               {"--restore", dir_ + "/backup", "--single", "--data-dir", dir_ + "/c1"});
  ASSERT_EQ(restored.code, 0) << restored.err;
  ASSERT_NO_FATAL_FAILURE(go_on(0));
  nlohmann::json now = answers(cluster_->masters());
  // The backup is from before its last jobs.
  for (nlohmann::json* of : {&before_, &now})
    for (nlohmann::json& queue : (*of)["queues"]["queues"])
      for (const char* count : {"pending", "running"}) queue.erase(count);
  for (const char* same : {"queues", "reservation list"})
    EXPECT_EQ(difference(before_[same], now[same]), "") << same;
  size_t compared = 0;
  for (const auto& [command, job] : before_.items()) {
    if (!now.contains(command) || !job.contains("script")) continue;
    for (const char* same : {"name", "user", "script", "args", "env", "work_dir", "comment"})
      EXPECT_EQ(job[same], now[command][same]) << command << " " << same;
    ++compared;
  }
  EXPECT_GT(compared, 5u);
}

class KeptOfSupportedRelease : public Kept {};

// A client of the release before says all that it ever said.
TEST_P(KeptOfSupportedRelease, ClientsAreAnsweredAsBefore) {
  std::filesystem::remove_all(dir_ + "/c1");
  ASSERT_NO_FATAL_FAILURE(go_on(0));
  ASSERT_TRUE(e2e::await_own_version(e2e::Client(cluster_->masters()).ctx()));
  const std::string address = cluster_->address(0);
  const auto port = static_cast<uint16_t>(std::stoi(address.substr(address.rfind(':') + 1)));
  std::map<uint64_t, std::unique_ptr<service::testing::TestClient>> clients;
  std::set<int> operations;
  size_t answered = 0;
  std::vector<std::string> newly_refused;
  for (const Message& message : load_messages(dir_ + "/conversation")) {
    auto& client = clients[message.connection];
    if (client == nullptr) client = std::make_unique<service::testing::TestClient>(port);
    if (!message.answer) {
      ASSERT_TRUE(client->send_raw({message.bytes.data(), message.bytes.size()}));
      if (message.bytes.size() == net::kPreambleSize) continue;
      operations.insert(operation_of(payload_of(message)));
      continue;
    }
    service::testing::Message before(payload_of(message));
    if (!before.is_reply()) {
      for (const auto event : before.push().getEvents())
        EXPECT_NO_THROW(wire::read_push(event, before.push().getRevision()));
      continue;
    }
    // No daemon answers a query here, so its reply is the controller's timeout.
    const auto now = client->reply(before.reply().getSeq(), static_cast<int>(kLimit.count()));
    ASSERT_NE(now, nullptr) << "no answer to message " << answered;
    ++answered;
    if (before.reply().getStatus() == 0 && now->reply().getStatus() == E_XCE_INVALID) {
      newly_refused.emplace_back(now->reply().getMessage().cStr());
      continue;
    }
    EXPECT_EQ(now->reply().getStatus(), before.reply().getStatus())
        << now->reply().getMessage().cStr();
    EXPECT_EQ(now->reply().getBody().which(), before.reply().getBody().which());
  }
  // The changelog of 0.8 has a line for each.
  const std::vector<std::string> refusals = {
      "job 4[3] is PENDING, so it cannot be signalled until it starts",
      "cannot exclude 'n1', because no host or pool has that name; see 'xce hosts'"};
  EXPECT_EQ(newly_refused, refusals);
  EXPECT_GT(answered, 50u);
  // All but `tick` and `hostLost`, which are the primary's own.
  std::ifstream schema(absl::StrCat(kKept, "/", GetParam(), "/schema.txt"));
  size_t known = 0;
  for (std::string line; std::getline(schema, line);)
    known += absl::StartsWith(line, "client.capnp:Op.");
  EXPECT_EQ(operations.size(), known - 2);
}

INSTANTIATE_TEST_SUITE_P(Of, Kept, ::testing::ValuesIn(releases()), [](const auto& info) {
  return "Release" + std::to_string(version_of(info.param + ".0"));
});
INSTANTIATE_TEST_SUITE_P(Of, KeptOfSupportedRelease,
                         ::testing::Values(version_text(oldest_supported_version())));

}  // namespace
}  // namespace xce::formats
