#include "submission/slurm/words.h"

#include <gtest/gtest.h>

#include <array>
#include <string>
#include <utility>

#include "model/codes/coded_status.h"
#include "model/codes/jobs.h"
#include "model/codes/old_texts.h"
#include "model/codes/reasons.h"
#include "model/codes/scheduler.h"

namespace xce::slurm {
namespace {

std::string words_for_limit(const CodedText& reason) {
  Job job;
  job.reason = reason;
  job.why = Why::kAccountLimit;
  const std::string of_account = reason_word(job);
  job.why = Why::kQosLimit;
  return of_account + " " + reason_word(job);
}

TEST(Words, AWaitForAPredecessorIsNotAUsersHold) {
  Job job;
  job.state = JobState::kHeld;
  job.reason = code::kWaitingForPredecessor(JobId{17});
  EXPECT_EQ(reason_word(job), "Dependency");
  job.reason = code::kWaitingForEarlierSteps();
  EXPECT_EQ(reason_word(job), "None");
  job.why = Why::kHeld;
  EXPECT_EQ(reason_word(job), "JobHeldUser");
}

TEST(SlurmWords, AJobThatIsBeingStoppedAtItsTimeLimitHasThatReason) {
  Job job;
  job.state = JobState::kRunning;
  job.desired = Desired::kKill;
  AttemptLog log;
  log.stop = StopCause::kTimeLimit;
  job.attempts = log;
  EXPECT_STREQ(state_word(job), "COMPLETING");
  EXPECT_EQ(reason_word(job), "TimeLimit");
}

TEST(SlurmWords, ReasonsAboutTheQueueAreNamedByCode) {
  const auto word = [](Why why, const CodedText& reason) {
    Job job;
    job.why = why;
    job.reason = reason;
    return reason_word(job);
  };
  EXPECT_EQ(word(Why::kQueueStopped, code::kWaitingForStoppedQueue("q")), "PartitionDown");
  EXPECT_EQ(word(Why::kQueueStopped, code::kWaitingForInactiveQueue("q")), "PartitionInactive");
  EXPECT_EQ(word(Why::kQueueLimit, code::kOverJobTimeLimit("queue", "q", 9)), "PartitionTimeLimit");
  EXPECT_EQ(word(Why::kQueueLimit, code::kOverJobHostLimit("queue", "q", 1, "")),
            "PartitionNodeLimit");
  EXPECT_EQ(word(Why::kNoHost, code::kQueueHostsUnavailable("q", 0, 1)), "Resources");
  EXPECT_EQ(word(Why::kNoHost, code::kHostsUnavailableBehindJobs("a", "b")), "Priority");
  EXPECT_EQ(word(Why::kNoHost, code::kNoHostMatches()), "ReqNodeNotAvail");
}

TEST(SlurmWords, LimitsAreNamedByCodeAndResource) {
  const std::pair<CodedText, const char*> cases[] = {
      {code::kOverTimeBudget("QOS", "a", "mem", 9, 8, 1, 2),
       "AssocGrpMemMinutes QOSGrpMemoryMinutes"},
      {code::kUserTimeBudgetNeedsLimit("u", "QOS", "a", "wall"),
       "AssocGrpWallLimit QOSGrpWallLimit"},
      {code::kAtRunningJobLimit("QOS", "a", 1), "AssocGrpJobsLimit QOSGrpJobsLimit"},
      {code::kAtUserRunningJobLimit("u", "QOS", "a", 1),
       "AssocMaxJobsLimit QOSMaxJobsPerUserLimit"},
      {code::kAtUserUsageLimit("u", "QOS", "a", "cpu", 1),
       "AssocGrpCpuLimit QOSMaxCpuPerUserLimit"},
      {code::kOverUsageLimit("QOS", "a", "gpu", 1, 2, 0), "AssocGrpGRES QOSGrpGRES"},
      {code::kOverTotalLimit("QOS", "a", "node", 1, 2, ""), "AssocGrpNodeLimit QOSGrpNodeLimit"},
      {code::kOverJobSizeLimit("QOS", "a", "gres/gpu", 1, 2, ""),
       "AssocMaxGRESPerJob QOSMaxGRESPerJob"},
      {code::kOverJobHostLimit("QOS", "a", 2, "s"),
       "AssocMaxNodePerJobLimit QOSMaxNodePerJobLimit"},
  };
  for (const auto& [reason, words] : cases) {
    EXPECT_EQ(words_for_limit({"reworded", reason.code(), reason.arguments()}), words) << reason;
    EXPECT_EQ(words_for_limit(with_code(reason.text())), words) << reason;
  }
}

TEST(SlurmWords, EachResourceHasAWordForEachHolder) {
  const std::array<const char*, 4> cases[] = {
      {"mem", "QOSGrpMemLimit", "QOSMaxMemoryPerUser", "MaxMemoryPerAccount"},
      {"node", "QOSGrpNodeLimit", "QOSMaxNodePerUserLimit", "MaxNodePerAccount"},
      {"gres/gpu:h100", "QOSGrpGRES", "QOSMaxGRESPerUser", "MaxGRESPerAccount"}};
  const auto word = [](const CodedText& reason) {
    Job job;
    job.why = Why::kQosLimit;
    job.reason = reason;
    return reason_word(job);
  };
  for (const auto& [resource, of_all, of_user, of_account] : cases) {
    EXPECT_EQ(word(code::kOverTotalLimit("QOS", "q", resource, 1, 2, "")), of_all);
    EXPECT_EQ(word(code::kOverUserTotalLimit("u", "QOS", "q", resource, 1, 2, "")), of_user);
    EXPECT_EQ(word(code::kOverLimitPerAccount("a", "q", resource, 1, 2, "")), of_account);
  }
}

TEST(SlurmWords, LimitsOfRelease03KeepTheirWords) {
  EXPECT_EQ(words_for_limit(with_code("user u holds as many gpus as one user may in QOS 'a' (1)")),
            "AssocGrpGRES QOSMaxGRESPerUser");
  EXPECT_EQ(words_for_limit(with_code("account 'a' holds as many cpus as it may (4)")),
            "AssocGrpCpuLimit QOSGrpCpuLimit");
}

TEST(SlurmWords, ARefusalMayHaveItsOwnWords) {
  const CodedText refusal = code::kNotEnoughLicenses(0, "matlab", 1);
  EXPECT_EQ(specific_refusal_words(coded_status(absl::StatusCode::kFailedPrecondition, refusal)),
            "Invalid license specification");
  EXPECT_EQ(specific_refusal_words(absl::FailedPreconditionError(refusal.text())), "");
}

}  // namespace
}  // namespace xce::slurm
