// One controller starts from a snapshot whose checksums are right and whose content is wrong. The
// others notice, an alarm is raised, and the controller repairs itself.

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "controller/consensus/snapshots/snapshot_file.h"
#include "controller/consensus/snapshots/snapshot_taker.h"
#include "controller/saved_state/state_codec.h"
#include "e2e/framework/fixture.h"
#include "e2e/framework/run.h"

namespace xce::e2e {
namespace {

class JobRenamer final : public state::StateBuilder {
 public:
  void take_job(Job job, bool requeue_wanted) override {
    if (job.id == 1) job.spec.name = "corrupted";
    StateBuilder::take_job(std::move(job), requeue_wanted);
  }
};

class WrongState : public ClusterTest {
 protected:
  static constexpr milliseconds kWait{60000};

  void SetUp() override {
    ClusterTest::SetUp();
    ClusterOptions options;
    options.controller_args = {"--snapshot-log-bytes", "20000"};
    ASSERT_NO_FATAL_FAILURE(start(options));
  }
  void submit(int jobs) {
    Client client(cluster_->masters(), 30000);
    submit_jobs(&client, jobs);
  }
  Finished xce(const std::vector<std::string>& args) {
    return run("cli/xce", args, {"XCE_MASTERS=" + cluster_->masters(), "NO_COLOR=1"});
  }
  bool has_logged(int node, const char* words) {
    return absl::StrContains(cluster_->log(absl::StrCat("controller", node + 1)), words);
  }
  void make_primary(int node) {
    ASSERT_TRUE(wait_until(
        [&] {
          return xce({"cluster", "transfer", "--to", absl::StrCat(node + 1)}).code == 0;
        },
        kWait));
  }

  static void rename_first_job(const std::string& directory) {
    consensus::FileSystem* const fs = consensus::posix_file_system();
    const uint64_t index = consensus::open_snapshots(fs, directory).value().at(0);
    const auto file =
        consensus::SnapshotReader::open(fs, consensus::snapshot_path(directory, index)).value();
    JobRenamer renamer;
    ASSERT_TRUE(
        service::read_state([&](char* to, size_t n) { return file->read(to, n); }, &renamer).ok());
    const std::unique_ptr<state::State> wrong = renamer.finish().value();
    ASSERT_NE(wrong->job(1), nullptr);
    consensus::ForkingSnapshotTaker taker(directory, nullptr);
    const auto save = [&](const service::ByteSink& to) { return service::save_state(*wrong, to); };
    const auto check = [](const service::ByteSource& from) {
      return service::load_state(from).status();
    };
    ASSERT_TRUE(taker.start(file->meta(), save, check).ok());
    std::optional<absl::Status> written;
    ASSERT_TRUE(wait_until([&] { return (written = taker.poll()).has_value(); }, kWait));
    ASSERT_EQ(written, absl::OkStatus());
  }

  void corrupt(int node) {
    ASSERT_TRUE(wait_until(
        [&] {
          submit(5);
          return has_logged(node, "wrote the snapshot");
        },
        kWait));
    cluster_->controller(node).terminate();
    ASSERT_NO_FATAL_FAILURE(rename_first_job(cluster_->data_dir(node) + "/snapshots"));
    ASSERT_TRUE(cluster_->start_controller(node).ok());
  }

  void expect_alarm_and_repair(int node) {
    ASSERT_TRUE(wait_until(
        [&] {
          submit(1);
          return has_logged(node, "the state was repaired");
        },
        kWait));
    const std::string alarm = absl::StrCat("controller ", node + 1, " differs from the majority");
    const Finished doctor = xce({"doctor"});
    EXPECT_TRUE(absl::StrContains(doctor.out, alarm)) << doctor.out;
    cluster_->controller(node).kill9();
    ASSERT_TRUE(cluster_->start_controller(node).ok());
    ASSERT_NO_FATAL_FAILURE(make_primary(node));
    expect_acknowledged();
  }
};

TEST_F(WrongState, OfAStandbyIsRepaired) {
  const int node = (cluster_->wait_primary(-1, kWait) + 1) % 3;
  ASSERT_NO_FATAL_FAILURE(corrupt(node));
  expect_alarm_and_repair(node);
}

TEST_F(WrongState, OfThePrimaryIsRepaired) {
  const int node = (cluster_->wait_primary(-1, kWait) + 1) % 3;
  ASSERT_NO_FATAL_FAILURE(corrupt(node));
  ASSERT_NO_FATAL_FAILURE(make_primary(node));
  ASSERT_EQ(Client(cluster_->masters()).jobs().at(1).name, "corrupted");
  expect_alarm_and_repair(node);
}

}  // namespace
}  // namespace xce::e2e
