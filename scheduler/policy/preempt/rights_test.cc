// Preemption by QOS and for guarantees, minimum run times, and the choice of victims.
#include "scheduler/policy/preempt/rights.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <random>

#include "scheduler/policy/policy_testutil.h"

namespace xce::sched {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

class RightsTest : public testing::Test {
 protected:
  void qos(const char* name, std::vector<std::string> preempts, uint32_t min_run_s = 0) {
    Policy policy;
    policy.kind = PolicyKind::kQos;
    policy.qos.name = name;
    policy.qos.preempts = std::move(preempts);
    policy.qos.min_run_s = min_run_s;
    s.put(policy);
  }
  void guarantee(const char* account, uint32_t cpus, uint32_t gpus = 0, const char* parent = "") {
    Policy policy;
    policy.association.account = account;
    policy.association.parent = parent;
    policy.association.guaranteed_cpus = cpus;
    policy.association.guaranteed_gpus = gpus;
    s.put(policy);
  }
  void submit(JobId id, uint32_t cpus, const char* qos, const char* account = "",
              uint32_t gpus = 0) {
    Job& job = s.options(id, cpus, [qos](JobOptions& o) { o.qos = qos; });
    job.spec.account = account;
    if (gpus != 0) job.spec.gres = {{"gpu", gpus}};
    s.tell(id);
  }
  // Runs a round, and requeues its victims at once.
  std::vector<JobId> victims() {
    const Plan result = run_pass(&s.view, s.now_ms);
    for (const Dispatch& dispatch : result.dispatches) s.accept(dispatch);
    std::vector<JobId> ids;
    for (const Eviction& eviction : result.evictions) {
      ids.push_back(eviction.job);
      words = eviction.reason;
      Job& job = s.jobs[eviction.job];
      job.state = JobState::kPending;
      job.allocs.clear();
      job.start_ms = 0;
      s.tell(job.id);
    }
    return ids;
  }

  Story s;
  std::string words;
};

TEST_F(RightsTest, AGuaranteeSparesAJobThatWasPreemptedThreeTimes) {
  s.host("h1", 4);
  guarantee("lab", 2);
  guarantee("other", 2);
  submit(1, 2, "", "lab");
  submit(2, 2, "", "lab");
  s.round();
  AttemptLog log;
  log.earlier.resize(3);
  for (Attempt& attempt : log.earlier) attempt.stop = StopCause::kPreempted;
  s.jobs[2].attempts = log;
  s.tell(2);
  submit(3, 2, "", "other");
  EXPECT_THAT(victims(), ElementsAre(1));  // of two equal jobs, the later one goes otherwise
}

TEST_F(RightsTest, AQosPreemptsOnlyThoseThatItLists) {
  s.host("h1", 2);
  qos("low", {});
  qos("other", {});
  qos("high", {"low"});
  submit(1, 1, "other");
  submit(2, 1, "low");
  s.round();
  submit(3, 1, "high");
  submit(4, 1, "high");
  EXPECT_THAT(victims(), ElementsAre(2));
  EXPECT_EQ(words, "preempted to make room for job 3 of QOS 'high'");
  EXPECT_THAT(s.round(), ElementsAre(3));
  EXPECT_THAT(victims(), IsEmpty());
}

TEST_F(RightsTest, TheLongerMinimumRunTimeOfQueueAndQosApplies) {
  s.host("h1", 1);
  s.queue("default").min_run_s = 30;
  s.tell_queues();
  qos("low", {}, 60);
  qos("high", {"low"});
  submit(1, 1, "low");
  s.round();
  submit(2, 1, "high");
  s.now_ms += 59'999;
  EXPECT_THAT(victims(), IsEmpty());
  s.now_ms += 1;
  EXPECT_THAT(victims(), ElementsAre(1));
}

TEST_F(RightsTest, TheVictimLosesTheLeastWorkSinceItsCheckpoint) {
  qos("low", {});
  qos("high", {"low"});
  for (JobId id = 1; id <= 3; ++id) {
    s.host("h" + std::to_string(id), 1);
    submit(id, 1, "low");
    s.round();
    s.now_ms += 100'000;
  }
  AttemptLog log;
  log.checkpoint_ms = s.now_ms - 10'000;
  s.jobs[2].attempts = log;
  s.tell(2);
  submit(4, 1, "high");
  EXPECT_THAT(victims(), ElementsAre(2));
  submit(5, 1, "high");
  EXPECT_THAT(victims(), ElementsAre(3));
}

TEST_F(RightsTest, AnOlderSmallJobGoesBeforeANewerOneThatWouldLoseMore) {
  s.host("h1", 9);
  qos("low", {});
  qos("high", {"low"});
  submit(1, 1, "low");
  s.round();
  s.now_ms += 100'000;
  submit(2, 8, "low");
  s.round();
  s.now_ms += 100'000;
  submit(3, 1, "high");
  EXPECT_THAT(victims(), ElementsAre(1));
}

TEST_F(RightsTest, BorrowedGpusAreTakenBackUpToTheGuarantee) {
  s.host("h1", 16, 1000, {{"gpu", 4}});
  guarantee("owner", 0, 2);
  s.account("group", "", 1, {}, "owner");
  for (JobId id = 1; id <= 4; ++id) submit(id, 1, "", "", 1);
  EXPECT_EQ(s.round().size(), 4U);
  for (JobId id = 5; id <= 7; ++id) submit(id, 1, "", "group", 1);
  EXPECT_EQ(victims().size(), 2U);
  EXPECT_THAT(words, HasSubstr("within the guarantee of account 'owner'"));
  EXPECT_THAT(s.round(), ElementsAre(5, 6));
  EXPECT_THAT(victims(), IsEmpty());
}

TEST_F(RightsTest, ARangeOfHostsCountsAgainstAGuaranteeOnlyUpToTheLimitOnHosts) {
  guarantee("lab", 2);
  guarantee("other", 0);
  for (JobId id = 1; id <= 4; ++id) {
    s.host("h" + std::to_string(id), 1);
    submit(id, 1, "", "other");
  }
  s.round();
  const auto limit_hosts = [this](uint32_t most) {
    s.queue("default").max_nodes = most;
    s.tell_queues();
  };
  JobSpec& spec = s.options(5, 1, [](JobOptions& o) { o.max_nodes = 4; }).spec;
  spec.account = "lab";
  spec.nodes = 2;
  s.tell(5);
  limit_hosts(3);
  EXPECT_THAT(victims(), IsEmpty());
  limit_hosts(2);
  EXPECT_EQ(victims().size(), 2U);
  EXPECT_THAT(s.round(), ElementsAre(5));
}

TEST_F(RightsTest, ARunningJobCountsWithAllItsHostsAfterTheirLimitIsLowered) {
  guarantee("lab", 2);
  for (const char* const name : {"h1", "h2", "h3"}) s.host(name, 1);
  s.options(1, 1, [](JobOptions& o) { o.max_nodes = 3; }).spec.account = "lab";
  s.tell(1);
  ASSERT_THAT(s.round(), ElementsAre(1));
  s.queue("default").max_nodes = 1;
  s.tell_queues();
  guarantee("other", 1);
  s.tell(1);
  submit(2, 1, "", "other");
  EXPECT_THAT(victims(), ElementsAre(1));
}

TEST_F(RightsTest, AGuaranteeProtectsJobsWithinItButNotThoseThatBorrow) {
  s.host("h1", 2);
  guarantee("owner", 1);
  qos("high", {"normal"});
  submit(1, 1, "", "owner");
  submit(2, 1, "", "owner");
  s.round();
  submit(3, 1, "high");
  submit(4, 1, "high");
  EXPECT_THAT(victims(), ElementsAre(2));
}

TEST_F(RightsTest, AJobReplacesProtectedJobsOfItsAccountOnlyWithinTheGuarantee) {
  s.host("h1", 3);
  guarantee("owner", 2);
  qos("high", {"normal"});
  submit(1, 2, "", "owner");
  s.round();
  submit(2, 3, "high", "owner");
  EXPECT_THAT(victims(), IsEmpty());
  s.end(2);
  submit(3, 2, "high", "owner");
  EXPECT_THAT(victims(), ElementsAre(1));
}

// Without new jobs, preemptions come to an end, whatever rights the jobs have against each other.
TEST_F(RightsTest, RightsNeverFormACycle) {
  std::mt19937_64 random(1);
  constexpr const char* kQos[] = {"", "mid", "high"};
  constexpr const char* kAccounts[] = {"", "dept", "group", "other"};
  for (const char* const name : {"h1", "h2", "h3"}) s.host(name, 4, 1000, {{"gpu", 2}});
  qos("mid", {"normal"});
  qos("high", {"mid"});
  guarantee("dept", 5, 3);
  guarantee("group", 2, 1, "dept");
  guarantee("other", 4, 2);
  size_t preempted = 0;
  for (JobId id = 1; id <= 4000; ++id) {
    submit(id, 1 + random() % 4, kQos[random() % 3], kAccounts[random() % 4], random() % 3);
    if (s.jobs.size() > 12) s.end(std::next(s.jobs.begin(), random() % 12)->first);
    for (size_t rounds = 0, last = 1; last != 0; ++rounds, preempted += last) {
      ASSERT_LT(rounds, 20U) << "after job " << id;
      s.now_ms += 1000;
      last = victims().size();
    }
  }
  EXPECT_GT(preempted, 200U);
}

}  // namespace
}  // namespace xce::sched
