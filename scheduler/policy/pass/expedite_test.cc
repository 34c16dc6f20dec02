#include "scheduler/policy/pass/expedite.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "scheduler/policy/policy_testutil.h"

namespace xce::sched {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

// Job 9 ran on n1, n3 and n4, and has lost n1. Job 1 is older, and fits any host.
class Expedite : public testing::TestWithParam<Backfill> {
 protected:
  Expedite() {
    limits.backfill = GetParam();
    s.queue("default");
    s.queue("low").priority = -1;
    s.queue("low").preemptible = true;
    s.host_state("n1", 4, HostState::kUnreachable);
    s.host("n3", 4);
    s.host("n4", 4);
    s.tell_queues();
  }
  void requeue() {
    Job& job = s.job(9, 4);
    job.spec.nodes = 3;
    job.attempt = 1;
    Recovery recovery;
    recovery.expedite = true;
    job.spec.recovery = std::move(recovery);
    AttemptLog log;
    log.kept_hosts = "n[3-4]";
    Attempt& last = log.earlier.emplace_back();
    last.stop = StopCause::kHostLost;
    last.host_count = 3;
    last.end_ms = s.now_ms;
    job.attempts = std::move(log);
    s.job(1, 4).spec.time_limit_s = 10;
    s.tell(9);
    s.tell(1);
  }
  // Fills n2 with a job of this queue.
  void occupy_n2(const std::string& queue) {
    s.host("n2", 4);
    Job& job = s.job(5, 4);
    job.spec.queue = queue;
    job.spec.time_limit_s = 100;
    s.accept(Dispatch{5, 1, {Alloc{"n2", 4}}});
  }

  Story s;
  PassOptions limits;
};

TEST_P(Expedite, KeepsItsHostsAndGetsAReplacementFirst) {
  s.host("n0", 4);
  s.host("n2", 4);
  requeue();
  EXPECT_THAT(s.round(limits), ElementsAre(9, 1));
  EXPECT_EQ(s.tasks_of(9), "n3:1 n4:1 n0:1");
}

TEST_P(Expedite, WaitsForItsTurnOnceItHasUsedItsTimeLimit) {
  s.host("n2", 4);
  requeue();
  Job& job = s.jobs[9];
  job.spec.time_limit_s = 10;
  AttemptLog log = job.attempts;
  log.expedited_ms = 10'000;
  job.attempts = std::move(log);
  s.tell(9);
  EXPECT_THAT(s.round(limits), ElementsAre(1));
}

TEST_P(Expedite, NoOtherJobStartsOnItsHostsWhileItWaits) {
  occupy_n2("default");
  requeue();
  EXPECT_THAT(s.round(limits), IsEmpty());
  EXPECT_EQ(first_startable(&s.view, s.now_ms), 0u);
  s.end(5);
  EXPECT_THAT(s.round(limits), ElementsAre(9));
}

TEST_P(Expedite, PreemptsForAReplacement) {
  occupy_n2("low");
  requeue();
  const Plan result = run_pass(&s.view, s.now_ms, limits);
  EXPECT_THAT(result.dispatches, IsEmpty());
  ASSERT_EQ(result.evictions.size(), 1u);
  EXPECT_EQ(result.evictions[0].job, 5u);
  EXPECT_THAT(result.evictions[0].reason.text(), testing::HasSubstr("job 9"));
}

TEST_P(Expedite, ReleasesItsHostsIfNoReplacementComes) {
  requeue();
  EXPECT_THAT(s.round(limits), IsEmpty());
  s.now_ms += kKeepHostsMs;
  EXPECT_THAT(s.round(limits), ElementsAre(1));
}

TEST_P(Expedite, ObeysTheLimitsOfItsQueue) {
  s.host("n2", 4);
  s.queue("default").max_cpus_per_user = 8;
  s.tell_queues();
  requeue();
  EXPECT_THAT(s.round(limits), ElementsAre(1));
}

INSTANTIATE_TEST_SUITE_P(Backfills, Expedite,
                         testing::Values(Backfill::kEasy, Backfill::kConservative));

}  // namespace
}  // namespace xce::sched
