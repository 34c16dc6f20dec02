#include "scheduler/policy/explain/why.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"
#include "scheduler/policy/policy_testutil.h"

namespace xce::sched {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

// Job 1 has 3 of the 4 CPUs for an hour, and job 2 waits for all of them.
class WhyTest : public testing::Test {
 protected:
  WhyTest() {
    s.host("h1", 4);
    s.queue("default");
    s.job(1, 3).spec.time_limit_s = 3600;
    s.job(2, 4).spec.time_limit_s = 3600;
    s.tell();
    s.round();
  }
  Explanation why(JobId id) {
    s.tell();
    EXPECT_THAT(s.round(), IsEmpty());
    Forecast forecast(gather_outlook(s.view, s.now_ms, limits), limits);
    return explain_job(&forecast, id);
  }
  static std::vector<std::string> codes_of(const Explanation& answer) {
    std::vector<std::string> codes;
    codes.reserve(answer.obstacles.size());
    for (const Reason& reason : answer.obstacles) codes.push_back(reason.words.code());
    return codes;
  }
  std::vector<std::string> changes_of(const Explanation& answer) const {
    std::vector<std::string> changes;
    changes.reserve(answer.suggestions.size());
    for (const Suggestion& each : answer.suggestions)
      changes.push_back(
          absl::StrCat(each.option, " ", each.value, " in ", (each.start_ms - s.now_ms) / 1000));
    return changes;
  }

  Story s;
  EstimateLimits limits;
};

TEST_F(WhyTest, SuggestsATimeLimitThatStillBackfillsFiveMinutesLater) {
  s.job(3).spec.time_limit_s = 4 * 3600;
  const Explanation answer = why(3);
  EXPECT_EQ(answer.position, 2U);
  ASSERT_TRUE(answer.start);
  EXPECT_EQ(answer.start->start_ms, s.now_ms + 7'200'000);
  EXPECT_THAT(answer.start->hosts, ElementsAre("h1"));
  EXPECT_THAT(codes_of(answer), ElementsAre("waiting_behind_job"));
  EXPECT_THAT(changes_of(answer), ElementsAre("--time 55m in 0"));
  EXPECT_TRUE(answer.is_complete);
}

TEST_F(WhyTest, NamesTheBusyCpusIfTheOnlyFreeOneIsReserved) {
  s.end(2, JobState::kKilled);
  Reservation exam;
  exam.name = "exam";
  exam.hosts = {"h1"};
  exam.cpus = 1;
  exam.users = {"bob"};
  exam.start_ms = s.now_ms;
  exam.end_ms = s.now_ms + 7'200'000;
  exam.modify_index = ++s.revision;
  s.view.put_reservation(exam);
  s.job(3).spec.time_limit_s = 600;
  EXPECT_THAT(codes_of(why(3)), ElementsAre("waiting_for_cpus", "hosts_reserved_until"));
}

TEST_F(WhyTest, SuggestsFewerCpusAndOnlyQueuesThatAdmitTheUser) {
  s.host("h2", 8);
  s.queue("default").hosts = "h1";
  s.queue("big").hosts = "h2";
  s.queue("closed").open = false;
  s.queue("bobs").allowed_users = {"bob"};
  s.queue("labs").allowed_accounts = {"lab"};
  EXPECT_THAT(changes_of(why(2)), ElementsAre("--cpus 1 in 0", "--queue big in 0"));
}

TEST_F(WhyTest, ListsEveryRuleInTheWayAndCountsPlacesByQueue) {
  s.license("solver", 1, 1);
  s.queue("small").max_cpus_per_user = 1;
  s.options(3, 2, [](JobOptions& o) { o.licenses = {{"solver", 1}}; }).spec.queue = "small";
  const Explanation answer = why(3);
  EXPECT_EQ(answer.position, 1U);
  EXPECT_FALSE(answer.start);
  EXPECT_THAT(codes_of(answer),
              ElementsAre("over_user_usage_limit", "waiting_for_licenses", "waiting_for_cpus"));
}

TEST_F(WhyTest, AJobGetsItsQueuesDefaultTimeOnlyWhereTheControllersGiveIt) {
  s.queue("default").default_time_s = 600;
  s.job(3);
  EXPECT_THAT(codes_of(why(3)), ElementsAre("waiting_behind_job"));
  s.queue("default").max_time_s = 3600;
  AttemptLog log;
  log.admin_time_limit = true;
  s.jobs[3].attempts = log;
  EXPECT_THAT(codes_of(why(3)), ElementsAre("waiting_behind_job"));
  s.job(4);
  s.tell();
  EXPECT_THAT(s.round(), ElementsAre(4));
}

TEST_F(WhyTest, ARunningJobWithoutALimitDoesNotEndAtTheQueuesMaximum) {
  s.queue("default").max_time_s = 3600;
  s.jobs[1].spec.time_limit_s = 0;
  s.now_ms += 7'200'000;
  const Explanation answer = why(2);
  ASSERT_TRUE(answer.start);
  EXPECT_GT(answer.start->start_ms, s.now_ms);
  EXPECT_THAT(codes_of(answer), ElementsAre("waiting_for_cpus"));
}

TEST_F(WhyTest, PartsKeepToTheirQueuesIfHostsJoinedOutOfOrder) {
  for (const char* const name : {"g", "f"}) s.host(name, 4);
  s.queue("default").hosts = "h1";
  s.queue("other").hosts = "g";
  s.options(3, 1, [](JobOptions& o) {
     o.parts = {{1, 4}, {1, 4}};
     o.parts[0].queue = "default";
     o.parts[1].queue = "other";
   }).spec.nodes = 2;
  const Explanation answer = why(3);
  ASSERT_TRUE(answer.start);
  EXPECT_THAT(answer.start->hosts, ElementsAre("h1", "g"));
}

TEST_F(WhyTest, ASuggestionKeepsTheTypeOfGpu) {
  s.host("g", 1, 1000, {{"gpu:h100", 2}});
  s.job(3).spec.gres = std::vector<Gres>{{"gpu:h100", 4}};
  EXPECT_THAT(changes_of(why(3)), ElementsAre("--gpus h100:2 in 0"));
}

TEST_F(WhyTest, SuggestsNoQueueInWhichTheUserHasTooManyPendingJobs) {
  s.host("h2", 8);
  s.queue("default").hosts = "h1";
  s.queue("big").hosts = "h2";
  s.queue("big").max_pending_per_user = 1;
  s.job(3, 9).spec.queue = "big";
  EXPECT_THAT(changes_of(why(2)), ElementsAre("--cpus 1 in 0"));
}

TEST_F(WhyTest, AMoveIsJudgedWithTheDefaultsAndLimitsOfTheNewQueue) {
  s.host("h2", 8, 1000);
  s.queue("default").hosts = "h1";
  s.queue("fits").default_memory_per_cpu_mb = 250;
  s.queue("large").default_memory_per_cpu_mb = 251;
  s.queue("short").max_time_s = 60;
  EXPECT_THAT(changes_of(why(2)), ElementsAre("--cpus 1 in 0", "--queue fits in 0"));
}

TEST_F(WhyTest, SuggestsNothingThatAMaximumOfMemoryPerCpuUndoes) {
  s.host("h2", 4, 1000);
  s.queue("default").hosts = "h1";
  s.queue("default").max_memory_per_cpu_mb = 200;
  s.queue("fits").max_memory_per_cpu_mb = 100;
  s.queue("small").max_memory_per_cpu_mb = 99;
  JobSpec& spec = s.job(3, 4).spec;
  spec.memory_mb = 400;
  spec.time_limit_s = 60;
  EXPECT_THAT(changes_of(why(3)), ElementsAre("--queue fits in 0"));
}

TEST_F(WhyTest, SuggestsNoOptionThatAnotherOneOverrides) {
  s.host("g", 1, 1000, {{"gpu", 2}});
  s.options(3, 1, [](JobOptions& o) { o.task_gres = {{"gpu", 4}}; });
  s.options(4, 1, [](JobOptions& o) { o.min_cpus = 8; });
  s.options(5, 1, [](JobOptions& o) { o.tasks = 3; }).spec.nodes = 3;
  for (const JobId id : {3, 4, 5}) EXPECT_THAT(changes_of(why(id)), IsEmpty()) << id;
}

TEST_F(WhyTest, FewerCpusAlsoNeedLessMemory) {
  s.host("h2", 4, 1000);
  s.queue("other").hosts = "h2";
  s.queue("default").hosts = "h1";
  s.queue("default").open = false;
  s.options(3, 4, [](JobOptions& o) { o.memory_per_cpu_mb = 500; }).spec.queue = "other";
  EXPECT_THAT(changes_of(why(3)), testing::Contains("--cpus 2 in 0"));
}

TEST_F(WhyTest, SuggestsNoTimeLimitThatEndsBeforeTheWarningSignal) {
  JobSpec& spec = s.job(3).spec;
  spec.time_limit_s = 4 * 3600;
  spec.warn_signal = 10;
  spec.warn_before_s = 3600;
  EXPECT_THAT(changes_of(why(3)), IsEmpty());
}

TEST_F(WhyTest, SaysWhenItCouldNotTryAllChanges) {
  limits.max_work = 100;
  EXPECT_FALSE(why(2).is_complete);
}

}  // namespace
}  // namespace xce::sched
