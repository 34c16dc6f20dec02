// `xce config` against real controllers.
#include <gmock/gmock.h>

#include <fstream>
#include <sstream>
#include <string>
#include <thread>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "e2e/framework/fixture.h"
#include "e2e/framework/run.h"

namespace xce::e2e {
namespace {

using testing::HasSubstr;

constexpr char kSiteFile[] = R"([queues.batch]
default = true
limits_qos = "high"

[accounts.lab]
budget = { cpu = 100 }

[accounts.lab.users.ann]
default = true

[qos.high]
max_gpus_per_user = 0

[licenses."matlab@server"]
total = 3

[limits.each_user]
jobs = 77

[limits.users.ann]
bytes = "none"

[reservations.exam]
hosts = "n[1-12]"
start = 2090-01-01T09:00:00Z
end = 2090-01-01T11:00:00Z
queues = ["batch"]
)";

class Config : public ClusterTest {
 protected:
  void start_controllers(int count) {
    ClusterOptions options;
    options.controllers = count;
    start(options);
  }
  Finished config(std::vector<std::string> args, const std::string& input = "") {
    args.insert(args.begin(), {"--deadline", "60", "config"});
    return run("cli/xce", args, {"XCE_MASTERS=" + cluster_->masters()}, input);
  }
  // A file as it is exported, in which every table depends on `version`.
  static std::string numbered_file(int version) {
    std::string text = "[queues.default]\ndefault = true\n";
    for (int i = 0; i < 5; ++i)
      absl::StrAppend(&text, "\n[qos.v", version, "-", i, "]\npriority = ", version, "\n");
    return text;
  }
  void SetUp() override {
    if (geteuid() != 0) GTEST_SKIP() << "needs root";
    ClusterTest::SetUp();
  }
};

TEST_F(Config, AnAppliedFileIsExportedAgainAndSurvivesAFailover) {
  ASSERT_NO_FATAL_FAILURE(start_controllers(3));
  const std::string empty = config({"export"}).out;
  EXPECT_EQ(config({"diff", "-", "--exit-code"}, kSiteFile).code, 1);
  EXPECT_THAT(config({"apply", "-", "--dry-run"}, kSiteFile).out, HasSubstr("8 to add"));
  EXPECT_EQ(config({"export"}).out, empty);
  const Finished applied = config({"apply", "-", "--prune"}, kSiteFile);
  ASSERT_EQ(applied.code, 0) << applied.err;
  const std::string audit_log = cluster_->data_dir(cluster_->primary()) + "/audit.jsonl";
  EXPECT_TRUE(wait_until(
      [&] {
        std::stringstream text;
        text << std::ifstream(audit_log).rdbuf();
        return absl::StrContains(text.str(), R"("reservation exam"],"removed":["queue default"])");
      },
      milliseconds(30000)));
  ASSERT_GE(kill_primary(), 0);
  EXPECT_EQ(config({"export"}).out, kSiteFile);
  EXPECT_EQ(config({"apply", "-", "--prune"}, kSiteFile).out, "No changes\n");
  EXPECT_EQ(config({"apply", "-", "--prune"}, empty).code, 0);
  EXPECT_EQ(config({"export"}).out, empty);
}

TEST_F(Config, ARefusalByTheControllersNamesItsLineAndChangesNothing) {
  ASSERT_NO_FATAL_FAILURE(start_controllers(1));
  const std::string before = config({"export"}).out;
  const Finished refused =
      config({"apply", "-"}, "[qos.a]\n[queues.b]\n\n[queues.c]\ndefault_time = 2\nmax_time = 1\n");
  EXPECT_EQ(refused.code, 2);
  EXPECT_THAT(refused.err, HasSubstr("(standard input):4: queue c: "));
  EXPECT_THAT(refused.err, HasSubstr("longer than the maximum time"));
  EXPECT_EQ(config({"export"}).out, before);
}

TEST_F(Config, ImportingASavedSlurmConfRestoresTheQueues) {
  ASSERT_NO_FATAL_FAILURE(start_controllers(1));
  const std::vector<std::string> env = {"XCE_MASTERS=" + cluster_->masters()};
  const std::string path = cluster_->dir() + "/saved.conf";
  const std::string saved =
      "[queues.default]\ndefault = true\nmax_time = \"1h\"\n\n[queues.gpu]\nmax_running = 2\n";
  ASSERT_EQ(config({"apply", "-"}, saved).code, 0);
  ASSERT_EQ(run("slurm/xce-slurm", {"scontrol", "write", "config", path}, env).code, 0);
  ASSERT_EQ(config({"apply", "-"}, "[queues.default]\n[queues.gpu]\nrequeue = true\n").code, 0);
  EXPECT_EQ(run("cli/xce", {"import", path, "--apply"}, env).code, 0);
  EXPECT_EQ(config({"export"}).out, saved);
}

TEST_F(Config, ConcurrentAppliesNeverMixEvenDuringAFailover) {
  constexpr int kWriters = 3, kRounds = 8;
  ASSERT_NO_FATAL_FAILURE(start_controllers(3));
  std::vector<std::string> files;
  for (int version = 1; version <= kWriters * kRounds; ++version)
    files.push_back(numbered_file(version));
  for (int round = 0; round < kRounds; ++round) {
    std::vector<std::thread> writers;
    writers.reserve(kWriters);
    for (int i = 0; i < kWriters; ++i)
      writers.emplace_back([&, i] {
        const Finished done = config({"apply", "-", "--prune"}, files[round * kWriters + i]);
        EXPECT_EQ(done.code, 0) << done.err;
      });
    if (round == kRounds / 2) kill_primary();
    for (std::thread& writer : writers) writer.join();
    const auto first = files.begin() + static_cast<std::ptrdiff_t>(round) * kWriters;
    EXPECT_THAT(config({"export"}).out, testing::AnyOfArray(first, first + kWriters));
  }
}

}  // namespace
}  // namespace xce::e2e
