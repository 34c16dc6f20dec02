// What a promise keeps for its job: cards, limits, CPUs beside a reservation, and victims.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "absl/strings/str_cat.h"
#include "scheduler/policy/scenario_testutil.h"

namespace xce::sched {
namespace {

class PromisesTest : public Scenario {
 protected:
  void reserve_cpus(uint32_t cpus) {
    Reservation reservation;
    reservation.name = "r";
    reservation.hosts = {"n1"};
    reservation.cpus = cpus;
    reservation.users = {"bob"};
    reservation.start_ms = s.now_ms;
    reservation.end_ms = s.now_ms + int64_t{30} * kDay * 1000;
    s.view.put_reservation(reservation);
  }
  void reserve_host(uint32_t from_s, uint32_t until_s, Repetition repeat = Repetition::kNone) {
    Reservation reservation;
    reservation.name = "r";
    reservation.hosts = {"n1"};
    reservation.users = {"bob"};
    reservation.start_ms = s.now_ms + int64_t{from_s} * 1000;
    reservation.end_ms = s.now_ms + int64_t{until_s} * 1000;
    reservation.repeat = repeat;
    s.view.put_reservation(reservation);
  }
  // Whether `waiting` starts when `running` has ended.
  bool starts_after(JobId running, JobId waiting) {
    settle();
    s.end(running);
    release_victims();
    return runs(waiting);
  }
};

TEST_F(PromisesTest, APromiseCountsOnVictimsAfterAReservation) {
  s.host("n1", 8);
  s.host("n2", 8);
  run({4, 9 * kHour, "low"}, "n1");
  run({8, 9 * kHour, "low"}, "n2");
  Reservation reservation;
  reservation.name = "r";
  reservation.hosts = {"n2"};
  reservation.users = {"bob"};
  reservation.start_ms = s.now_ms + int64_t{kHour} * 1000;
  reservation.end_ms = s.now_ms + int64_t{3} * kHour * 1000;
  s.view.put_reservation(reservation);
  submit({8, 5 * kHour}).spec.nodes = 2;
  const JobId longer = submit({4, 6 * kHour}).id, shorter = submit({4, 2 * kHour}).id;
  settle();
  EXPECT_FALSE(runs(longer));
  EXPECT_TRUE(runs(shorter));
}

TEST_F(PromisesTest, ALaterJobTakesTheCardsThatAreNotPromised) {
  s.host("n1", 8, 1000, {{"gpu:a100", 2}, {"gpu:t4", 2}});
  const JobId brief = run({1, kMinute, "default", "", {{"gpu:a100", 1}}});
  const JobId first = submit({1, kHour, "default", "", {{"gpu:a100", 2}}}).id;
  run({1, kDay, "default", "", {{"gpu", 1}}});
  EXPECT_TRUE(starts_after(brief, first));
}

TEST_F(PromisesTest, ReservedCpusAreNotSpare) {
  for (const auto& [running_cpus, cpus] : {std::pair(4U, 6U), {4U, 4U}}) {
    s.host("n1", 8);
    reserve_cpus(2);
    const JobId brief = run({running_cpus, kMinute});
    const JobId first = submit({cpus}).id;
    const JobId other = submit({2, kDay}).id;
    EXPECT_TRUE(starts_after(brief, first));
    EXPECT_EQ(runs(other), cpus == 4);
    for (const JobId id : {first, other}) s.end(id);
  }
}

TEST_F(PromisesTest, ReservedCpusDoNotStopPreemption) {
  s.host("n1", 8);
  reserve_cpus(2);
  run({6, kDay, "low"});
  const JobId id = submit({2}).id;
  settle();
  EXPECT_FALSE(runs(id));  // on the reserved CPUs
  release_victims();
  EXPECT_TRUE(runs(id));
}

TEST_F(PromisesTest, AJobMayReplaceAVictimOnAPromisedHost) {
  s.host("n1", 8, 1000, {{"gpu", 1}});
  const JobId with_gpu = run({2, 4 * kHour, "default", "", {{"gpu", 1}}});
  run({6, kDay, "low"});
  const JobId first = submit({2, 4 * kHour, "default", "", {{"gpu", 1}}}).id;
  const JobId second = submit({4, 8 * kHour}).id;
  release_victims();
  EXPECT_TRUE(runs(second));
  EXPECT_TRUE(starts_after(with_gpu, first));
}

class BackfillModesTest : public PromisesTest, public testing::WithParamInterface<Backfill> {
 protected:
  BackfillModesTest() { limits.backfill = GetParam(); }
};
INSTANTIATE_TEST_SUITE_P(Promises, BackfillModesTest,
                         testing::Values(Backfill::kShortest, Backfill::kConservative));

TEST_P(BackfillModesTest, APromiseCountsOnVictimsBeforeAReservation) {
  s.host("n1", 8);
  reserve_host(48 * kHour, 56 * kHour);
  run({4, 47 * kHour, "low"});
  const JobId brief = run({2, kMinute});
  const JobId first = submit({8, kDay}).id;
  submit({2, 30 * kHour});
  EXPECT_TRUE(starts_after(brief, first));
}

TEST_P(BackfillModesTest, APromiseCountsOnVictimsInALaterGapOfAReservation) {
  s.host("n1", 8);
  s.host("n2", 8);
  run({8, 5 * kDay, "low"}, "n1");
  run({4, 5 * kDay, "low"}, "n2");
  run({2, 3 * kHour}, "n2");
  reserve_host(2 * kHour, 4 * kHour, Repetition::kDaily);
  submit({8}).spec.nodes = 2;
  const JobId longer = submit({2, 5 * kHour}).id;
  settle();
  EXPECT_FALSE(runs(longer));
  run({2, 3 * kHour + 30 * kMinute});
}

TEST_P(BackfillModesTest, APromiseCountsOnPreemption) {
  s.host("n1", 8);
  run({2, kDay, "low"});
  const JobId brief = run({2, kMinute});
  const JobId first = submit({8}).id;
  submit({2, 4 * kHour});
  s.end(run({2, kMinute}));
  EXPECT_TRUE(starts_after(brief, first));
}

TEST_P(BackfillModesTest, APromiseIncludesItsPartOfALimit) {
  s.host("n1", 8);
  s.host("n2", 3);
  account("a", [](Association& a) { a.quota.max_cpus = 9; });
  const JobId brief = run({4, kMinute});
  const JobId first = submit({8, kHour, "default", "a"}).id;
  run({1, kDay, "default", "a"});
  const JobId excess = submit({1, kDay, "default", "a"}).id;
  settle();
  EXPECT_FALSE(runs(excess));
  EXPECT_TRUE(starts_after(brief, first));
}

TEST_F(PromisesTest, AMemberLeavesTheHostsOfAReservationToAJobThatWaitsForIt) {
  for (const char* const name : {"n1", "n2", "n3"}) s.host(name, 4);
  Reservation reservation;
  reservation.name = "course";
  reservation.hosts = {"n1", "n2"};
  reservation.users = {"ann"};
  reservation.start_ms = s.now_ms + 60'000;
  reservation.end_ms = reservation.start_ms + 7'200'000;
  s.view.put_reservation(reservation);
  const JobId named = submit({4}, [](JobOptions& o) { o.reservation = "course"; });
  s.jobs[named].spec.nodes = 2;
  EXPECT_EQ(s.host_of(run({4, kDay})), "n3");
  s.now_ms += 60'000;
  settle();
  EXPECT_TRUE(runs(named));
}

TEST_P(BackfillModesTest, AShortJobBackfillsUnderALimitThatIsPromisedWhole) {
  s.host("n1", 8);
  account("a", [](Association& a) { a.quota.max_cpus = 8; });
  const JobId before = run({4, kDay});
  const JobId first = submit({8, kHour, "default", "a"}).id;
  s.end(run({1, kMinute, "default", "a"}));
  EXPECT_TRUE(starts_after(before, first));
}

TEST_P(BackfillModesTest, JobsThatLeaveALimitFreeAtThePromisedTimeBackfill) {
  s.host("n1", 8);
  s.host("n2", 4);
  account("a", [](Association& a) { a.quota.max_cpus = 12; });
  const JobId before = run({4, kHour, "default", "a"}, "n1");
  const JobId first = submit({8, kHour, "default", "a"}).id;
  run({4, kDay, "default", "a"});
  EXPECT_TRUE(starts_after(before, first));
}

TEST_F(PromisesTest, AnExclusiveJobHasAPromiseIfItsLimitCoversAHostByThen) {
  s.host("n1", 4);
  account("a", [](Association& a) { a.quota.max_cpus = 4; });
  const JobId before = run({1, kHour, "default", "a"});
  const JobId first = submit({1, kHour, "default", "a"}).id;
  s.jobs[first].spec.exclusive = true;
  const JobId later = submit({1, kDay}).id;
  settle();
  EXPECT_FALSE(runs(later));
  EXPECT_TRUE(starts_after(before, first));
}

TEST_F(PromisesTest, PreemptorsTogetherLeaveAPromisedLimitFree) {
  s.host("n1", 8);
  for (const char* const name : {"n2", "n3"}) {
    s.host(name, 2);
    run({2, kDay, "low"}, name);
  }
  account("a", [](Association& a) { a.quota.max_cpus = 10; });
  const JobId before = run({8});
  const JobId first = submit({8, kHour, "default", "a"}).id;
  submit_array({2, kDay, "default", "a"}, 2);
  release_victims();
  EXPECT_EQ(victims.size(), 1U);
  EXPECT_TRUE(starts_after(before, first));
}

TEST_F(PromisesTest, ASearchForVictimsDoesNotCostAnotherQueueItsPromise) {
  limits.depth = 20;
  for (int i = 0; i < 10; ++i) {
    const std::string name = absl::StrCat("a", i);
    s.host(name, 4);
    run({2, kDay, "low"}, name);
    run({2}, name);
  }
  s.host("b1", 8);
  s.queue("a").hosts = "a[0-9]";
  s.queue("b").hosts = "b1";
  s.tell_queues();
  const JobId before = run({4, kHour, "b"});
  submit({4, kHour, "a"});
  const JobId large = submit({8, kHour, "b"}).id;
  submit({4, kDay, "b"});
  EXPECT_TRUE(starts_after(before, large));
}

TEST_P(BackfillModesTest, APromiseCountsOnAVictimThatWouldEndBeforeTheJob) {
  s.host("n1", 8);
  run({2, kDay, "low"});
  const JobId brief = run({2, kMinute});
  const JobId first = submit({8, 2 * kDay}).id;
  submit({2, 4 * kHour});
  EXPECT_TRUE(starts_after(brief, first));
}

TEST_F(PromisesTest, APromiseDoesNotCountOnRoomThatIsMadeForAnEarlierJob) {
  s.host("n1", 4);
  s.host("n2", 4);
  s.queue("late").priority = -5;
  s.tell_queues();
  run({4, kDay, "low"}, "n1");
  const JobId before = run({2}, "n2");
  submit({4, kDay});
  const JobId second = submit({4, kHour, "late"}).id;
  submit({2, kDay, "late"});
  EXPECT_TRUE(starts_after(before, second));
}

TEST_F(PromisesTest, APromiseIsForCardsThatTheLimitsCover) {
  s.host("g1", 8, 1000, {{"gpu:a", 1, {0}}, {"gpu:b", 1, {1}}});
  account("lab", [](Association& lab) { lab.max_gres = {{"gpu:b", 0}}; });
  const JobId before = run({1, kHour, "default", "", {{"gpu:a", 1}}});
  const JobId first = submit({4, kHour, "default", "lab", {{"gpu", 1}}}).id;
  run({4, 30 * kMinute});
  submit({3, kDay});
  submit({2, kDay});
  s.end(first + 1);
  EXPECT_TRUE(starts_after(before, first));
}

TEST_F(PromisesTest, GuaranteedJobsLeaveAnOverdueJobOfTheirAccountItsPartOfALimit) {
  s.host("n1", 32);
  account("a", [](Association& a) {
    a.quota.max_cpus = 8;
    a.guaranteed_cpus = 4;
  });
  const JobId before = run({2, kHour, "default", "a"});
  const JobId large = submit({8, kHour, "default", "a"}).id;
  settle();
  s.now_ms += int64_t{kHour} * 1000;
  submit({2, kHour, "default", "a"});
  EXPECT_TRUE(starts_after(before, large));
}

class LimitedPromiseTest : public Scenario {
 protected:
  // The wide job has a promise, and a short job of its user has filled the limit.
  LimitedPromiseTest() {
    s.host("h1", 4);
    s.host("h2", 4);
    s.queue("capped").max_running_per_user = 2;
    s.tell_queues();
    first = run({1, kHour, "capped"}, "h1");
    wide = submit({4, kHour, "capped"}).id;
    s.jobs.at(wide).spec.nodes = 2;
    too_long = submit({1, 7 * kDay}).id;
    brief = run({1, 10 * kMinute, "capped"});
  }

  JobId first = 0, wide = 0, too_long = 0, brief = 0;
};

TEST_F(LimitedPromiseTest, HoldsWhileAJobThatBackfillsFillsTheLimit) {
  EXPECT_FALSE(runs(too_long));
  s.view.claims().clear();  // as in a new scheduler
  settle();
  EXPECT_FALSE(runs(too_long));
  s.end(brief);
  s.end(first);
  settle();
  EXPECT_TRUE(runs(wide));
}

TEST_F(PromisesTest, AJobThatWaitsOnlyForItsLimitKeepsNoHosts) {
  s.host("h1", 4);
  s.queue("capped").max_running = 1;
  s.tell_queues();
  run({1, kHour, "capped"});
  submit({3, kHour, "capped"});
  run({3, kDay});
}

TEST_F(PromisesTest, APromiseOutlastsItsLimitIfTheHostsAreFreeEarly) {
  s.host("h1", 4);
  s.host("h2", 1);
  s.queue("capped").max_running = 1;
  s.tell_queues();
  const JobId first = run({2}, "h1");
  const JobId large = submit({4, kHour, "capped"}).id;
  const JobId brief = run({1, 10 * kMinute, "capped"}, "h2");
  submit({4, kDay});
  s.end(first);
  settle();
  s.end(brief);
  settle();
  EXPECT_TRUE(runs(large));
}

TEST_P(BackfillModesTest, ShortJobsPassAJobWhoseStartIsUnknownUntilItIsKnown) {
  s.host("h1", 4);
  s.host("h2", 4);
  const JobId endless = run({1, 0}, "h1");
  Job& wide = submit({4});
  wide.spec.nodes = 2;
  const JobId too_long = submit({1, 2 * kHour}).id, brief = run({1, kHour});
  EXPECT_FALSE(runs(too_long));
  s.now_ms += 60'000;
  s.end(endless);
  const JobId late = submit({1, kHour}).id;
  settle();
  EXPECT_FALSE(runs(late));
  s.end(brief);
  settle();
  EXPECT_TRUE(runs(wide.id));
}

TEST_P(BackfillModesTest, AJobWithTwoQueuesKeepsOnlyItsEarlierPromise) {
  for (const bool is_first_earlier : {true, false}) {
    const std::string a = is_first_earlier ? "a" : "c", b = is_first_earlier ? "b" : "d";
    for (const std::string& name : {a, b}) {
      s.host(name, 4);
      s.queue(name).hosts = name;
    }
    s.tell_queues();
    const std::string &soon = is_first_earlier ? a : b, &late = is_first_earlier ? b : a;
    run({2, kHour, soon});
    run({2, 10 * kHour, late});
    submit({4, kHour, a}, [&](JobOptions& options) { options.queues = {a, b}; });
    const JobId delaying = submit({2, kDay, soon}).id;
    run({2, kDay, late});
    EXPECT_FALSE(runs(delaying));
  }
}

TEST_P(BackfillModesTest, AJobWithAMinimumTimeGetsTheWholeGap) {
  s.host("h1", 4);
  run({2, kHour});
  submit({4});
  submit({1, kDay}, [](JobOptions& options) { options.min_time_s = 2 * kHour; });
  const JobId id = submit({1, kDay}, [](JobOptions& options) { options.min_time_s = kMinute; });
  s.tell();
  const Plan plan = run_pass(&s.view, s.now_ms, limits);
  ASSERT_EQ(plan.dispatches.size(), 1U);
  EXPECT_EQ(plan.dispatches[0].job, id);
  EXPECT_EQ(plan.dispatches[0].time_limit_s, kHour);
  EXPECT_EQ(s.view.jobs().latest_end_ms(*s.view.find(id)), s.now_ms + int64_t{kHour} * 1000);
}

}  // namespace
}  // namespace xce::sched
