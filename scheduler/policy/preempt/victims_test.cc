// Which jobs are preempted: for limits, with the least harm, and on hosts with mixed cards.
#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <vector>

#include "scheduler/policy/scenario_testutil.h"

namespace xce::sched {
namespace {

using Ids = std::vector<JobId>;

class VictimsTest : public Scenario {
 protected:
  void limit_lab(uint32_t cpus) {
    account("lab", [cpus](Association& lab) { lab.quota.max_cpus = cpus; });
  }

  void requeue(JobId id) {
    Job& job = s.jobs.at(id);
    job.state = JobState::kPending;
    job.allocs.clear();
    job.start_ms = 0;
    s.tell(id);
    settle();
  }
};

TEST_F(VictimsTest, AJobPreemptsToFreeItsLimit) {
  s.host("h1", 8);
  s.host("h2", 8);
  limit_lab(8);
  const JobId overflow = run({8, kHour, "low", "lab"});
  const JobId id = submit({4, kHour, "default", "lab"}).id;
  settle();
  EXPECT_EQ(victims, Ids{overflow});
  EXPECT_FALSE(runs(id)) << "the victim counts until it has stopped";
  release_victims();
  EXPECT_TRUE(runs(id));
  EXPECT_FALSE(runs(overflow));
}

TEST_F(VictimsTest, OnlyJobsThatFreeTheLimitArePreempted) {
  s.host("h1", 8, 1000, {{"gpu", 4}});
  s.host("h2", 8);
  account("lab", [](Association& lab) { lab.quota.max_gpus = 1; });
  account("other", [](Association& /*other*/) {});
  const JobId with_gpu = run({1, kHour, "low", "lab", {{"gpu", 1}}});
  s.now_ms += 60'000;
  run({1, kHour, "low", "lab"});
  run({1, kHour, "low", "other", {{"gpu", 1}}});
  const JobId id = submit({1, kHour, "default", "lab", {{"gpu", 1}}}).id;
  release_victims();
  EXPECT_EQ(victims, Ids{with_gpu});
  EXPECT_TRUE(runs(id));
}

TEST_F(VictimsTest, AVictimDoesNotRetakeTheLimitWhileOthersStop) {
  s.host("h1", 16);
  limit_lab(4);
  const JobId first = run({2, kHour, "low", "lab"}), second = run({2, kHour, "low", "lab"});
  const JobId id = submit({4, kHour, "default", "lab"}).id;
  settle();
  requeue(first);
  EXPECT_FALSE(runs(first));
  requeue(second);
  EXPECT_TRUE(runs(id));
  EXPECT_EQ(victims.size(), 2U);
}

TEST_F(VictimsTest, NobodyIsPreemptedForALimitIfTheJobStillLacksHosts) {
  s.host("small", 2);
  s.host("large", 4);
  limit_lab(4);
  run({4}, "large");
  const JobId overflow = run({2, kHour, "low", "lab"});
  submit({4, kHour, "default", "lab"});
  settle();
  EXPECT_EQ(victims, Ids{});
  EXPECT_FALSE(is_leaving(*s.view.find(overflow)));
  EXPECT_EQ(s.view.running().of({Holder::kAccount, s.view.find(overflow)->key.account}).cpus, 2U);
}

TEST_F(VictimsTest, EachTaskOfAnArrayFreesItsPartOfALimit) {
  s.host("h1", 16);
  limit_lab(4);
  for (int i = 0; i < 4; ++i) run({1, kHour, "low", "lab"});
  const JobId first = submit_array({1, kHour, "default", "lab"}, 3);
  settle();
  EXPECT_EQ(victims.size(), 3U);
  release_victims();
  EXPECT_TRUE(runs(first + 2));
  EXPECT_EQ(victims.size(), 3U);
}

TEST_F(VictimsTest, AGuaranteedJobDoesNotFreeTheLimitThatAnOverdueJobKeeps) {
  OrderSettings order = s.view.order();
  order.overdue_after_s = kMinute;
  s.view.set_order(order);
  s.host("h1", 32);
  s.queue("default").max_cpus_per_user = 16;
  s.tell_queues();
  account("team", [](Association& team) { team.guaranteed_cpus = 1; });
  account("guest", [](Association& /*guest*/) {});
  for (int i = 0; i < 16; ++i) run({1, kHour, "default", "guest"});
  const JobId overdue = submit({12, kHour, "default", "team"}).id;
  settle();
  s.now_ms += 120'000;
  submit({1, kHour, "default", "team"});
  release_victims();
  EXPECT_EQ(victims, Ids{});
  EXPECT_FALSE(runs(overdue));
}

TEST_F(VictimsTest, GuaranteedCpusFreeNoLimitForAnExclusiveJobOnAHostWithGpus) {
  s.host("g1", 8, 1000, {{"gpu", 4}});
  s.queue("default").max_cpus_per_user = 8;
  s.tell_queues();
  account("team", [](Association& team) { team.guaranteed_cpus = 8; });
  account("guest", [](Association& /*guest*/) {});
  const JobId guest = run({8, kHour, "default", "guest"});
  submit({1, kHour, "default", "team"}).spec.exclusive = true;
  settle();
  EXPECT_EQ(victims, Ids{});
  submit({8, kHour, "default", "team"}).spec.priority = 1;
  settle();
  EXPECT_EQ(victims, Ids{guest}) << "a job that gets only CPUs may preempt";
}

TEST_F(VictimsTest, LeastHarmSparesAJobThatWouldNotRestart) {
  s.host("h1", 2);
  const JobId task = run({1, kHour, "low"});
  s.now_ms += 600'000;
  submit({1, kHour, "low"}, [](JobOptions& options) { options.never_again = true; });
  settle();
  s.now_ms += 1000;
  submit({1});
  settle();
  EXPECT_EQ(victims, Ids{task});
}

TEST_F(VictimsTest, LeastHarmKeepsAnAccountAtItsGuarantee) {
  s.host("h1", 4);
  s.host("h2", 4);
  s.host("h3", 1);
  for (const char* const name : {"team", "owner"}) {
    account(name, [](Association& one) { one.guaranteed_cpus = 4; });
  }
  account("guest", [](Association& /*guest*/) {});
  const JobId guest = run({4, kHour, "default", "guest"});
  s.now_ms += 600'000;
  run({4, kHour, "default", "team"});
  run({1, kHour, "default", "team"});
  submit({4, kHour, "default", "owner"});
  settle();
  EXPECT_EQ(victims, Ids{guest});
}

TEST_F(VictimsTest, MemoryDoesNotCountAgainstGuaranteedGpus) {
  s.host("g1", 8, 1000, {{"gpu", 4}});
  s.host("g2", 8, 1000, {{"gpu", 4}});
  account("team", [](Association& team) { team.guaranteed_gpus = 4; });
  account("guest", [](Association& /*guest*/) {});
  for (int i = 0; i < 8; ++i) run({1, kHour, "default", "guest", {{"gpu", 1}}});
  JobId last = 0;
  for (int i = 0; i < 4; ++i) {
    Job& job = submit({1, kHour, "default", "team", {{"gpu", 1}}});
    job.spec.memory_mb = 260;
    last = job.id;
  }
  release_victims();
  EXPECT_TRUE(runs(last));
}

TEST_F(VictimsTest, AVictimDoesNotRetakeTheOnlyTypeOfCardThatItsPreemptorMayUse) {
  s.host("g1", 8, 1000, {{"gpu:a", 3, {0, 1, 2}}, {"gpu:b", 1, {3}}});
  account("lab", [](Association& lab) { lab.max_gres = {{"gpu:b", 0}}; });
  Ids low;
  for (int i = 0; i < 3; ++i) low.push_back(run({1, kHour, "low", "", {{"gpu", 1}}}));
  const JobId id = submit({1, kHour, "default", "lab", {{"gpu", 3}}}).id;
  settle();
  for (const JobId victim : low) requeue(victim);
  EXPECT_TRUE(runs(id));
  EXPECT_EQ(victims.size(), 3U);
}

TEST_F(VictimsTest, GuaranteedCpusGiveAnExclusiveJobNoHostWithGpus) {
  s.host("g1", 4, 1000, {{"gpu", 4}});
  account("team", [](Association& team) { team.guaranteed_cpus = 4; });
  account("guest", [](Association& /*guest*/) {});
  const JobId guest = run({4, kHour, "default", "guest", {{"gpu", 4}}});
  submit({1, kHour, "default", "team"}).spec.exclusive = true;
  settle();
  EXPECT_EQ(victims, Ids{});
  submit({4, kHour, "default", "team"}).spec.priority = 1;
  settle();
  EXPECT_EQ(victims, Ids{guest}) << "a job that gets only CPUs may preempt";
}

TEST_F(VictimsTest, EachUrgentJobPreemptsOneHolderOfALicense) {
  s.host("h1", 8);
  s.license("solver", 3);
  const auto licensed = [](JobOptions& options) { options.licenses = {{"solver", 1}}; };
  for (int i = 0; i < 3; ++i) submit({1, kHour, "low"}, licensed);
  const JobId other = run({1, kHour, "low"});
  const JobId first = submit({1}, licensed), second = submit({1}, licensed);
  settle();
  EXPECT_EQ(victims.size(), 2U);
  EXPECT_FALSE(runs(first)) << "a victim holds its license until it has stopped";
  release_victims();
  EXPECT_TRUE(runs(first) && runs(second) && runs(other));
  EXPECT_EQ(victims.size(), 2U);
}

TEST_F(VictimsTest, AVictimThatLeavesInTimeReplacesACheaperOne) {
  s.host("h1", 2);
  const JobId quick = run({1, kHour, "low"});
  s.now_ms += 600'000;
  Recovery slow;
  slow.grace_s = 600;
  submit({1, kHour, "low"}).spec.recovery = slow;
  settle();
  s.view.put_reservation({"r", {"h1"}, 0, s.now_ms + 900'000, s.now_ms + 1'800'000, {"bob"}});
  submit({1, 10 * kMinute});
  settle();
  EXPECT_EQ(victims, Ids{quick});
}

}  // namespace
}  // namespace xce::sched
