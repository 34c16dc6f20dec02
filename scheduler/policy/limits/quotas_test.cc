// Limits of 0, inherited limits and budgets; dependencies on the first task of an array.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "scheduler/policy/policy_testutil.h"

namespace xce::sched {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

Policy lab_with_budget(const char* resource, uint64_t minutes, uint64_t used_s = 0) {
  Policy policy;
  policy.association.account = "lab";
  policy.association.budgets = {{resource, minutes}};
  policy.association.used = {{resource, used_s}};
  return policy;
}

Job& lab_job(Story* s, JobId id, uint32_t cpus, uint32_t minutes) {
  Job& job = s->job(id, cpus);
  job.spec.account = std::string("lab");
  job.spec.time_limit_s = minutes * 60;
  return job;
}

TEST(Budgets, CoverUsageRunningJobsAndTheWholeTimeLimit) {
  Story s;
  s.host("h1", 100);
  s.put(lab_with_budget("cpu", 100, 1200));
  lab_job(&s, 1, 4, 10);
  lab_job(&s, 2, 4, 11);
  lab_job(&s, 3, 4, 10);
  s.tell();
  EXPECT_THAT(s.round(), ElementsAre(1, 3));
  EXPECT_EQ(s.reason(2),
            "the cpu budget of account 'lab' is 100 minutes: 20 used, 80 reserved by running jobs, "
            "and this job needs 44");
  s.end(1);
  EXPECT_THAT(s.round(), IsEmpty());
  s.end(3);
  EXPECT_THAT(s.round(), ElementsAre(2));
}

TEST(Budgets, CountTheGpusOfAnExclusiveHost) {
  Story s;
  s.host("h1", 4, 1000, {{"gpu", 4}});
  s.put(lab_with_budget("gres/gpu", 10));
  lab_job(&s, 1, 4, 60).spec.exclusive = true;
  lab_job(&s, 2, 4, 60);
  s.tell();
  EXPECT_THAT(s.round(), ElementsAre(2));
}

TEST(Budgets, CountAFractionOfAGpuAsThatFraction) {
  Story s;
  s.host("h1", 4, 1000, {{"gpu", 1}});
  s.put(lab_with_budget("gres/gpu", 30));
  lab_job(&s, 1, 1, 60).spec.gres = std::vector<Gres>{{"gpu", 1, {}, 250'000}};
  s.tell();
  EXPECT_THAT(s.round(), ElementsAre(1));
}

TEST(Budgets, PerJobAreInheritedAndDoNotAddUp) {
  Story s;
  s.host("h1", 100);
  Policy lab;
  lab.association.account = "lab";
  lab.association.job_budgets = {{"cpu", 40}};
  s.put(lab);
  lab_job(&s, 1, 4, 10);
  lab_job(&s, 2, 4, 11);
  lab_job(&s, 3, 4, 10);
  lab_job(&s, 4, 1, 0);
  lab_job(&s, 5, 1, 1).spec.exclusive = true;
  s.tell();
  EXPECT_THAT(s.round(), ElementsAre(1, 3));
  EXPECT_EQ(s.reason(2), "account 'lab' allows 40 cpu minutes per job, and this job needs 44");
  EXPECT_THAT(s.reason(4), HasSubstr("requires a time limit"));
  s.end(1);
  s.end(3);
  EXPECT_THAT(s.round(), IsEmpty());
}

TEST(Quotas, OfAUserInAQueueReplaceTheirOwnAndCountApart) {
  Story s;
  s.host("h1", 100);
  Policy member;
  member.association = {"lab", lab_job(&s, 1, 1, 10).spec.user};
  member.association.quota.max_running = 1;
  s.put(member);
  for (const JobId id : {2, 3}) lab_job(&s, id, 1, 10);
  const std::string usual = lab_job(&s, 4, 1, 10).spec.queue;
  for (const JobId id : {5, 6}) lab_job(&s, id, 1, 10).spec.queue = "other";
  s.tell();
  EXPECT_THAT(s.round(), ElementsAre(1));
  member.association.queue_limits = {{usual, {3}}};
  s.put(member);
  EXPECT_THAT(s.round(), testing::UnorderedElementsAre(2, 3, 5));
  EXPECT_THAT(s.reason(4), HasSubstr("(3); this is the user's limit in queue '" + usual + "'"));
  EXPECT_THAT(s.reason(6), testing::Not(HasSubstr("in queue")));
  member.association.queue_limits.clear();
  s.put(member);
  s.end(5);
  EXPECT_THAT(s.round(), IsEmpty());
}

TEST(Budgets, BindTheDeepestSubAccount) {
  Story s;
  s.host("h1", 100);
  s.put(lab_with_budget("cpu", 10));
  Policy below;
  below.association.account = "lab";
  for (int depth = 2; depth <= 32; ++depth) {
    Association& of = below.association;
    of.parent = std::exchange(of.account, "d" + std::to_string(depth));
    s.put(below);
  }
  lab_job(&s, 1, 1, 11).spec.account = "d32";
  lab_job(&s, 2, 1, 9).spec.account = "d32";
  s.tell();
  EXPECT_THAT(s.round(), ElementsAre(2));
}

TEST(Budgets, CoverTheGracePeriod) {
  Story s;
  s.host("h1", 100);
  s.put(lab_with_budget("cpu", 4));
  Recovery recovery;
  recovery.grace_s = 120;
  lab_job(&s, 1, 2, 1).spec.recovery = recovery;
  lab_job(&s, 2, 1, 1).spec.recovery = recovery;
  lab_job(&s, 3, 1, 2);
  lab_job(&s, 4, 1, 1);
  s.tell();
  EXPECT_THAT(s.round(), ElementsAre(2, 4));
}

TEST(Budgets, StillCoverTheTimeThatHasPassedWhenATimeLimitIsLowered) {
  Story s;
  s.host("h1", 100);
  s.put(lab_with_budget("cpu", 100));
  lab_job(&s, 1, 1, 100);
  lab_job(&s, 2, 1, 21);
  lab_job(&s, 3, 1, 20);
  s.tell();
  EXPECT_THAT(s.round(), ElementsAre(1));
  s.now_ms += int64_t{80} * 60'000;
  EXPECT_THAT(s.round(), IsEmpty());
  s.jobs.at(1).spec.time_limit_s = 60;
  s.tell(1);
  EXPECT_THAT(s.round(), ElementsAre(3));
}

TEST(Budgets, ReserveWhatARunningJobPaysAfterItsQueueBecomesCheaper) {
  Story s;
  s.host("h1", 100);
  s.queue("default").billing_weights = "cpu=8";
  s.put(lab_with_budget("billing", 100));
  lab_job(&s, 1, 1, 10);
  s.tell();
  EXPECT_THAT(s.round(), ElementsAre(1));
  s.queue("default").billing_weights = "cpu=1";
  AttemptLog log;
  log.placed_weights = std::string("cpu=8");
  s.jobs.at(1).attempts = log;
  lab_job(&s, 2, 1, 21);
  lab_job(&s, 3, 1, 20);
  s.tell();
  EXPECT_THAT(s.round(), ElementsAre(3));
  EXPECT_THAT(s.reason(2), HasSubstr("100 reserved by running jobs"));
}

TEST(Dispatches, NameTheVersionOfTheJobAndTheNewestRule) {
  Story s;
  s.host("h1", 1);
  s.put(lab_with_budget("cpu", 4));
  const Index budget_index = s.revision;
  lab_job(&s, 1, 1, 1).version = 6;
  s.tell(1);
  const std::vector<Dispatch> dispatches = run_pass(&s.view, s.now_ms, {}).dispatches;
  ASSERT_EQ(dispatches.size(), 1U);
  EXPECT_EQ(dispatches[0].job_version, 7U);
  EXPECT_EQ(dispatches[0].rules_index, budget_index);
}

TEST(Budgets, PriceWholeHostsAndKeepNoneForAJobThatCannotPay) {
  Story s;
  s.host("h1", 16);
  s.queue("default").billing_weights = "cpu=2";
  s.put(lab_with_budget("billing", 100));
  lab_job(&s, 1, 1, 10).spec.exclusive = true;
  s.job(2).spec.time_limit_s = 60;
  s.tell();
  EXPECT_THAT(s.round(), ElementsAre(2));
  s.job(3);
  s.tell(3);
  EXPECT_THAT(s.round(), ElementsAre(3)) << "the host is not drained for job 1";
  EXPECT_THAT(s.reason(1), HasSubstr("this job needs 320"));
  s.end(2);
  s.end(3);
  EXPECT_EQ(first_startable(&s.view, s.now_ms), 0U);
}

TEST(ZeroLimits, AreInheritedAndStopOnlyJobsThatUseTheResource) {
  Story s;
  s.host("h1", 100, 1000, {{"gpu", 2}});
  Policy lab;
  lab.association.account = "lab";
  set_quota_limit(&lab.association.quota, &Quota::max_gpus, 0);
  set_quota_limit(&lab.association.user_defaults, &Quota::max_running, 0);
  s.put(lab);
  s.account("lab", "ann", 1, Quota{5});
  s.account("lab", "bob");
  lab_job(&s, 1, 1, 1).spec.gres = std::vector<Gres>{{"gpu", 1}};
  lab_job(&s, 2, 1, 1);
  lab_job(&s, 3, 1, 1).spec.user = "bob";
  s.tell();
  EXPECT_THAT(s.round(), ElementsAre(2));
}

TEST(FirstTaskOfAnArray, CanBeAwaitedWithoutTheOthers) {
  Story s;
  s.host("h1", 100);
  s.array(1, 2);
  s.job(3).spec.dependencies.push_back(Dependency{DependencyKind::kAfterOk, 1, 0, true});
  s.job(4).spec.dependencies.push_back(Dependency{DependencyKind::kAfterAny, 1});
  s.tell();
  for (const JobId id : s.view.tracker().take_unasked()) s.view.tracker().set_array_told(id);
  EXPECT_THAT(s.round(), ElementsAre(1, 2));
  s.end(1);
  EXPECT_THAT(s.round(), ElementsAre(3));
  s.end(2, JobState::kFailed);
  EXPECT_THAT(s.round(), ElementsAre(4));
}

}  // namespace
}  // namespace xce::sched
