#include "scheduler/policy/preempt/preempt.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "scheduler/policy/policy_testutil.h"

namespace xce::sched {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

class Preempt : public testing::Test {
 protected:
  Preempt() {
    s.queue("low").priority = -1;
    s.queue("low").preemptible = true;
    s.queue("default");
    s.queue("high").priority = 5;
  }
  void add(JobId id, const std::string& queue, uint32_t cpus = 1) {
    s.job(id, cpus).spec.queue = queue;
  }
  // Who is asked to go in a round in which nobody starts.
  std::vector<JobId> evicted() {
    const Plan result = run_pass(&s.view, s.now_ms);
    EXPECT_TRUE(result.dispatches.empty());
    std::vector<JobId> ids;
    for (const Eviction& eviction : result.evictions) {
      EXPECT_EQ(eviction.attempt, s.jobs[eviction.job].attempt);
      ids.push_back(eviction.job);
      words = eviction.reason;
    }
    return ids;
  }
  // The evicted job has been stopped.
  void requeued(JobId id) {
    Job& job = s.jobs[id];
    job.state = JobState::kPending;
    job.allocs.clear();
    job.start_ms = 0;
    s.tell(id);
  }

  Story s;
  std::string words;
};

TEST_F(Preempt, NobodyIsStoppedForAJobThatWouldNotFitAfterTheNotice) {
  s.host("h1", 1);
  s.queue("low").preempt_notice_s = 150;
  add(1, "low");
  s.tell();
  s.round();
  Reservation reservation;
  reservation.name = "r";
  reservation.hosts = {"h1"};
  reservation.users = {"someone"};
  reservation.start_ms = s.now_ms + 200'000;
  reservation.end_ms = s.now_ms + 900'000;
  s.view.put_reservation(reservation);
  add(2, "high");
  s.jobs[2].spec.time_limit_s = 100;
  s.tell(2);
  EXPECT_THAT(evicted(), IsEmpty());
  s.jobs[2].spec.time_limit_s = 40;
  s.tell(2);
  EXPECT_THAT(evicted(), ElementsAre(1));
}

TEST_F(Preempt, AVictimDoesNotReturnToTheRoomThatIsBeingMade) {
  s.host("h1", 1);
  s.host("h2", 1);
  for (const JobId id : {1, 2}) {
    add(id, "low");
    s.jobs[id].spec.time_limit_s = 10;  // short enough for backfill
  }
  s.tell();
  s.round();
  add(3, "high");
  s.jobs[3].spec.nodes = 2;
  s.tell(3);
  EXPECT_THAT(evicted(), ElementsAre(1, 2));
  requeued(1);
  for (const Backfill backfill : {Backfill::kEasy, Backfill::kConservative}) {
    PassOptions limits;
    limits.backfill = backfill;
    EXPECT_THAT(s.round(limits), IsEmpty());
  }
  requeued(2);
  EXPECT_THAT(s.round(), ElementsAre(3));
}

TEST_F(Preempt, TasksTakeTheCheapestHostThatIsLargeEnough) {
  s.host("large", 16);
  s.host("medium", 4);
  s.host("small", 1);
  s.queue("high").max_nodes = 1;
  for (const auto& [id, cpus] : {std::pair(1, 16), std::pair(2, 4)}) {
    add(id, "low", cpus);
    s.tell();
    s.round();
    s.now_ms += 60'000;
  }
  s.options(3, 1, [](JobOptions& o) { o.tasks = 4; }).spec.queue = "high";
  s.tell(3);
  EXPECT_THAT(evicted(), ElementsAre(2));
}

TEST_F(Preempt, OneUsersLimitOnHostsDoesNotKeepAnotherFromPreempting) {
  for (const char* const name : {"h1", "h2"}) s.host(name, 4);
  Quota quota;
  quota.max_nodes = 1;
  s.account("lab");
  s.account("lab", "ann", 1, quota);
  s.account("lab", "bob");
  for (const JobId id : {1, 2}) add(id, "low", 4);
  s.tell();
  s.round();
  for (const JobId id : {3, 4})
    s.options(id, 1, [](JobOptions& o) { o.tasks = 8; }).spec.account = "lab";
  s.jobs[4].spec.user = "bob";
  s.tell();
  EXPECT_THAT(evicted(), ElementsAre(1, 2));
}

TEST_F(Preempt, AJobThatIsPreemptedAgainAndAgainWaitsEverLonger) {
  s.host("h1", 1);
  add(1, "low");
  AttemptLog log;
  for (const int64_t delay_s : {0, 0, 1, 2, 4, 8, 16, 32, 64, 64}) {
    Attempt& attempt = log.earlier.emplace_back();
    attempt.stop = StopCause::kPreempted;
    attempt.start_ms = attempt.end_ms = s.now_ms;
    s.jobs[1].attempts = log;
    requeued(1);
    if (delay_s != 0) {
      s.now_ms += delay_s * 1000 - 1;
      EXPECT_THAT(s.round(), IsEmpty()) << delay_s;
      s.now_ms += 1;
    }
    EXPECT_THAT(s.round(), ElementsAre(1)) << delay_s;
  }
  log.earlier.back().end_ms = s.now_ms;  // this attempt ran for a minute
  s.jobs[1].attempts = log;
  requeued(1);
  EXPECT_THAT(s.round(), ElementsAre(1));
}

TEST_F(Preempt, APreemptibleJobStillUsesWhatIsNotClaimed) {
  s.host("h1", 4);
  add(1, "low", 3);
  s.tell();
  s.round();
  add(2, "high", 2);
  s.tell(2);
  EXPECT_THAT(evicted(), ElementsAre(1));
  add(3, "low");
  s.tell(3);
  EXPECT_THAT(s.round(), ElementsAre(3));
}

TEST_F(Preempt, TheNewestOfTheLowestGivesWayOnce) {
  s.host("h1", 3);
  add(1, "low");
  s.tell();
  s.round();
  s.now_ms += 1000;
  add(2, "low");
  add(3, "default");
  s.tell();
  EXPECT_THAT(s.round(), ElementsAre(3, 2));
  s.now_ms += 1000;
  add(4, "high");
  s.tell(4);
  EXPECT_THAT(evicted(), ElementsAre(2));
  EXPECT_EQ(words, "preempted to make room for job 4 of queue 'high'");
  EXPECT_THAT(evicted(), IsEmpty());  // it is on its way
  requeued(2);
  EXPECT_THAT(s.round(), ElementsAre(4));
  EXPECT_THAT(evicted(), IsEmpty());  // the evicted one evicts nobody
}

TEST_F(Preempt, NobodyGivesWayToAnEqualNorWithoutPermission) {
  s.host("h1", 2);
  s.queue("low2").priority = -1;
  add(1, "low");
  add(2, "default");
  s.tell();
  s.round();
  add(3, "low2");
  add(4, "high", 2);  // would need the place of job 2, too
  s.tell();
  EXPECT_THAT(evicted(), IsEmpty());
}

TEST_F(Preempt, NoMoreThanIsNeeded) {
  s.host("h1", 4);
  s.host("h2", 4);
  add(1, "low", 1);
  add(2, "low", 3);
  add(3, "low", 4);
  s.tell();
  s.round();
  add(4, "high", 3);
  s.tell();
  EXPECT_THAT(evicted(), ElementsAre(2));
}

TEST_F(Preempt, SeveralWaitingJobsHaveRoomMadeAtOnce) {
  s.host("h1", 4);
  for (JobId id = 1; id <= 4; ++id) add(id, "low");
  s.tell();
  s.round();
  for (JobId id = 5; id <= 7; ++id) add(id, "high");
  s.tell();
  EXPECT_EQ(evicted().size(), 3u);
  EXPECT_THAT(evicted(), IsEmpty());
}

TEST_F(Preempt, SeveralHostsAndHostsForOneselfAlone) {
  for (const char* name : {"h1", "h2", "h3"}) s.host(name, 2);
  for (JobId id = 1; id <= 6; ++id) add(id, "low");
  s.tell();
  s.round();
  add(7, "high");
  s.jobs[7].spec.exclusive = true;
  s.jobs[7].spec.nodes = 2;
  s.tell();
  EXPECT_EQ(evicted().size(), 4u);
}

TEST_F(Preempt, AnEvictionThatWasRefusedIsTriedAnew) {
  s.host("h1", 1);
  add(1, "low");
  s.tell();
  s.round();
  add(2, "high");
  s.tell(2);
  EXPECT_THAT(evicted(), ElementsAre(1));
  s.view.undo_eviction(1, 1);
  EXPECT_THAT(evicted(), ElementsAre(1));
}

TEST_F(Preempt, NobodyGoesForTheRoomThatAnEpilogIsAboutToFree) {
  s.host("h1", 2);
  add(1, "default");
  add(2, "low");
  s.tell();
  ASSERT_THAT(s.round(), ElementsAre(1, 2));
  AttemptLog log;
  log.completing_ms = s.now_ms;
  s.jobs[1].attempts = log;
  add(3, "high");
  s.tell();
  EXPECT_THAT(evicted(), IsEmpty());
  s.end(1);
  EXPECT_THAT(s.round(), ElementsAre(3));
}

}  // namespace
}  // namespace xce::sched
