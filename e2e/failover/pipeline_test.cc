// One `xce requeue` repairs a pipeline of three stages over 500 samples, whether its jobs are
// recent or archived, and although the primary dies before its answer reaches the command.
#include <atomic>
#include <filesystem>
#include <fstream>
#include <map>
#include <random>
#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/synchronization/notification.h"
#include "e2e/framework/fixture.h"
#include "e2e/framework/run.h"

namespace xce::e2e {
namespace {

constexpr int kSamples = 500;
constexpr int kStages = 3;
constexpr int kFailuresPerStage = 5;  // in each round
constexpr milliseconds kLimit{180000};
constexpr char kMarker[] = "REPAIR=in-progress";

// Records each run, and whether its input was there.
constexpr char kStageScript[] = R"(#!/bin/sh
own=$1.$XCE_ROW_SAMPLE
[ "$1" = 0 ] || [ -e "done.$(($1 - 1)).$XCE_ROW_SAMPLE" ] || own=without-input
echo "$own" >> runs
[ ! -e "broken.$own" ] && : > "done.$own"
)";

class Pipeline : public ClusterTest {
 protected:
  std::string path(const std::string& name) const { return cluster_->dir() + "/" + name; }
  static std::string task(int stage, int sample) { return absl::StrCat(stage, ".s", sample); }

  Finished xce(const std::vector<std::string>& args, const std::string& masters = "") const {
    return run("cli/xce", args,
               {"XCE_MASTERS=" + (masters.empty() ? cluster_->masters() : masters), "NO_COLOR=1",
                "XDG_RUNTIME_DIR=", "XCE_TAGS=" + tags_},
               "", kLimit);
  }
  std::string submit(std::vector<std::string> args) const {
    args.insert(args.begin(), {"submit", "--quiet", "-D", cluster_->dir(), "-o", "/dev/null"});
    const Finished done = xce(args);
    EXPECT_EQ(done.code, 0) << done.err;
    return done.out.substr(0, done.out.find('\n'));
  }

  // The tasks that fail until the repair of this round, 0 or 1. No sample fails in two stages.
  static std::vector<std::string> broken_in(int round) {
    std::vector<std::string> tasks;
    for (int stage = 0; stage < kStages; ++stage) {
      for (int n = 0; n < kFailuresPerStage; ++n) {
        tasks.push_back(task(stage, 100 * n + 10 * round + stage + 1));
      }
    }
    return tasks;
  }

  void submit_pipeline() {
    std::ofstream(path("stage.sh")) << kStageScript;
    std::ofstream sheet(path("samples.csv"));
    sheet << "sample,reads\n";
    for (int sample = 1; sample <= kSamples; ++sample) sheet << "s" << sample << ",a.fq\n";
    sheet.close();
    for (const int round : {0, 1}) {
      for (const std::string& one : broken_in(round)) std::ofstream(path("broken." + one)) << "";
    }
    tags_ = "run=rna7";
    std::string previous;
    for (int stage = 0; stage < kStages; ++stage) {
      std::vector<std::string> args = {"--sheet", path("samples.csv"), path("stage.sh"),
                                       absl::StrCat(stage)};
      if (stage != 0) args.insert(args.begin(), {"--aftercorr", previous});
      previous = submit(args);
    }
    tags_.clear();
  }

  // The controllers keep 64 MiB of finished jobs, and archive some older ones at each write.
  void archive_pipeline() {
    std::string noise(750'000, '\0');
    std::mt19937 random(1);
    for (char& byte : noise) byte = static_cast<char>(random());
    std::ofstream(path("large.sh")) << "#!/bin/sh\nexit\n" << absl::Base64Escape(noise);
    submit({"--wait", "--array", "1-75", path("large.sh")});
    const auto is_archived = [this] {
      xce({"kill", submit({"--hold", "--", "true"})});
      const Finished listed =
          xce({"jobs", "--all", "--json", "--name", "stage.sh", "--state", "ended"});
      return listed.code == 0 && !absl::StrContains(listed.out, "rna7");
    };
    ASSERT_TRUE(wait_until(is_archived, kLimit));
  }

  // Kills the primary when it has answered the write, which follows the dry run.
  Finished requeue_through_failover() {
    const int primary = cluster_->wait_primary(-1, kLimit);
    const std::string address = cluster_->address(primary);
    int requests = 0;
    std::atomic<bool> is_answered = false;
    absl::Notification has_ended;
    Proxy proxy;
    const auto port = static_cast<uint16_t>(std::stoi(address.substr(address.rfind(':') + 1)));
    const std::string masters = absl::StrCat("127.0.0.1:", proxy.add_link(0, 1, port), ",",
                                             cluster_->address((primary + 1) % 3), ",",
                                             cluster_->address((primary + 2) % 3));
    proxy.set_tap([&](uint64_t, bool is_answer, const std::string& bytes) {
      if (!is_answer && absl::StrContains(bytes, kMarker)) ++requests;
      if (!is_answer || requests < 2 || is_answered.exchange(true)) return;
      cluster_->controller(primary).kill9();
      has_ended.WaitForNotification();  // which holds the answer back
    });
    Finished done = xce({"requeue", "--tag", "run=rna7", "--failed", "--env", kMarker}, masters);
    has_ended.Notify();
    EXPECT_TRUE(is_answered && cluster_->start_controller(primary).ok());
    return done;
  }

  // Each unsuccessful sample is repeated from its failed stage on.
  void repair(int round) {
    for (const std::string& one : broken_in(round)) std::filesystem::remove(path("broken." + one));
    const Finished done = requeue_through_failover();
    EXPECT_EQ(done.code, 0) << done.err;
    const int jobs = (2 - round) * kFailuresPerStage * (3 + 2 + 1);
    EXPECT_TRUE(absl::StrContains(done.out, absl::StrCat("Requeued ", jobs, " jobs"))) << done.out;
  }

  int wait_for_pipeline() const { return xce({"wait", "--quiet", "--tag", "run=rna7"}).code; }

  std::map<std::string, int> runs() const {
    std::map<std::string, int> counts;
    std::ifstream file(path("runs"));
    for (std::string line; std::getline(file, line);) ++counts[line];
    return counts;
  }

 private:
  std::string tags_;
};

TEST_F(Pipeline, OneCommandRepairsItBeforeAndAfterArchivingAndThroughFailovers) {
  ClusterOptions options;
  options.workers = 2;
  options.schedulers = 1;
  options.worker_cpus = 16;
  ASSERT_NO_FATAL_FAILURE(start(options));
  submit_pipeline();
  ASSERT_GT(wait_for_pipeline(), 0);
  repair(0);
  ASSERT_GT(wait_for_pipeline(), 0);
  ASSERT_NO_FATAL_FAILURE(archive_pipeline());
  repair(1);
  EXPECT_EQ(wait_for_pipeline(), 0);

  std::map<std::string, int> expected;
  for (int stage = 0; stage < kStages; ++stage) {
    for (int sample = 1; sample <= kSamples; ++sample) expected[task(stage, sample)] = 1;
  }
  for (const int round : {0, 1}) {
    for (const std::string& one : broken_in(round)) expected[one] = 2 + round;
  }
  EXPECT_EQ(runs(), expected);
}

TEST_F(Pipeline, ARepairRunsEachStageOnceWithItsOwnScript) {
  ClusterOptions options;
  options.controllers = options.workers = options.schedulers = 1;
  ASSERT_NO_FATAL_FAILURE(start(options));
  const auto write_script = [this](const std::string& name, const std::string& rest) {
    std::ofstream(path(name)) << "#!/bin/sh\necho " << name << " >> runs\n" << rest << "\n";
  };
  write_script("child", "test -e fixed");
  write_script("parent", "\"$1\" submit --wait -o /dev/null child");
  write_script("other", "exit 1");
  submit({"--tag", "run=rna7", path("parent"), std::filesystem::absolute(find_program("cli/xce"))});
  submit({"--tag", "run=rna7", path("other")});
  ASSERT_GT(wait_for_pipeline(), 0);

  std::ofstream(path("fixed")) << "";
  write_script("other", "exit 0");
  const std::vector<std::string> requeue = {"requeue", "--tag", "run=rna7", "--failed"};
  std::vector<std::string> with_script = requeue;
  with_script.insert(with_script.end(), {"--script", path("other")});
  const Finished done = xce(with_script);
  EXPECT_TRUE(absl::StrContains(done.out, "Requeued 2 jobs")) << done.out << done.err;
  EXPECT_EQ(wait_for_pipeline(), 0);
  EXPECT_EQ(xce(requeue).out, "Requeued 0 jobs\n");
  for (const char* const verb : {"requeue", "kill"})
    EXPECT_EQ(xce({verb, "--tag", "run=rna8"}).err, "xce: no job has the tag run=rna8\n");
  EXPECT_EQ(runs(), (std::map<std::string, int>{{"child", 2}, {"other", 2}, {"parent", 2}}));
}

}  // namespace
}  // namespace xce::e2e
