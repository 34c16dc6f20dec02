#include "model/failures/failures.h"

#include <gtest/gtest.h>

namespace xce {
namespace {

Job ended_task(uint32_t index, JobState state, Why why, int32_t exit_code = 1) {
  Job job;
  job.array_index = index;
  job.state = state;
  job.why = why;
  job.exit_code = exit_code;
  job.start_ms = 1;
  return job;
}

TEST(Failures, EveryWayToEndHasACause) {
  const auto cause = [](JobState state, Why why) { return cause_of(ended_task(1, state, why, 3)); };
  EXPECT_EQ(cause(JobState::kCompleted, Why::kNone), "");
  EXPECT_EQ(cause(JobState::kRunning, Why::kNone), "");
  EXPECT_EQ(cause(JobState::kFailed, Why::kExitCode), "exit:3");
  EXPECT_EQ(cause(JobState::kFailed, Why::kMemory), "memory");
  EXPECT_EQ(cause(JobState::kFailed, Why::kLaunch), "launch");
  EXPECT_EQ(cause(JobState::kTimeout, Why::kTimeLimit), "time");
  EXPECT_EQ(cause(JobState::kTimeout, Why::kHung), "hung");
  EXPECT_EQ(cause(JobState::kLost, Why::kHostLost), "lost");
  EXPECT_EQ(cause(JobState::kKilled, Why::kHeld), "cancelled");
  EXPECT_EQ(cause(JobState::kKilled, Why::kNeverDependency), "dependency");
}

TEST(Failures, TheLargestGroupComesFirst) {
  ArrayFailures failures;
  failures.add(ended_task(1, JobState::kFailed, Why::kExitCode));
  failures.add(ended_task(2, JobState::kCompleted, Why::kNone));
  Job killed = ended_task(3, JobState::kKilled, Why::kNone);
  killed.tasks = 3;
  killed.indices = TaskIndices(std::vector<uint32_t>{3, 4, 5});
  failures.add(killed);
  const std::vector<FailureGroup> groups = failures.groups();
  ASSERT_EQ(groups.size(), 2U);
  EXPECT_EQ(groups[0].cause, "cancelled");
  EXPECT_EQ(indices_text(groups[0].indices, groups[0].tasks, 9), "3-5");
  EXPECT_EQ(groups[1].cause, "exit:1");
}

}  // namespace
}  // namespace xce
