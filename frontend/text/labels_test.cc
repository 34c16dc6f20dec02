#include "frontend/text/labels.h"

#include <gtest/gtest.h>

#include "model/codes/jobs.h"
#include "model/codes/old_texts.h"
#include "model/codes/reasons.h"
#include "model/codes/scheduler.h"

namespace xce::cli {
namespace {

Job job_in(JobState state) {
  Job job;
  job.id = 17;
  job.state = state;
  return job;
}

TEST(Labels, States) {
  EXPECT_EQ(*parse_states("running,FAILED"), (1u << 3) | (1u << 6));
  EXPECT_EQ(*parse_states("alive"), kAliveStates);
  EXPECT_EQ(*parse_states("ended"), kEndedStates);
  EXPECT_EQ(kAliveStates | kEndedStates, (1u << kJobStates) - 1);
  EXPECT_FALSE(parse_states("asleep").ok());
  EXPECT_FALSE(parse_states("").ok());
  for (const char* typo : {"runing", "held,RUNING"})
    EXPECT_NE(parse_states(typo).status().message().find("(did you mean 'running'?)"),
              std::string::npos);
}

TEST(Labels, RunTime) {
  Job job = job_in(JobState::kRunning);
  EXPECT_EQ(run_ms(job, 5000), -1);
  job.start_ms = 2000;
  EXPECT_EQ(run_ms(job, 5000), 3000);
  EXPECT_EQ(run_ms(job, 1000), 0);  // clocks of two primaries may differ a little
  job.end_ms = 4000;
  EXPECT_EQ(run_ms(job, 9000), 2000);
}

TEST(Labels, PlaceTellsWhereOrWhy) {
  Job job = job_in(JobState::kPending);
  job.reason = "needs 8 cpus, 2 are free";
  EXPECT_EQ(place_of(job), "(needs 8 cpus, 2 are free)");
  job = job_in(JobState::kRunning);
  job.allocs.push_back({"n1", 1, 0, {}});
  EXPECT_EQ(place_of(job), "n1");
  job.desired = Desired::kKill;
  EXPECT_EQ(place_of(job), "n1 (being killed)");
  job.state = JobState::kFailed;
  job.exit_code = 3;
  EXPECT_EQ(place_of(job), "n1 (exit 3)");
  job.reason = "no such directory";
  EXPECT_EQ(place_of(job), "n1 (did not start: no such directory)");
  job.why = Why::kMemory;
  EXPECT_EQ(place_of(job), "n1 (out of memory)");
  job.state = JobState::kCompleted;
  EXPECT_EQ(place_of(job), "n1");
  job.state = JobState::kTimeout;
  job.reason = "time limit of 1 s";
  EXPECT_EQ(place_of(job), "n1 (time limit of 1 s)");
}

TEST(Labels, LongDurationsAppearAsUsersTypeThem) {
  EXPECT_EQ(readable_text(code::kMinTimeOverTimeLimit(259200, 5400)),
            "the minimum time of 3d exceeds the time limit of 1h30m");
  EXPECT_EQ(readable_text(code::kMinTimeOverTimeLimit(1200, 12)),
            "the minimum time of 20m exceeds the time limit of 12 s");
  EXPECT_EQ(readable_text(CodedText("a comment of 86400 s")), "a comment of 86400 s");
}

TEST(Labels, AJobIsStuckIfNoHostCanRunIt) {
  Job job = job_in(JobState::kPending);
  job.reason = code::kWaitingForIdleHost().with_text("no host has any meaning here");
  EXPECT_FALSE(is_stuck(job));
  job.reason = code::kRequiredHostsExceedMaximum(2);
  job.why = Why::kNoHost;
  EXPECT_TRUE(is_stuck(job));
}

TEST(Labels, AWaitForAnEarlierRunNeedsNoRelease) {
  Job job = job_in(JobState::kHeld);
  EXPECT_TRUE(needs_release(job));
  job.awaits_earlier_run = true;
  EXPECT_FALSE(needs_release(job));
  job.user_hold = true;
  EXPECT_TRUE(needs_release(job));
}

TEST(Labels, UnreachableDependsOnTheCode) {
  Job job = job_in(JobState::kRunning);
  job.reason = "unreachable";
  EXPECT_FALSE(is_unreachable(job));
  job.reason = code::kHostUnreachable("n1").with_text("reworded");
  EXPECT_TRUE(is_unreachable(job));
}

}  // namespace
}  // namespace xce::cli
