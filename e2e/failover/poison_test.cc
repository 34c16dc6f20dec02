// One request ends every controller that applies it, at each start again: they say which one it is,
// an operator has it skipped, and nothing else is lost.

#include <cstdlib>
#include <map>
#include <string>
#include <thread>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "e2e/framework/fixture.h"
#include "e2e/framework/run.h"

namespace xce::e2e {
namespace {

constexpr milliseconds kLimit{60000};
constexpr char kFlag[] = "--skip-entry ";

class Poison : public ClusterTest {
 protected:
  void submit(int n) {
    Client client(cluster_->masters(), 30000);
    submit_jobs(&client, n);
  }
  // Starts whatever has ended, as systemd does, until two controllers have stopped at an entry.
  // Which ones, with their words.
  std::map<int, std::string> restart_until_told() {
    std::map<int, std::string> told;
    wait_until(
        [&] {
          for (int node = 0; node < 3; ++node) {
            if (!cluster_->controller(node).alive()) {
              EXPECT_TRUE(cluster_->start_controller(node).ok());
            } else if (told.count(node) == 0) {
              const std::string words = trouble(node);
              if (absl::StrContains(words, kFlag)) told[node] = words;
            }
          }
          return told.size() >= 2;
        },
        kLimit);
    return told;
  }
};

TEST_F(Poison, AnEntryThatEndsAllControllersIsSkippedAndNothingElseIsLost) {
  start(ClusterOptions());
  for (int node = 0; node < 3; ++node) {
    cluster_->controller(node).terminate();
    cluster_->set_environment(node, {"XCE_CRASH_AT=apply.job.poison"});
    ASSERT_TRUE(cluster_->start_controller(node).ok());
    ASSERT_GE(cluster_->wait_primary(-1, kLimit), 0);
  }
  submit(10);
  std::thread sender([this] {
    Client client(cluster_->masters(), 5000);
    EXPECT_LT(client.submit("true", "poison", cluster_->dir()), 0);
  });
  const auto told = restart_until_told();
  sender.join();
  ASSERT_GE(told.size(), 2u);
  const std::string& words = told.begin()->second;
  EXPECT_TRUE(absl::StrContains(words, "the submission of job 'poison' by user ")) << words;
  const std::string entry = words.substr(words.find(kFlag) + sizeof kFlag - 1);
  const std::string index = absl::StrCat(std::atoll(entry.c_str()));

  // The third one need not be told: it hears of it from the others.
  for (int node = 0; node < 3; ++node) cluster_->controller(node).terminate();
  for (const auto& [node, why] : told) {
    const Finished skipped = run("controller/xce_controller",
                                 {"--skip-entry", index, "--data-dir", cluster_->data_dir(node)});
    EXPECT_EQ(skipped.code, 0) << skipped.err;
  }
  for (int node = 0; node < 3; ++node) ASSERT_TRUE(cluster_->start_controller(node).ok());
  ASSERT_GE(cluster_->wait_primary(-1, kLimit), 0);
  submit(3);
  expect_acknowledged();
  // Any two carry on, so all three skip it.
  for (int node = 0; node < 3; ++node) {
    cluster_->controller(node).kill9();
    submit(1);
    ASSERT_TRUE(cluster_->start_controller(node).ok());
    ASSERT_TRUE(wait_until([&] { return trouble(node) == "ok"; }, kLimit));
  }
}

}  // namespace
}  // namespace xce::e2e
