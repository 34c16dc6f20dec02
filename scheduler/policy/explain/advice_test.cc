// Reasons, times and suggestions that a user can rely on.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "scheduler/policy/explain/why.h"
#include "scheduler/policy/scenario_testutil.h"

namespace xce::sched {
namespace {

using testing::HasSubstr;
using testing::Not;

class AdviceTest : public Scenario {
 protected:
  Explanation why(JobId id) {
    settle();
    const EstimateLimits bounds;
    Forecast forecast(gather_outlook(s.view, s.now_ms, bounds), bounds);
    return explain_job(&forecast, id);
  }
  std::string reason(JobId id) {
    settle();
    return s.reason(id);
  }
  void reserve(const std::string& host, int64_t in_s, int64_t for_s) {
    Reservation reservation;
    reservation.name = "r";
    reservation.hosts = {host};
    reservation.users = {"bob"};
    reservation.start_ms = s.now_ms + in_s * 1000;
    reservation.end_ms = reservation.start_ms + for_s * 1000;
    s.view.put_reservation(reservation);
  }
};

TEST_F(AdviceTest, AJobForWhichAHostIsStartingHasNoEstimate) {
  s.host("n1", 4);
  run({4, 10 * kHour});
  const JobId id = submit({4}).id;
  EXPECT_TRUE(why(id).start);
  s.view.set_starting_hosts({{id, 1}});
  EXPECT_FALSE(why(id).start);
}

TEST_F(AdviceTest, NoLatestStartIsGivenBehindAJobThatWaitsForALicense) {
  s.host("n1", 4);
  s.license("l", 1);
  for (const uint32_t time_s : {kHour, 10 * kHour})
    submit({4, time_s}, [](JobOptions& o) { o.licenses = {{"l", 1}}; });
  EXPECT_THAT(reason(submit({4}).id), Not(HasSubstr("at the latest")));
}

TEST_F(AdviceTest, BusyHostsAreNamedBesideAnotherHostsReservation) {
  s.host("n1", 4);
  s.host("n2", 4);
  reserve("n2", 0, int64_t{365} * kDay);
  run({4, 10 * kMinute});
  const Explanation answer = why(submit({4}).id);
  ASSERT_EQ(answer.obstacles.size(), 2U);
  EXPECT_EQ(answer.obstacles[0].why, Why::kResources);
}

TEST_F(AdviceTest, AnExclusiveJobIsSaidToNeedIdleHosts) {
  s.host("n1", 4);
  s.host("n2", 4);
  run({1}, "n1");
  Job& job = submit({1});
  job.spec.nodes = 2;
  job.spec.exclusive = true;
  EXPECT_THAT(reason(job.id), HasSubstr("needs idle hosts"));
}

TEST_F(AdviceTest, ASuggestionGainsMoreThanSeconds) {
  s.host("n1", 8);
  run({3, 7 * kDay});
  s.now_ms += 3000;
  run({3, 7 * kDay});
  const Explanation answer = why(submit({8}).id);
  ASSERT_EQ(answer.suggestions.size(), 1U);
  EXPECT_EQ(answer.suggestions[0].value, "2");
}

TEST_F(AdviceTest, ASuggestedTimeLimitLeavesTimeToApplyIt) {
  s.host("n1", 4);
  reserve("n1", 20 * kHour + 37 * kMinute + 20, int64_t{8} * kHour);
  const Explanation answer = why(submit({1, 2 * kDay}).id);
  ASSERT_EQ(answer.suggestions.size(), 1U);
  EXPECT_EQ(answer.suggestions[0].value, "20h");
}

TEST_F(AdviceTest, AReasonNamesOnlyAQueueThatAdmitsTheJob) {
  s.host("c1", 4);
  s.host("g1", 4, 1000, {{"gpu", 2}});
  s.queue("default").hosts = "c1";
  s.queue("low").open = false;
  s.queue("debug").max_time_s = 15 * kMinute;
  s.queue("train").hosts = "g1";
  s.tell_queues();
  EXPECT_THAT(reason(submit({1, 4 * kHour, "default", "", {{"gpu", 1}}}).id),
              HasSubstr("queue 'train' has such hosts"));
}

}  // namespace
}  // namespace xce::sched
