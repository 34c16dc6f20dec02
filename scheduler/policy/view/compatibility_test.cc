// What the scheduler does differently for jobs and reservations with the compatibility 0.4.
#include <gmock/gmock.h>

#include "scheduler/policy/policy_testutil.h"

namespace xce::sched {
namespace {

class Meanings : public testing::TestWithParam<Compatibility> {
 protected:
  static bool is_04() { return GetParam() == Compatibility::k04; }
  Job& job(JobId id) {
    s_.job(id).compatibility = GetParam();
    return s_.jobs[id];
  }
  bool starts_a_job() {
    s_.tell();
    return !s_.round().empty();
  }
  Story s_;
};

TEST_P(Meanings, OfWhyBehindTheFrontOfAQueue) {
  s_.host("h1", 1);
  for (JobId id = 1; id <= 3; ++id) job(id);
  ASSERT_TRUE(starts_a_job());
  const auto last_reason = [this] {
    s_.now_ms += 60'000;
    return collect_reasons(&s_.view, s_.now_ms, {}, nullptr).back();
  };
  PendReason reason = last_reason();
  ASSERT_EQ(reason.job, 3U);
  EXPECT_EQ(reason.why, is_04() ? Why::kResources : Why::kPriority);
  EXPECT_EQ(reason.behind_others, is_04());
  s_.end(2, JobState::kKilled);
  reason = last_reason();
  EXPECT_EQ(reason.why, Why::kResources);
  EXPECT_FALSE(reason.behind_others);
}

TEST_P(Meanings, OfMoreShardsThanOneCardHas) {
  s_.host("h1", 4, 1000, {{"gpu", 2}, {"shard", 8}});
  job(1).spec.gres = std::vector<Gres>{{"shard", 6}};
  EXPECT_EQ(starts_a_job(), is_04());
  job(2).spec.gres = std::vector<Gres>{{"shard", 3}};
  EXPECT_EQ(starts_a_job(), !is_04());
}

TEST_P(Meanings, OfALoweredMaximumTime) {
  s_.host("h1", 4);
  s_.queue("default").max_time_s = 60;
  job(1).spec.time_limit_s = 120;
  EXPECT_EQ(starts_a_job(), is_04());
  job(2).spec.time_limit_s = 120;
  s_.jobs[2].slurm_rules = true;
  EXPECT_FALSE(starts_a_job());
}

TEST_P(Meanings, OfAReservationForAnAccount) {
  s_.host("h1", 4);
  s_.account("dept");
  s_.account("students", "", 1, {}, "dept");
  Reservation reservation;
  reservation.name = "r";
  reservation.hosts = {"h1"};
  reservation.accounts = {"dept"};
  reservation.end_ms = s_.now_ms + 60'000;
  reservation.compatibility = GetParam();
  s_.view.put_reservation(reservation);
  s_.job(1).spec.account = std::string("students");
  EXPECT_EQ(starts_a_job(), !is_04());
}

INSTANTIATE_TEST_SUITE_P(Both, Meanings, testing::Values(Compatibility::k04, Compatibility::k05));

}  // namespace
}  // namespace xce::sched
