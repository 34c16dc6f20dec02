// xce_step alone, as from a shell.
#include <gtest/gtest.h>
#include <sys/wait.h>

#include <algorithm>
#include <cstdio>
#include <string>
#include <vector>

namespace xce::worker {
namespace {

struct Outcome {
  std::vector<std::string> lines;  // sorted: tasks write when they like
  int exit_code = 0;               // as a shell tells it
};
Outcome run(const std::string& variables, const std::string& words) {
  Outcome out;
  FILE* pipe = popen((variables + " worker/step/xce_step " + words + " 2>&1").c_str(), "r");
  char line[4096];
  while (fgets(line, sizeof line, pipe) != nullptr) out.lines.emplace_back(line);
  std::sort(out.lines.begin(), out.lines.end());
  const int status = pclose(pipe);
  out.exit_code = WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
  return out;
}
using Lines = std::vector<std::string>;

TEST(Step, TasksHaveRanksAndTheHighestCodeIsItsOwn) {
  const Outcome labelled =
      run("XCE_STEP_TASKS=3", "--label -- sh -c 'echo $XCE_RANK of $XCE_TASKS; exit $XCE_RANK'");
  EXPECT_EQ(labelled.lines, (Lines{"0: 0 of 3\n", "1: 1 of 3\n", "2: 2 of 3\n"}));
  EXPECT_EQ(labelled.exit_code, 2);
}

TEST(Step, WithoutLabelsATaskHasItsInputAndOutput) {
  const Outcome echo = run("echo words |", "-- cat");
  EXPECT_EQ(echo.lines, Lines{"words\n"});
  EXPECT_EQ(echo.exit_code, 0);
}

TEST(Step, AProgramThatIsNotThereIsNamed) {
  const Outcome none = run("XCE_NODELIST=n1", "-- nosuchprogram");
  EXPECT_EQ(none.lines, Lines{"xce_step: cannot run nosuchprogram on host n1: No such file or "
                              "directory\n"});
  EXPECT_EQ(none.exit_code, 127);
}

TEST(Step, ItEndsByTheSignalThatEndedItsTask) {
  EXPECT_EQ(run("", "-- sh -c 'kill -TERM $$'").exit_code, 128 + 15);
}

TEST(Step, LinesOfTasksDoNotMix) {
  const std::string dir = testing::TempDir();
  const Outcome both = run("XCE_STEP_TASKS=2 D=" + dir,
                           "-- sh -c 'printf $XCE_RANK; touch $D/half$XCE_RANK; "
                           "until [ -e $D/half$((1 - XCE_RANK)) ]; do sleep 0.01; done; echo a'");
  EXPECT_EQ(both.lines, (Lines{"0a\n", "1a\n"}));
}

TEST(Step, EndsWhenATaskDiesAfterItHasInitializedMpi) {
  const Outcome lost = run("XCE_STEP_TASKS=2",
                           "-- bash -c 'echo cmd=init >&$PMI_FD; read -r line <&$PMI_FD; "
                           "[ $PMI_RANK = 0 ] || exit 3; exec sleep 1000'");
  EXPECT_EQ(lost.lines,
            Lines{"xce_step: task 1 ended without MPI_Finalize; stopping the other tasks\n"});
  EXPECT_EQ(lost.exit_code, 3);
}

TEST(Step, TasksMeetByPmi) {
  const Outcome met = run("XCE_STEP_TASKS=2",
                          "-- bash -c 'ask() { echo \"$1\" >&$PMI_FD; read -r line <&$PMI_FD; }; "
                          "ask \"cmd=put kvsname=x key=k$PMI_RANK value=v$PMI_RANK\"; "
                          "ask cmd=barrier_in; ask \"cmd=get kvsname=x key=k$((1 - PMI_RANK))\"; "
                          "echo $PMI_SIZE ${line##* }'");
  EXPECT_EQ(met.lines, (Lines{"2 value=v0\n", "2 value=v1\n"}));
}

}  // namespace
}  // namespace xce::worker
