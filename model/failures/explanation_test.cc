#include "model/failures/explanation.h"

#include <gtest/gtest.h>

#include "model/json/json.h"

namespace xce {
namespace {

Job ended_job(JobState state, int exit_code, uint32_t exit_signal = 0) {
  Job job;
  job.state = state;
  job.attempt = 1;
  job.allocs = {{"n1", 1, 0, {}}};
  job.start_ms = 1000;
  job.end_ms = 2000;
  job.exit_code = exit_code;
  job.exit_signal = exit_signal;
  return job;
}

TEST(Explanation, OfAWaitingJobIsNeverEmpty) {
  Job job;
  job.state = JobState::kPending;
  EXPECT_EQ(explanation_of(job), "waiting for the scheduler");
  job.state = JobState::kHeld;
  EXPECT_EQ(explanation_of(job), "held");
  job.reason = "held by ann";
  EXPECT_EQ(explanation_of(job), "held by ann");
}

TEST(Explanation, NamesTheExitCodeOnlyIfNothingBetterIsKnown) {
  EXPECT_EQ(explanation_of(ended_job(JobState::kCompleted, 0)), "");
  EXPECT_EQ(explanation_of(ended_job(JobState::kFailed, 139, 11)), "exit 139 (killed by SIGSEGV)");
  Job job = ended_job(JobState::kFailed, 1);
  job.reason = "out of memory";
  EXPECT_EQ(explanation_of(job), "out of memory");

  TaskFailure failure;
  failure.rank = 5;
  failure.host = "n2";
  failure.exit_code = 1;
  AttemptLog log;
  log.first_failure = failure;
  job.attempts = log;
  EXPECT_EQ(explanation_of(job),
            "first to fail: rank 5 on n2 (step 0), with exit code 1; out of memory");
  job.state = JobState::kRunning;
  EXPECT_EQ(json_of(job, false).at("first_failure").at("explanation"),
            "rank 5 on n2 (step 0), with exit code 1");
}

TEST(Explanation, IsInTheJsonOfAJobAndOfEachAttempt) {
  Attempt preempted;
  preempted.state = JobState::kKilled;
  preempted.stop = StopCause::kPreempted;
  preempted.exit_code = 143;
  preempted.exit_signal = 15;
  AttemptLog log;
  log.earlier = {preempted};
  Job job = ended_job(JobState::kFailed, 3);
  job.attempts = log;
  const Json json = json_of(job, false);
  EXPECT_EQ(json.at("explanation"), "exit 3");
  EXPECT_EQ(json.at("attempts").at(0).at("explanation"), "preempted");
  EXPECT_EQ(json.at("attempts").at(1).at("explanation"), "exit 3");
}

}  // namespace
}  // namespace xce
