#include "scheduler/policy/explain/reasons.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>

#include "model/codes/scheduler.h"
#include "scheduler/policy/order/order.h"
#include "scheduler/policy/pass/pass.h"
#include "scheduler/policy/policy_testutil.h"
#include "scheduler/policy/scenario_testutil.h"

namespace xce::sched {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;

TEST(Reasons, NoHost) {
  Story s;
  s.job(1);
  s.tell();
  EXPECT_EQ(s.reason(1), "no host has joined the cluster, or all hosts were lost");
  s.host_state("h1", 4, HostState::kDrained);
  EXPECT_EQ(s.reason(1), "no host is accepting jobs: 1 host drained");
}

TEST(Reasons, MemoryReadsAsItWasRequested) {
  Story s;
  s.host("h1", 8, 22897);
  s.job(1).spec.memory_mb = 900 * 1024;
  s.job(2).spec.memory_mb = 1536 * 1024;
  s.job(3).spec.memory_mb = 1100 * 1024;
  s.job(4).spec.memory_mb = 22898;
  s.job(5).spec.memory_mb = 30925;  // --memory 30.2G
  s.tell();
  EXPECT_EQ(s.reason(1), "no host has 900G of memory (the largest has 22.3G)");
  EXPECT_THAT(s.reason(2), HasSubstr("has 1.5T of"));
  EXPECT_THAT(s.reason(3), HasSubstr("has 1100G of"));
  EXPECT_THAT(s.reason(4), HasSubstr("has 22898M of"));
  EXPECT_THAT(s.reason(5), HasSubstr("has 30.2G of"));
}

TEST(Reasons, Impossible) {
  Story s;
  s.host("h1", 8, 1000);
  s.job(1, 64);
  s.job(2).spec.memory_mb = 5000;
  s.job(3).spec.gres = {{"gpu", 2}};
  s.job(4).spec.nodes = 3;
  s.tell();
  EXPECT_EQ(s.reason(1), "no host has 64 cpus (the largest has 8)");
  EXPECT_EQ(s.reason(2), "no host has 5000M of memory (the largest has 1000M)");
  EXPECT_EQ(s.reason(3), "no host has 2 gpu (the largest has 0)");
  EXPECT_EQ(s.reason(4), "needs 3 hosts with 1 cpu: only 1 is available");
}

TEST(Reasons, BusyAndInLine) {
  Story s;
  s.host("h1", 8);
  s.job(1, 6);
  s.job(2, 4);
  s.job(3, 1);
  s.tell();
  s.round();
  EXPECT_EQ(s.reason(2), "waiting for 4 free cpus; the most available on one host is 2");
  EXPECT_EQ(s.reason(3), "free hosts are reserved for job 2, which is ahead in the queue");
}

TEST(Reasons, TheFirstInLineIsToldWhenItStartsAtTheLatest) {
  Story s;
  s.now_ms = 1'796'034'840'000;  // 2026-11-30 10:34 UTC
  s.host("h1", 8);
  s.job(1, 6).spec.time_limit_s = 1000;
  s.job(2, 4).spec.time_limit_s = 60;
  s.job(3, 4).spec.time_limit_s = 60;  // of the same kind, and not the first
  s.tell();
  s.round();
  EXPECT_EQ(s.reason(2),
            "waiting for 4 free cpus; the most available on one host is 2; next in line, "
            "starts by 10:52 UTC at the latest, unless a job gets ahead of it");
  EXPECT_EQ(s.reason(3), "waiting for 4 free cpus; the most available on one host is 2");
}

TEST(Reasons, OnlyTheFrontOfEachQueueWaitsForResources) {
  Story s;
  s.host("h1", 1);
  for (JobId id = 1; id <= 5; ++id) s.job(id);
  s.jobs[2].array_id = s.jobs[3].array_id = 2;
  s.jobs[5].spec.queue = "x";
  s.tell();
  ASSERT_THAT(s.round(), ElementsAre(1));
  EXPECT_EQ(s.why(2), Why::kResources);
  EXPECT_EQ(s.why(3), Why::kResources);
  EXPECT_EQ(s.why(4), Why::kPriority);
  EXPECT_EQ(s.why(5), Why::kResources);
}

TEST(Reasons, AJobThatLostItsPlaceWaitsBetweenOlderAndNewerJobs) {
  Story s;
  s.host("h1", 1);
  for (JobId id = 1; id <= 5; ++id) s.job(id);
  s.jobs[2].array_id = s.jobs[3].array_id = 2;
  AttemptLog log;
  log.behind_job = 4;
  s.jobs[2].attempts = log;
  s.tell();
  ASSERT_THAT(s.round(), ElementsAre(1));
  EXPECT_EQ(s.why(3), Why::kResources);
  EXPECT_EQ(s.why(2), Why::kPriority);
  std::vector<JobId> listed;
  for (const InLine& job : first_in_line(s.view, s.now_ms, 9)) listed.push_back(job.id);
  EXPECT_THAT(listed, ElementsAre(3, 4, 2, 5));
  s.host("h2", 4);
  EXPECT_EQ(s.round(), listed);
}

TEST(Reasons, TheHostsOfAQueueAreDrained) {
  Story s;
  s.host("h1", 1);
  s.host_state("h2", 1, HostState::kDrained);
  s.queue("default").hosts = "h2";
  s.job(1);
  s.job(2);
  s.tell();
  EXPECT_EQ(s.reason(1), "too few hosts of queue 'default' are accepting jobs: 0 of 1");
  EXPECT_TRUE(s.coded_reason(2).is(code::kHostsUnavailableBehindJobs));
  EXPECT_EQ(s.why(2), Why::kNoHost);
}

TEST(Reasons, JobsWaitWhileTheyExceedTheLimitsOfTheirQueue) {
  Story s;
  s.host("h1", 8);
  s.host("h2", 8);
  s.queue("default").max_time_s = 60;
  s.queue("default").max_nodes = 1;
  s.job(1).spec.time_limit_s = 61;
  s.job(2).spec.nodes = 2;
  s.job(3).spec.time_limit_s = 60;
  s.job(4).spec.time_limit_s = 61;
  AttemptLog log;
  log.admin_time_limit = true;
  s.jobs[4].attempts = log;
  s.tell();
  EXPECT_THAT(s.round(), ElementsAre(3, 4));
  EXPECT_EQ(s.reason(1), "the job needs a time limit of 60 s or less to run in queue 'default'");
  EXPECT_EQ(s.reason(2), "a job may have at most 1 host in queue 'default'");
  s.queue("default").max_time_s = s.queue("default").max_nodes = 0;
  s.tell_queues();
  EXPECT_THAT(s.round(), ElementsAre(1, 2));
}

TEST(Reasons, HaveCodesAndArguments) {
  Story s;
  s.host("h1", 8);
  s.queue("x").max_running = 1;
  s.job(1, 6).spec.queue = "x";
  s.jobs[1].spec.time_limit_s = 1000;
  s.job(2).spec.queue = "x";
  s.job(3, 4).spec.time_limit_s = 60;
  s.job(4, 64);
  s.tell();
  s.round();
  EXPECT_TRUE(s.coded_reason(2).is(code::kAtRunningJobLimit));
  EXPECT_THAT(s.coded_reason(2).arguments(), ElementsAre("queue", "x", "1"));
  EXPECT_THAT(s.reason(3), testing::Not(HasSubstr("; next in line"))) << "job 2 may go first";
  EXPECT_TRUE(s.coded_reason(3).is(code::kWaitingForCpus));
  EXPECT_EQ(argument_of(s.coded_reason(3), "available"), "2");
  EXPECT_TRUE(s.coded_reason(4).is(code::kNoHostHasCpus));
  EXPECT_EQ(argument_of(s.coded_reason(4), "largest"), "8");
}

TEST(Reasons, AreNotRepeatedWhenTheControllerDropsTheCode) {
  Story s;
  s.host("h1", 8);
  s.job(1, 64);
  s.tell();
  const std::vector<PendReason> sent = collect_reasons(&s.view, s.now_ms, {}, nullptr);
  ASSERT_EQ(sent.size(), 1U);
  s.jobs[1].reason = sent[0].reason.text();
  s.jobs[1].why = sent[0].why;
  s.tell(1);
  EXPECT_TRUE(collect_reasons(&s.view, s.now_ms + 60'000, {}, nullptr).empty());
}

TEST(Reasons, BlockedJobsTakeTurnsWhenAPassCannotExamineAll) {
  Story s;
  for (JobId id = 1; id <= 3; ++id)
    s.options(id, 1, [&s](JobOptions& options) { options.begin_ms = s.now_ms + 3'600'000; });
  s.tell();
  ReasonLimits limits;
  limits.max_unready = 1;
  for (JobId id = 1; id <= 3; ++id) {
    const std::vector<PendReason> sent = collect_reasons(&s.view, s.now_ms, limits, nullptr);
    ASSERT_EQ(sent.size(), 1U);
    EXPECT_EQ(sent[0].job, id);
    s.view.stale_reasons().insert(1);
  }
}

TEST(Reasons, TimesInWords) {
  const int64_t now_ms = 1'796'034'840'000;
  EXPECT_EQ(utc_words(now_ms, now_ms), "10:34 UTC");
  EXPECT_EQ(utc_words(now_ms + 1, now_ms), "10:35 UTC");
  EXPECT_EQ(utc_words(now_ms + 48'300'000, now_ms), "23:59 UTC");
  EXPECT_EQ(utc_words(now_ms + 48'300'001, now_ms), "2026-12-01 00:00 UTC");
  EXPECT_EQ(utc_words(now_ms + 86'400'000, now_ms), "2026-12-01 10:34 UTC");
  EXPECT_EQ(utc_words(1'835'438'340'000, now_ms), "2028-02-29 11:59 UTC");
}

TEST(Reasons, HeldStoppedAndLimits) {
  Story s;
  s.host("h1", 8);
  s.queue("x").active = false;
  s.queue("default").max_running = 1;
  s.job(1).state = JobState::kHeld;
  s.job(2).spec.queue = "x";
  s.job(3);
  s.job(4);
  s.tell();
  s.round();
  EXPECT_EQ(explain_unready(s.view, *s.view.find(1)).words, "held by its owner");
  EXPECT_EQ(s.reason(1), "");  // the controller says it itself, and who did it
  EXPECT_EQ(s.reason(2), "queue 'x' is stopped");
  EXPECT_EQ(s.reason(4), "queue 'default' already runs as many jobs as its limit allows (1)");
}

TEST(Reasons, ToldOnceAndRarelyRepeated) {
  Story s;
  s.host("h1", 8);
  s.job(1, 6);
  s.job(2, 4);
  s.tell();
  s.round();
  EXPECT_EQ(collect_reasons(&s.view, s.now_ms, {}, nullptr).size(), 1u);
  EXPECT_EQ(collect_reasons(&s.view, s.now_ms, {}, nullptr).size(), 0u);
  s.host("h2", 8);  // the number changes, the kind does not
  s.job(9, 5).state = JobState::kRunning;
  s.jobs[9].allocs = {{"h2", 5, 0, {}}};
  s.tell(9);
  EXPECT_EQ(collect_reasons(&s.view, s.now_ms + 1000, {}, nullptr).size(), 0u);
  EXPECT_EQ(collect_reasons(&s.view, s.now_ms + 20'000, {}, nullptr).size(), 1u);
}

TEST(Reasons, AMillionJobsCostNoMoreThanTheFirstThousand) {
  Story s;
  s.host("h1", 1);
  for (JobId id = 1; id <= 5000; ++id) s.job(id);
  s.tell();
  s.round();
  s.now_ms += 10'000;
  size_t told = 0, passes = 0;
  bool far = false;
  bool more = true;
  while (more && passes++ < 100) {
    const auto items = collect_reasons(&s.view, s.now_ms, {}, &more);
    EXPECT_LE(items.size(), 256u);
    told += items.size();
    for (const PendReason& item : items)
      far |= item.reason == "waiting behind more than 250 other jobs in queue 'default'";
  }
  EXPECT_EQ(told, 4999u);  // everybody is told something, once
  EXPECT_TRUE(far);
}

// Not only the first ones, however many wait and however alike they are.
TEST(Reasons, EveryWaitingJobIsToldOne) {
  for (const JobId waiting : {300, 700, 3000}) {
    Story s;
    s.host("h1", 1);
    for (JobId id = 1; id <= waiting + 1; ++id) s.job(id).spec.priority = id % 7 == 0 ? 1 : 0;
    s.tell();
    ASSERT_EQ(s.round().size(), 1u);
    std::set<JobId> told;
    for (int pass = 0; pass < 30; ++pass)
      for (const PendReason& item : collect_reasons(&s.view, s.now_ms += 3000, {}, nullptr))
        if (!item.reason.empty()) told.insert(item.job);
    EXPECT_EQ(told.size(), waiting);
  }
}

class ObstaclesTest : public Scenario {
 protected:
  // The lab's only A100 and the only T4 are in use.
  void expect_limit_and_busy_cards() {
    account("lab", [](Association& lab) { lab.max_gres = {{"gpu:a100", 1}}; });
    run({1, kDay, "default", "lab", {{"gpu:a100", 1}}});
    run({1, kHour, "default", "", {{"gpu:t4", 1}}});
    const JobId any = submit({1, kHour, "default", "lab", {{"gpu", 1}}}).id;
    const JobId typed = submit({1, kHour, "default", "lab", {{"gpu:a100", 1}}}).id;
    settle();
    const std::string limit =
        "with this job added, running jobs would exceed the limit of gres/gpu:a100=1 for account "
        "'lab' (1 requested)";
    EXPECT_EQ(s.reason(any),
              limit + "; it also waits for other hosts or GPUs that its limits cover");
    EXPECT_EQ(s.reason(typed), limit);
  }

  void reserve_daily(const std::string& name, uint32_t from_s, uint32_t until_s) {
    Reservation reservation;
    reservation.name = name;
    reservation.hosts = {"n1"};
    reservation.users = {"bob"};
    reservation.start_ms = s.now_ms + int64_t{from_s} * 1000;
    reservation.end_ms = s.now_ms + int64_t{until_s} * 1000;
    reservation.repeat = Repetition::kDaily;
    s.view.put_reservation(reservation);
  }

  std::string reason_with_time_limit(uint32_t time_s) {
    const JobId id = submit({1, time_s}).id;
    settle();
    return s.reason(id);
  }
};

TEST_F(ObstaclesTest, ALimitOnOneTypeMentionsTheCardsOfOtherHosts) {
  s.host("n1", 8, 1000, {{"gpu:a100", 2}});
  s.host("n2", 8, 1000, {{"gpu:t4", 1}});
  expect_limit_and_busy_cards();
}

TEST_F(ObstaclesTest, ALimitOnOneTypeMentionsTheOtherCardsOfAHost) {
  s.host("n1", 8, 1000, {{"gpu:a100", 2}, {"gpu:t4", 1}});
  expect_limit_and_busy_cards();
}

TEST_F(ObstaclesTest, SaysThatATimeLimitFitsNoGapBetweenReservations) {
  const std::string remark = "; the job fits no gap between the repeating reservations of host n1";
  s.host("n1", 8);
  reserve_daily("night", 2 * kHour, 10 * kHour);
  EXPECT_THAT(reason_with_time_limit(16 * kHour), Not(HasSubstr(remark)));
  EXPECT_THAT(reason_with_time_limit(17 * kHour), HasSubstr(remark));
  EXPECT_THAT(reason_with_time_limit(0), HasSubstr(remark));
  reserve_daily("noon", 17 * kHour, 18 * kHour);
  EXPECT_THAT(reason_with_time_limit(7 * kHour), Not(HasSubstr(remark)));
  EXPECT_THAT(reason_with_time_limit(9 * kHour), HasSubstr(remark));
}

}  // namespace
}  // namespace xce::sched
