#include "scheduler/policy/order/ranking.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "scheduler/policy/order/order.h"
#include "scheduler/policy/policy_testutil.h"

namespace xce::sched {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

class RankingTest : public testing::Test {
 protected:
  Job& job(JobId id, uint32_t cpus, uint32_t limit_s, const char* user = "ann") {
    Job& job = s.job(id, cpus);
    job.spec.time_limit_s = limit_s;
    job.spec.user = user;
    return job;
  }
  std::vector<JobId> line() {
    s.tell();
    s.view.set_order(order);
    std::vector<JobId> ids;
    for (const InLine& job : first_in_line(s.view, s.now_ms, 100)) ids.push_back(job.id);
    return ids;
  }
  void qos(const char* name, int32_t priority) {
    Policy policy;
    policy.kind = PolicyKind::kQos;
    policy.qos.name = name;
    policy.qos.priority = priority;
    s.put(policy);
  }

  Story s;
  OrderSettings order;
};

TEST_F(RankingTest, TheShortestJobBackfillsFirstButDoesNotDelayTheFirst) {
  s.host("h1", 4);
  job(1, 3, 100);
  job(2, 4, 1000);
  job(3, 1, 90);
  job(4, 1, 10);
  s.tell();
  EXPECT_THAT(s.round(), ElementsAre(1, 4));
  s.now_ms += 11'000;
  s.end(4);
  EXPECT_THAT(s.round(), IsEmpty());
}

TEST_F(RankingTest, AnOverdueJobKeepsNoQuotaFromAnEarlierJobThatBackfills) {
  Policy single;
  single.kind = PolicyKind::kQos;
  single.qos.name = "single";
  single.qos.all.max_running = 1;
  s.put(single);
  s.host("h1", 4);
  job(1, 3, 100);
  job(2, 4, 1000);
  JobOptions options;
  options.qos = "single";
  job(4, 4, 1000).spec.options = options;
  s.tell();
  order.overdue_after_s = 1;
  s.view.set_order(order);
  s.now_ms += 2000;
  // It is not overdue itself, so it waits for the shorter jobs, and job 4 has its turn meanwhile.
  Job& released = job(3, 1, 10);
  released.spec.options = options;
  released.eligible_ms = s.now_ms;
  s.tell();
  EXPECT_THAT(s.round(), ElementsAre(1, 3));
}

TEST_F(RankingTest, AHigherPriorityBackfillsBeforeAShorterJob) {
  s.host("h1", 4);
  job(1, 3, 100).spec.priority = 2;
  job(2, 4, 100).spec.priority = 2;
  job(3, 1, 10);
  job(4, 1, 90).spec.priority = 1;
  s.tell();
  EXPECT_THAT(s.round(), ElementsAre(1, 4));
}

TEST_F(RankingTest, SmallJobsGoFirstUntilAJobHasWaitedAsLongAsTheBacklogTakes) {
  order.smallest_first = true;
  s.host("h1", 4, 1000, {{"gpu", 1}});
  job(1, 4, 100);
  s.now_ms += 119'000;
  job(2, 1, 60);
  job(3, 2, 10);  // together 480 CPU seconds
  EXPECT_THAT(line(), ElementsAre(3, 2, 1));
  s.now_ms += 1000;
  EXPECT_THAT(line(), ElementsAre(1, 3, 2));
  job(4, 1, 1000).spec.gres = {{"gpu", 1}};
  s.now_ms += 500'000;
  EXPECT_THAT(line(), ElementsAre(3, 2, 1, 4));
  order.overdue_after_s = 600;
  EXPECT_THAT(line(), ElementsAre(1, 3, 2, 4));
}

TEST_F(RankingTest, SmallestFirstLearnsWhoseJobsEndEarly) {
  order.smallest_first = true;
  s.host("h1", 1);
  job(1, 1, 1000, "bob");
  s.tell();
  s.round();
  job(2, 1, 500);
  job(3, 1, 1000, "bob");
  EXPECT_THAT(line(), ElementsAre(2, 3));
  s.now_ms += 10'000;
  s.end(1);
  EXPECT_THAT(line(), ElementsAre(3, 2));
}

TEST_F(RankingTest, AgeOutweighsAQosOnlyWithWeights) {
  s.host("h1", 4);
  qos("half", 5);
  qos("top", 10);
  job(1, 1, 10);
  s.now_ms += 60'000;
  s.options(2, 1, [](JobOptions& o) { o.qos = "half"; });
  s.options(3, 1, [](JobOptions& o) { o.qos = "top"; });
  EXPECT_THAT(line(), ElementsAre(3, 2, 1));
  order.weights.age = order.weights.qos = 1000;
  order.weights.max_age_s = 100;
  EXPECT_THAT(line(), ElementsAre(3, 1, 2));
  EXPECT_EQ(first_in_line(s.view, s.now_ms, 3)[1].standing.negated_priority, -600);
  EXPECT_THAT(s.round(), ElementsAre(3, 1, 2));
}

TEST_F(RankingTest, WeighsSizeAndQueueBelowThePriorityOfQueues) {
  s.host("h1", 10);
  s.queue("default").priority_factor = 1;
  s.queue("favored").priority_factor = 10;
  s.queue("low").priority = -1;
  job(1, 10, 10).spec.queue = "low";
  job(2, 1, 10);
  job(3, 8, 10);
  job(4, 1, 10).spec.queue = "favored";
  order.weights.size = 1000;
  EXPECT_THAT(line(), ElementsAre(3, 2, 4, 1));
  order.weights.queue = 1000;
  EXPECT_THAT(line(), ElementsAre(4, 3, 2, 1));
  order.weights.favor_small = true;
  EXPECT_THAT(line(), ElementsAre(4, 2, 3, 1));
}

TEST_F(RankingTest, GpusCountForFairShareAlsoAfterARestart) {
  s.view.set_fair_share(3'600'000);
  s.host("h1", 64, 1000, {{"gpu", 8}});
  LedgerPage page;
  page.now_ms = s.now_ms;
  page.rows.push_back({"", "ann", "default", {{"billing", 100}, {"gres/gpu", 800}}});
  page.rows.push_back({"", "bob", "default", {{"billing", 400}}});
  s.view.usage().put_ledger(page);
  EXPECT_NEAR(s.view.usage_of("ann", s.now_ms), 100 + 8 * 800, 1);
  job(1, 1, 10);
  job(2, 1, 10, "bob");
  EXPECT_THAT(line(), ElementsAre(2, 1));
  order.weights.fair_share = 1000;
  EXPECT_THAT(line(), ElementsAre(2, 1));
  s.jobs[1].spec.priority = 501;  // more than the difference between the two users
  EXPECT_THAT(line(), ElementsAre(1, 2));
}

TEST_F(RankingTest, ARunningJobIsChargedForItsGpus) {
  s.view.set_fair_share(3'600'000'000);
  s.host("h1", 64, 1000, {{"gpu", 8}});
  job(1, 1, 0).spec.gres = {{"gpu", 2}};
  s.tell();
  s.round();
  EXPECT_NEAR(s.view.usage_of("ann", s.now_ms + 10'000), 10 * (1 + 2 * 8), 1);
}

TEST_F(RankingTest, AJobWithSeveralQueuesStartsOnceInTheFirstThatHasRoom) {
  s.host("a", 1);
  s.host("b", 1);
  s.host("c", 1);
  s.queue("first").hosts = "a";
  s.queue("second").hosts = "b,c";
  for (const JobId id : {1, 2})
    s.options(id, 1, [](JobOptions& o) { o.queues = {"first", "second"}; }).spec.queue = "first";
  s.tell();
  const std::vector<Dispatch> starts = run_pass(&s.view, s.now_ms).dispatches;
  ASSERT_EQ(starts.size(), 2U);
  EXPECT_EQ(starts[0].allocs[0].host, "a");
  EXPECT_EQ(starts[1].queue, "second");
  s.view.roll_back(2, 1, 0);
  s.end(1);
  EXPECT_THAT(s.round(), ElementsAre(2));
  EXPECT_EQ(s.host_of(2), "a");
}

TEST_F(RankingTest, AJobWaitsWhileItExceedsALoweredMaximumTime) {
  s.host("h1", 1);
  s.queue("default").max_time_s = 600;
  job(1, 1, 30'000);
  s.tell();
  EXPECT_THAT(s.round(), IsEmpty());
  EXPECT_EQ(s.why(1), Why::kQueueLimit);
  s.queue("default").max_time_s = 30'000;
  s.tell_queues();
  EXPECT_THAT(s.round(), ElementsAre(1));
}

}  // namespace
}  // namespace xce::sched
