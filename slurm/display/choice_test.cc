#include "slurm/display/choice.h"

#include <gtest/gtest.h>

#include "model/codes/reasons.h"

namespace xce::slurm {
namespace {

TEST(Choice, StatesAreNamedInLongOrInShort) {
  EXPECT_EQ(*parse_states("r,PENDING"), (std::vector<std::string>{"RUNNING", "PENDING"}));
  EXPECT_TRUE(parse_states("R,all")->empty());
  EXPECT_EQ(parse_states("CD,nonsense").status().message(), "nonsense");
}

TEST(Choice, JobsTasksAndStepsAreReferredTo) {
  const auto refs = parse_steps("17,18_3,19_[1-2,5],20.0,21_4.batch,");
  ASSERT_TRUE(refs.ok());
  ASSERT_EQ(refs->size(), 5u);
  EXPECT_EQ((*refs)[1].job.indices, std::vector<uint32_t>{3});
  EXPECT_EQ((*refs)[2].job.indices, (std::vector<uint32_t>{1, 2, 5}));
  EXPECT_EQ((*refs)[3].step, "0");
  EXPECT_EQ((*refs)[4].job.id, 21u);
  EXPECT_EQ((*refs)[4].step, "batch");
  EXPECT_EQ(parse_steps("17,abc").status().message(), "abc");
  EXPECT_EQ(parse_steps("17.").status().message(), "17.");
  EXPECT_FALSE(parse_jobs("16,17.0").ok());
}

TEST(Choice, AJobHasToBeInEveryListThatIsNotEmpty) {
  Job job;
  job.spec.user = "ann";
  job.spec.uid = 3999999;
  job.spec.name = "work";
  job.allocs = {{"n2", 1, 0, {}}};
  job.state = JobState::kRunning;
  Choice choice;
  EXPECT_TRUE(choice.takes(job));
  choice.users = typed_users("3999999,bob");
  choice.states = {"RUNNING"};
  choice.hosts = *HostNames::parse("n[1-3]");
  EXPECT_TRUE(choice.takes(job));
  choice.names = {"other"};
  EXPECT_FALSE(choice.takes(job));
}

TEST(Choice, TheClusterSendsWhatItCanJudge) {
  Choice choice;
  choice.names = {"work"};
  choice.users = typed_users("3999999");
  choice.states = {"COMPLETED"};
  const JobFilter filter = choice.filter();
  EXPECT_EQ(filter.name, "work");
  EXPECT_EQ(filter.user, "");  // it knows users by name
  EXPECT_EQ(filter.states & (1u << static_cast<int>(JobState::kRunning)), 0u);
  EXPECT_NE(filter.states & (1u << static_cast<int>(JobState::kCompleted)), 0u);
}

TEST(Choice, TheClusterSendsEveryJobThatIsWantedAndNoOtherUnfinishedOne) {
  for (const char* const words : {"R", "PD", "CF,S", "R,F", "CG", "all"}) {
    for (const char* const hosts : {"", "n1", "n[1-2]", "n2"}) {
      Choice choice;
      choice.states = *parse_states(words);
      if (*hosts != '\0') choice.hosts = *HostNames::parse(hosts);
      for (int state = 0; state < kJobStates; ++state) {
        Job job;
        job.state = static_cast<JobState>(state);
        if (!is_waiting(job.state)) job.allocs = {{"n1", 1, 0, {}}};
        SCOPED_TRACE(testing::Message() << words << " on " << hosts << ": " << name_of(job.state));
        const bool sent = matches(job, choice.filter());
        Job stopping = job, in_prolog = job;
        stopping.desired = Desired::kKill;
        in_prolog.reason = code::kWaitingForProlog("n1");
        if (choice.takes(job) || choice.takes(stopping) || choice.takes(in_prolog)) {
          EXPECT_TRUE(sent);
        } else if (!is_ended(job.state) && !(choice.hosts && std::string(words) == "PD")) {
          EXPECT_FALSE(sent);
        }
      }
    }
  }
}

TEST(Window, AJobRanWhileItWasRunningThen) {
  Job job;
  job.submit_ms = job.eligible_ms = 1000;
  job.start_ms = 2000;
  job.end_ms = 3000;
  job.state = JobState::kFailed;
  const auto has = [&](int64_t since, int64_t until, const char* state) {
    const std::vector<std::string> states =
        state == nullptr ? std::vector<std::string>() : std::vector<std::string>{state};
    return Window{since, until, states}.has(job);
  };
  EXPECT_TRUE(has(2500, 2600, "RUNNING"));
  EXPECT_FALSE(has(3500, 3600, "RUNNING"));
  EXPECT_TRUE(has(1500, 1600, "PENDING"));
  EXPECT_TRUE(has(2500, 3500, "FAILED"));
  EXPECT_FALSE(has(2500, 2600, "FAILED"));
  EXPECT_FALSE(has(2500, 3500, "COMPLETED"));
  EXPECT_TRUE(has(2500, 2600, nullptr));
  EXPECT_FALSE(has(4000, 5000, nullptr));
}

TEST(Window, JobsWaitOnlyFromTheirEligibleTime) {
  Job job;
  job.submit_ms = 1000;
  job.state = JobState::kHeld;
  EXPECT_FALSE((Window{0, 5000, {}}.has(job)));
  EXPECT_FALSE((Window{0, 5000, {"PENDING"}}.has(job)));
  job.state = JobState::kPending;
  job.eligible_ms = 2000;
  EXPECT_TRUE((Window{0, 5000, {}}.has(job)));
  EXPECT_TRUE((Window{0, 5000, {"PENDING"}}.has(job)));
}

}  // namespace
}  // namespace xce::slurm
