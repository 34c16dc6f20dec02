// Rules of queues, reservations and GPUs that decide whether a job starts, and why it waits.
#include <gmock/gmock.h>

#include "scheduler/policy/policy_testutil.h"

namespace xce::sched {
namespace {

class JobRules : public testing::Test {
 protected:
  bool starts_a_job() {
    s_.tell();
    return !s_.round().empty();
  }
  Story s_;
};

TEST_F(JobRules, OnlyTheFrontOfAQueueWaitsForResources) {
  s_.host("h1", 1);
  for (JobId id = 1; id <= 3; ++id) s_.job(id);
  ASSERT_TRUE(starts_a_job());
  const auto last_reason = [this] {
    s_.now_ms += 60'000;
    return collect_reasons(&s_.view, s_.now_ms, {}, nullptr).back();
  };
  const PendReason reason = last_reason();
  ASSERT_EQ(reason.job, 3U);
  EXPECT_EQ(reason.why, Why::kPriority);
  s_.end(2, JobState::kKilled);
  EXPECT_EQ(last_reason().why, Why::kResources);
}

TEST_F(JobRules, ShardsMustFitOnOneCard) {
  s_.host("h1", 4, 1000, {{"gpu", 2}, {"shard", 8}});
  s_.job(1).spec.gres = std::vector<Gres>{{"shard", 6}};
  EXPECT_FALSE(starts_a_job());
  s_.job(2).spec.gres = std::vector<Gres>{{"shard", 3}};
  EXPECT_TRUE(starts_a_job());
}

TEST_F(JobRules, AJobAboveALoweredMaximumTimeWaits) {
  s_.host("h1", 4);
  s_.queue("default").max_time_s = 60;
  s_.job(1).spec.time_limit_s = 120;
  EXPECT_FALSE(starts_a_job());
  s_.job(2).spec.time_limit_s = 60;
  EXPECT_TRUE(starts_a_job());
}

TEST_F(JobRules, AReservationForAnAccountAdmitsItsSubAccounts) {
  s_.host("h1", 4);
  s_.account("dept");
  s_.account("students", "", 1, {}, "dept");
  Reservation reservation;
  reservation.name = "r";
  reservation.hosts = {"h1"};
  reservation.accounts = {"dept"};
  reservation.end_ms = s_.now_ms + 60'000;
  s_.view.put_reservation(reservation);
  s_.job(1).spec.account = std::string("students");
  EXPECT_TRUE(starts_a_job());
}

}  // namespace
}  // namespace xce::sched
