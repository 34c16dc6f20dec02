// What one user may have, and that what he has done costs nobody else anything.
#include "controller/state/operations/site/limits.h"

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "controller/state/operations/commands/hosts.h"
#include "controller/state/testing/state_testutil.h"
#include "controller/state/tables/limit_table.h"
#include "controller/state/tables/submit_keys.h"
#include "model/types/size.h"

namespace xce::state {
namespace {

constexpr uint32_t kJobs = 1, kBytes = 2, kSessions = 4;

LimitControl limit(const std::string& user, uint32_t mask, uint64_t value) {
  LimitControl control;
  control.user = user;
  control.mask = mask;
  for (size_t i = 0; i < std::size(kLimitFields); ++i)
    if (mask & 1u << i) control.limits.*kLimitFields[i].value = value;
  return control;
}

JobSpec an_array(uint32_t tasks) {
  JobSpec spec = a_job();
  std::vector<uint32_t> indices;
  for (uint32_t i = 0; i < tasks; ++i) indices.push_back(i);
  spec.array = std::move(indices);
  return spec;
}

JobSpec a_large_job(size_t bytes) {
  JobSpec spec = a_job();
  auto body = std::make_shared<JobBody>();
  body->script = "#!/bin/sh\n" + std::string(bytes, '#');
  spec.body = body;
  return spec;
}

TEST(LimitsTest, ANewClusterHasSomeWithoutBeingTold) {
  const Cluster c;
  const State& state = c.state;
  EXPECT_GT(state.limits().of("alice").jobs, 0u);
  EXPECT_GT(state.limits().of("alice").bytes, 0u);
  EXPECT_GT(state.limits().of("alice").sessions, 0u);
  EXPECT_GT(state.limits().all().jobs, state.limits().of("alice").jobs);
}

TEST(LimitsTest, ARefusalSaysWhichLimitAndWhoCanRaiseIt) {
  Cluster c;
  EXPECT_EQ(c.says(root(), limit("", kJobs, 2)), "ok: ");
  EXPECT_TRUE(c.applied.limits_changed);
  EXPECT_EQ(c.run(alice(), a_job()).status, 0);
  EXPECT_FALSE(c.applied.limits_changed);
  EXPECT_EQ(c.run(alice(), a_job()).status, 0);
  EXPECT_EQ(c.says(alice(), a_job()), "BUSY: ");
  EXPECT_EQ(c.message(),
            "user alice has 2 queued or running jobs, so 1 more would be over the limit of 2: wait "
            "until some have ended, use one array instead of many jobs, or ask an administrator to "
            "raise it with 'xce limits set --user alice jobs=4'");
  EXPECT_EQ(c.run(bob(), a_job()).status, 0) << "his own share";
  c.control(alice(), JobAction::kKill, {1});
  EXPECT_EQ(c.run(alice(), a_job()).status, 0) << "what has ended counts no more";
}

TEST(LimitsTest, TasksCanBeCancelledUpToTwiceTheLimit) {
  Cluster c(since(kVersion08));
  c.run(root(), limit("", kJobs, 2));
  c.run(alice(), a_job());
  const JobId array = c.run(alice(), an_array(20)).job;
  const auto cancel = [&](JobId offset) {
    c.control(alice(), JobAction::kKill, {array + offset});
    return c.applied.results.at(0).status;
  };
  EXPECT_EQ(cancel(3), 0);
  EXPECT_EQ(cancel(6), 0);
  EXPECT_EQ(cancel(9), E_XCE_BUSY);
}

TEST(LimitsTest, AnAdministratorIsBoundByWhatHoldsForAllAlone) {
  Cluster c;
  c.run(root(), limit("", kJobs, 1));
  c.run(root(), limit("*", kJobs, 3));
  for (int i = 0; i < 3; ++i) EXPECT_EQ(c.run(root(), a_job()).status, 0);
  EXPECT_EQ(c.says(root(), a_job()), "BUSY: ");
  EXPECT_TRUE(absl::StartsWith(c.message(), "all users together have 3 queued or running jobs"))
      << c.message();
  EXPECT_TRUE(absl::StrContains(c.message(), "'xce limits set --all jobs=6'")) << c.message();
}

TEST(LimitsTest, APersonForWhomTheApiserverAsksIsThatPerson) {
  Cluster c;
  c.run(root(), limit("", kJobs, 1));
  Identity person = alice();  // what apply_person makes of a request on her behalf
  person.name = "api1";
  EXPECT_EQ(c.run(person, a_job()).status, 0);
  EXPECT_EQ(c.says(person, a_job()), "BUSY: ");
}

TEST(LimitsTest, BytesAreScriptEnvironmentAndFields) {
  Cluster c;
  c.run(root(), limit("alice", kBytes, 1 << 20));
  EXPECT_EQ(c.run(alice(), a_large_job(900'000)).status, 0);
  EXPECT_EQ(c.says(alice(), a_large_job(900'000)), "BUSY: ");
  EXPECT_TRUE(absl::StrContains(c.message(), "'xce limits set --user alice bytes=")) << c.message();
  const std::vector<LimitUse> uses = c.state.limit_use("alice");
  ASSERT_EQ(uses.size(), 2u);
  EXPECT_EQ(uses[0].used.jobs, 1u);
  EXPECT_NEAR(uses[0].used.bytes, 900'000, 2000);
  EXPECT_EQ(uses[1].user, kAllUsers);
  EXPECT_EQ(uses[1].used.bytes, uses[0].used.bytes);
  EXPECT_EQ(c.run(bob(), a_large_job(900'000)).status, 0);
}

TEST(LimitsTest, TasksOfAnArrayHaveOneScript) {
  Cluster c;
  JobSpec spec = a_large_job(100'000);
  spec.array = an_array(50).array;
  const size_t before = c.state.limit_use("alice")[0].used.bytes;
  ASSERT_EQ(c.run(alice(), spec).status, 0);
  EXPECT_LT(c.state.limit_use("alice")[0].used.bytes - before, 150'000u);
  c.control(alice(), JobAction::kKill, {1}, 0, true);
  EXPECT_EQ(c.state.limit_use("alice")[0].used.bytes, 0u);
}

TEST(LimitsTest, WhatIsRequeuedCountsAgain) {
  Cluster c;
  c.run(alice(), a_job());
  c.control(alice(), JobAction::kKill, {1});
  c.run(root(), limit("", kJobs, 1));
  EXPECT_EQ(c.run(alice(), a_job()).status, 0);
  EXPECT_EQ(c.control(alice(), JobAction::kRequeue, {1}), "BUSY: ");
  EXPECT_EQ(c.control(root(), JobAction::kRequeue, {1}), "ok: job 1 PENDING");
}

TEST(LimitsTest, AUsersOwnGoBeforeWhatHoldsForEveryUser) {
  Cluster c;
  c.run(root(), limit("alice", kJobs, 7));
  c.run(root(), limit("", kJobs | kSessions, 5));
  EXPECT_EQ(c.state.limits().of("alice").jobs, 7u);
  EXPECT_EQ(c.state.limits().of("alice").sessions, 5u) << "nothing of her own was set for these";
  EXPECT_EQ(c.state.limits().of("bob").jobs, 5u);
  c.run(root(), limit("alice", 0, 0));
  EXPECT_EQ(c.state.limits().of("alice").jobs, 5u);
  c.run(root(), limit("", 0, 0));
  EXPECT_EQ(c.state.limits().of("alice").jobs, kFirstLimits.jobs);
}

TEST(LimitsTest, ManySubmitKeysOfOneUserEndNobodyElses) {
  SubmitKeys keys;
  const auto once = [&](const std::string& user, const std::string& key, int64_t now_ms) {
    JobSpec spec = a_job();
    spec.user = user;
    spec.submit_key = key;
    keys.add(spec, 1, 1);
    keys.job_removed(spec, 1, now_ms);
  };
  once("ann", "nightly", 1000);  // before all the others
  for (size_t i = 0; i < kMaxOrphans + 5; ++i) once("eve", std::to_string(i), 2000);
  keys.expire(3000);
  EXPECT_NE(keys.find("ann", "nightly"), nullptr);
  EXPECT_EQ(keys.find("eve", "0"), nullptr);
  EXPECT_NE(keys.find("eve", std::to_string(kMaxOrphans)), nullptr);
}

// What a worker says of its host is kept by all controllers.
TEST(LimitsTest, AHostTellsOnlySoMuchOfItself) {
  Cluster c;
  EXPECT_EQ(c.join_host("n1", 4, 1000, 1, {{std::string(kMaxHostBytes, 'x'), 1}}), "INVALID: ");
  EXPECT_EQ(c.join_host("n1", 4), "ok: host n1 UP 0/4");
  EXPECT_EQ(
      c.says(a_daemon(Role::kWorker, "n1"), UpdateResvals{{{std::string(kMaxHostBytes, 'x'), 1}}}),
      "INVALID: ");
}

TEST(LimitsTest, OnlyAdministratorsChangeThem) {
  Cluster c;
  EXPECT_EQ(c.says(alice(), limit("alice", kJobs, 0)), "PERM: ");
  EXPECT_EQ(c.says(root(), limit("alice", kAllLimits + 1, 5)), "INVALID: ");
  EXPECT_EQ(c.says(root(), limit(std::string(300, 'a'), kJobs, 5)), "INVALID: ");
}

}  // namespace
}  // namespace xce::state
