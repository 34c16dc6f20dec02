// The commands that show something, against a scripted controller.
#include <gtest/gtest.h>

#include <cstdlib>
#include <string>

#include "libxce/client/testing/client_fixture.h"
#include "slurm/commands.h"
#include "slurm/display/accounting_rules.h"

namespace xce::slurm {
namespace {

using client::Answer;
using client::DeadPort;
using client::MockMaster;

struct Outcome {
  int code;
  std::string out, err;
};

Outcome run(Command (*command)(), const std::string& masters, const Given& given) {
  ::setenv("XCE_MASTERS", masters.c_str(), 1);
  ::testing::internal::CaptureStdout();
  ::testing::internal::CaptureStderr();
  const int code = command().run(given);
  return {code, ::testing::internal::GetCapturedStdout(), ::testing::internal::GetCapturedStderr()};
}

Given format(const std::string& text) {
  Given given;
  given.add("format", text);
  given.add("noheader");
  return given;
}

TEST(Show, SqueuePrintsWhatTheClusterTells) {
  MockMaster master([](const client::Seen&) {
    Answer answer;
    answer.job_state = static_cast<uint16_t>(JobState::kRunning);
    return answer;
  });
  const std::string masters = "127.0.0.1:" + std::to_string(master.port());
  const Outcome list = run(squeue, masters, format("%i %j %t"));
  EXPECT_EQ(list.code, 0);
  EXPECT_EQ(list.out, "42 mock R\n");
  EXPECT_EQ(list.err, "");  // clients take every word for an error

  // -j and its ids may be two words.
  Given named = format("%i");
  named.add("jobs");
  named.words = {"42"};
  EXPECT_EQ(run(squeue, masters, named).out, "42\n");
}

TEST(Show, NoListIsEmptyBecauseNobodyAnswers) {
  const DeadPort nobody;
  const Outcome list = run(squeue, nobody.address(), {});
  EXPECT_EQ(list.code, 1);
  EXPECT_EQ(list.out, "");
  EXPECT_EQ(list.err,
            "slurm_load_jobs error: Unable to contact slurm controller (connect failure)\n");
}

TEST(Show, WrongOptionsAreSaidBeforeAnybodyIsAsked) {
  Given given;
  given.add("states", "nonsense");
  const Outcome list = run(squeue, "nobody:1", given);
  EXPECT_EQ(list.code, 1);
  EXPECT_NE(list.err.find("Invalid job state specified: nonsense"), std::string::npos) << list.err;
  EXPECT_EQ(run(sacct, "nobody:1", format("nonsense")).code, 1);
}

TEST(AccountingRules, ListsOnlyTheStepsThatRanInThePeriod) {
  AccountingRules rules;
  rules.set_period(10'000, 20'000, 90'000);
  const auto lists = [&rules](int64_t start_ms, int64_t end_ms) {
    JobRow row{Job(), "0", nullptr};
    row.job.state = JobState::kCompleted;
    row.job.start_ms = start_ms;
    row.job.end_ms = end_ms;
    return rules.lists_step(row);
  };
  EXPECT_FALSE(lists(5'000, 9'000));
  EXPECT_TRUE(lists(5'000, 10'000));
  EXPECT_TRUE(lists(20'500, 30'000));
  EXPECT_FALSE(lists(21'000, 30'000));
}

}  // namespace
}  // namespace xce::slurm
