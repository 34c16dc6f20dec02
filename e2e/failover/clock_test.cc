// Clocks that are wrong by days: one of three controllers', an only controller's, a scheduler's.
// Jobs keep true times, reservations stay, and the wrong clock is named.
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <fstream>
#include <nlohmann/json.hpp>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "common/base/json_parse.h"
#include "e2e/framework/fixture.h"
#include "e2e/framework/run.h"

namespace xce::e2e {
namespace {

constexpr milliseconds kLimit{20000};
constexpr int64_t kMonthMs = int64_t{30} * 86'400'000;

int64_t now_ms() {
  return std::chrono::duration_cast<milliseconds>(
             std::chrono::system_clock::now().time_since_epoch())
      .count();
}

class Clocks : public ClusterTest {
 protected:
  Finished xce(std::vector<std::string> args) {
    return run("cli/xce", args, {"XCE_MASTERS=" + cluster_->masters(), "NO_COLOR=1"});
  }
  // Runs a job of 0.2 s and looks at its times.
  void expect_true_times() {
    Client client(cluster_->masters());
    const int64_t id = client.submit("sleep 0.2", "timed", cluster_->dir());
    ASSERT_GT(id, 0);
    JobRow job;
    ASSERT_TRUE(wait_until(
        [&] {
          job = client.jobs()[static_cast<uint64_t>(id)];
          return job.state == XCE_JOB_COMPLETED;
        },
        kLimit));
    EXPECT_LT(std::abs(job.submit_ms - now_ms()), 60000);
    EXPECT_LE(job.submit_ms, job.start_ms);
    EXPECT_GE(job.end_ms - job.start_ms, 100);
    EXPECT_LT(job.end_ms - job.start_ms, 30000);
  }
};

TEST_F(Clocks, OneOfThreeIsAMonthAheadAndLeads) {
  ClusterOptions options;
  options.faults = true;
  options.workers = 1;
  options.schedulers = 1;
  start(options);
  if (!cluster_->faults(0).works()) GTEST_SKIP() << "no preloaded faults under a sanitizer";
  ASSERT_TRUE(cluster_->wait_hosts(1, kLimit));
  const int first = cluster_->wait_primary(-1, kLimit), wrong = (first + 1) % 3;
  const Finished kept = xce({"reservation", "create", "kept", "--hosts", "host1", "--cpus", "1",
                             "--users", "nobody", "--start", "+2h", "--duration", "1h"});
  ASSERT_EQ(kept.code, 0) << kept.err;
  cluster_->faults(wrong).set_clock_ms(kMonthMs);
  const std::string words = absl::StrCat("controller ", wrong + 1, "'s clock is 30 days ahead");
  ASSERT_TRUE(wait_until(
      [&] {
        return absl::StrContains(xce({"cluster", "status"}).out, words);
      },
      kLimit))
      << xce({"cluster", "status"}).out;

  ASSERT_EQ(xce({"cluster", "transfer", "--to", absl::StrCat(wrong + 1)}).code, 0);
  ASSERT_EQ(cluster_->wait_primary(first, kLimit), wrong);
  expect_true_times();
  EXPECT_TRUE(absl::StrContains(xce({"cluster", "status"}).out, words));
  // With only one other clock left, the time goes on as it was.
  cluster_->controller(first).kill9();
  expect_true_times();
  EXPECT_TRUE(absl::StrContains(xce({"reservation", "list"}).out, "kept"));
  EXPECT_TRUE(absl::StrContains(cluster_->log(absl::StrCat("controller", wrong + 1)), words));
}

TEST_F(Clocks, AnOnlyControllersIsSetRight) {
  ClusterOptions options;
  options.controllers = 1;
  options.faults = true;
  options.workers = 1;
  options.schedulers = 1;
  start(options);
  if (!cluster_->faults(0).works()) GTEST_SKIP() << "no preloaded faults under a sanitizer";
  cluster_->faults(0).set_clock_ms(kMonthMs);
  Client client(cluster_->masters());
  ASSERT_TRUE(wait_until(
      [&] {
        const int64_t id = client.submit("true", "early", cluster_->dir());
        return client.jobs()[static_cast<uint64_t>(id)].submit_ms > now_ms() + kMonthMs / 2;
      },
      kLimit));
  cluster_->faults(0).set_clock_ms(0);
  ASSERT_TRUE(wait_until(
      [&] {
        const int64_t id = client.submit("true", "later", cluster_->dir());
        return client.jobs()[static_cast<uint64_t>(id)].submit_ms < now_ms() + 60000;
      },
      kLimit));
  expect_true_times();
}

class ClockCorrections : public Clocks {
 protected:
  void start_with(int controllers) {
    ClusterOptions options;
    options.controllers = controllers;
    options.faults = true;
    options.workers = options.schedulers = 1;
    start(options);
    ASSERT_TRUE(cluster_->wait_hosts(1, kLimit));
  }
  nlohmann::json json(std::vector<std::string> args) {
    args.emplace_back("--json");
    const Finished done = xce(std::move(args));
    EXPECT_EQ(done.code, 0) << done.err;
    return try_parse_json<nlohmann::json>(done.out);
  }
  std::string submit(std::vector<std::string> args, const std::string& command) {
    args.insert(args.begin(), {"submit", "--quiet", "--output", "/dev/null"});
    args.insert(args.end(), {"--", "sh", "-c", absl::StrCat("cd ", cluster_->dir(), "; ", command)});
    return std::string(absl::StripAsciiWhitespace(xce(std::move(args)).out));
  }
  bool reaches(const std::string& id, const char* state) {
    return wait_until([&] { return json({"job", id})["state"] == state; }, kLimit);
  }
  void set_clocks(int64_t ahead_ms) {
    for (int node = 0; node < cluster_->controllers(); ++node)
      cluster_->faults(node).set_clock_ms(ahead_ms);
  }
  bool cluster_is_ahead_by(int64_t ahead_ms) {
    Client client(cluster_->masters());
    xce_hello_t hello = {};
    return wait_until(
        [&] {
          return xcecli_hello(client.ctx(), &hello) >= 0 &&
                 std::abs(hello.server_ms - now_ms() - ahead_ms) < 60000;
        },
        kLimit);
  }
  int64_t billed_s() { return json({"report", "--since", "2000-01-01"})["total"]["used_s"]["cpu"]; }
};

TEST_F(ClockCorrections, AStepDuringARestartOrFailoverIsNotBilled) {
  for (const int controllers : {1, 3}) {
    SCOPED_TRACE(controllers);
    cluster_.reset();
    start_with(controllers);
    const int64_t began_ms = now_ms();
    const std::string id = submit({"--time", "600s"}, "until [ -e go ]; do sleep 0.1; done");
    ASSERT_TRUE(reaches(id, "RUNNING"));
    ASSERT_TRUE(wait_until(
        [&] { return access((cluster_->data_dir(0) + "/clock-anchor").c_str(), F_OK) == 0; },
        kLimit));
    for (const int64_t ahead_ms : {-kMonthMs, int64_t{0}}) {
      const int primary = kill_primary();
      set_clocks(ahead_ms);
      ASSERT_TRUE(cluster_->start_controller(primary).ok());
      ASSERT_TRUE(cluster_is_ahead_by(ahead_ms));
    }
    const int64_t running_s = billed_s();
    EXPECT_LE(running_s, (now_ms() - began_ms) / 1000 + 4);
    std::ofstream(cluster_->dir() + "/go").put('\n');
    ASSERT_TRUE(reaches(id, "COMPLETED"));
    const int64_t ran_s = json({"job", id})["usage"]["wall_ms"].get<int64_t>() / 1000;
    EXPECT_LE(std::abs(billed_s() - ran_s), 4);
  }
}

TEST_F(ClockCorrections, DelaysFromAClockThatWasAheadEndInTime) {
  start_with(1);
  set_clocks(kMonthMs);
  ASSERT_TRUE(cluster_is_ahead_by(kMonthMs));
  const std::string retried =
      submit({"--retries", "1", "--retry-delay", "5"}, "[ $XCE_ATTEMPT = 2 ]");
  ASSERT_TRUE(wait_until([&] { return json({"job", retried})["retried"] == 1; }, kLimit));
  set_clocks(0);
  EXPECT_TRUE(reaches(retried, "COMPLETED"));
}

TEST_F(ClockCorrections, ACorrectionOfTheLedgerIsMadeOnceAndKept) {
  start_with(1);
  const auto correct = [&](const char* amount, const char* key) {
    return xce({"ledger", "correct", "-u", "ann", "-q", "default", amount, "--reason", "by hand",
                "--key", key});
  };
  EXPECT_EQ(correct("cpu=2", "a").out, "Corrected the usage of ann: cpu=+2\n");
  EXPECT_EQ(correct("cpu=2", "a").out, "This correction has already been made\n");
  EXPECT_NE(correct("cpu=-3", "b").code, 0);
  EXPECT_EQ(correct("cpu=-200s", "b").code, 0);
  ASSERT_TRUE(cluster_->start_controller(kill_primary()).ok());
  EXPECT_EQ(billed_s(), 7000);
  const nlohmann::json list = json({"ledger", "corrections"})["corrections"];
  ASSERT_EQ(list.size(), 2U);
  EXPECT_EQ(list[1]["seconds"]["cpu"], -200);
  EXPECT_EQ(list[1]["reason"], "by hand");
  EXPECT_NE(list[1]["author"], "");
}

TEST_F(Clocks, ASchedulersDoesNotCount) {
  ClusterOptions options;
  options.controllers = 1;
  options.workers = 1;
  options.schedulers = 1;
  start(options);
  SystemFaults faults(cluster_->dir() + "/daemons");
  if (!faults.works()) GTEST_SKIP() << "no preloaded faults under a sanitizer";
  cluster_->set_environment(Cluster::scheduler_node(0), faults.environment());
  for (const int64_t wrong_ms : {-kMonthMs, kMonthMs}) {
    SCOPED_TRACE(wrong_ms);
    faults.set_clock_ms(wrong_ms);
    cluster_->scheduler(0).kill9();
    ASSERT_TRUE(cluster_->start_scheduler(0).ok());
    expect_true_times();
  }
}

}  // namespace
}  // namespace xce::e2e
