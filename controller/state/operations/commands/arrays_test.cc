// The waiting tasks of an array are one record (docs/internals/storage.md): what it costs,
// and how single tasks leave it.
#include <cstdint>

#include "controller/state/operations/commands/submit.h"
#include "controller/state/snapshot.h"
#include "controller/state/testing/state_testutil.h"

namespace xce::state {
namespace {

JobSpec array_of(uint32_t tasks) {
  JobSpec spec = a_job({"./work"});
  for (uint32_t i = 0; i < tasks; ++i) spec.array.push_back(10 * i);
  return spec;
}

std::string listed(const Cluster& c) {
  std::string line;
  for (const Job* job : c.state.jobs(JobFilter(), 1000).jobs)
    line += (line.empty() ? "" : ", ") + Tell{}(*job);
  return line;
}

TEST(Arrays, WhatIsDoneToAllCostsOneEvent) {
  Cluster c;
  EXPECT_EQ(c.says(alice(), array_of(100000)), "ok: jobs 1-100000 PENDING");
  EXPECT_EQ(c.applied.results[0].count, 100000u);
  EXPECT_EQ(c.state.stats().pending, 100000u);
  EXPECT_EQ(c.state.queues().at("default").pending, 100000u);
  EXPECT_EQ(c.control(alice(), JobAction::kHold, {7}, 0, true), "ok: jobs 1-100000 HELD");
  EXPECT_EQ(c.control(alice(), JobAction::kRelease, {7}, 0, true), "ok: jobs 1-100000 PENDING");
  EXPECT_EQ(c.control(alice(), JobAction::kKill, {7}, 0, true), "ok: jobs 1-100000 KILLED");
  EXPECT_EQ(c.applied.results[0].count, 100000u);
  EXPECT_EQ(c.state.stats().pending, 0u);
  EXPECT_EQ(c.state.stats().finished, 100000u);
  EXPECT_EQ(c.run(alice(), a_job()).job, 100001u);
}

TEST(Arrays, RefusalsBeyondTheThirdAreCounted) {
  Cluster c(since(kVersion05));
  c.run(alice(), array_of(9));
  for (JobId id = 1; id <= 8; ++id) c.control(alice(), JobAction::kKill, {id});
  for (const JobAction action :
       {JobAction::kHold, JobAction::kRelease, JobAction::kModify, JobAction::kKill}) {
    JobControl control;
    control.ids = {1};
    control.whole_array = true;
    control.action = action;
    if (action == JobAction::kModify) control.modify_mask = bit_of(JobChange::priority);
    const Result result = c.run(alice(), control);
    const std::string& message = result.message;
    EXPECT_EQ(result.count, 1u) << message;
    EXPECT_NE(message.find("job 1[20]"), std::string::npos) << message;
    EXPECT_EQ(message.find("job 1[30]"), std::string::npos) << message;
    EXPECT_EQ(message.substr(message.rfind(';') + 1), " and 5 more") << message;
  }
}

TEST(Arrays, ATaskThatStartsLeavesTheOthersAsTheyWere) {
  Cluster c;
  c.join_scheduler("s", 1);
  c.join_host("n1", 4);
  c.run(alice(), array_of(5));
  const Index submitted = c.index;
  EXPECT_EQ(c.dispatch(c.plan(3, {"n1"})), "ok: host n1 UP 1/4, job 3 STARTING @n1");
  EXPECT_EQ(listed(c), "jobs 1-2 PENDING, job 3 STARTING @n1, jobs 4-5 PENDING");
  EXPECT_EQ(c.state.job(5)->modify_index, submitted);
  for (JobId id = 1; id <= 5; ++id) EXPECT_EQ(c.job(id).array_index, 10 * (id - 1));
  EXPECT_EQ(c.dispatch(c.plan(1, {"n1"})), "ok: host n1 UP 2/4, job 1 STARTING @n1");
  EXPECT_EQ(c.dispatch(c.plan(5, {"n1"})), "ok: host n1 UP 3/4, job 5 STARTING @n1");
  EXPECT_EQ(c.state.stats().pending, 2u);
  // Given back, it waits by itself.
  Report fail = c.report("n1", NotifyKind::kFail, 5);
  fail.outcome = JobState::kPending;
  EXPECT_EQ(c.notify("n1", {fail}), "ok: host n1 UP 2/4, job 5 PENDING, outbox n1 1");
  EXPECT_EQ(c.job(5).eligible_ms, c.job(4).eligible_ms);
}

TEST(Arrays, WhatIsDoneToSomeIsDoneToThemAlone) {
  Cluster c;
  c.run(alice(), array_of(9));
  EXPECT_EQ(c.control(alice(), JobAction::kKill, {4, 2, 3, 3}), "ok: jobs 2-4 KILLED");
  EXPECT_EQ(c.applied.results[0].count, 3u);
  EXPECT_EQ(c.control(alice(), JobAction::kHold, {6, 8, 2}), "ok: job 6 HELD, job 8 HELD");
  EXPECT_EQ(c.message(), "job 1[10] is KILLED: it has ended");
  EXPECT_EQ(c.control(alice(), JobAction::kRequeue, {3}), "ok: job 3 PENDING");
  EXPECT_EQ(listed(c),
            "job 1 PENDING, job 2 KILLED, job 3 PENDING, job 4 KILLED, job 5 PENDING, job 6 HELD, "
            "job 7 PENDING, job 8 HELD, job 9 PENDING");
  // What is refused, or so already, divides nothing.
  Cluster d;
  d.run(alice(), array_of(5));
  EXPECT_EQ(d.control(alice(), JobAction::kSuspend, {3}), "INVALID: ");
  EXPECT_EQ(d.control(alice(), JobAction::kRelease, {3}), "ok: ");
  EXPECT_EQ(d.control(bob(), JobAction::kKill, {2, 3}), "PERM: ");
  EXPECT_EQ(d.message(),
            "job 1[10-20:10] belongs to alice: your role does not permit you to control this job");
  EXPECT_EQ(listed(d), "jobs 1-5 PENDING");
}

TEST(Arrays, EverySecondTaskKilled) {
  Cluster c;
  c.lift_limits();
  c.run(alice(), array_of(20000));
  JobControl control;
  for (JobId id = 2; id <= 20000; id += 2) control.ids.push_back(id);
  EXPECT_EQ(c.run(alice(), control).count, 10000u);
  EXPECT_EQ(c.applied.events.size(), 10000u);
  EXPECT_EQ(c.state.stats().pending, 10000u);
  EXPECT_EQ(c.job(19999).array_index, 199980u);
}

TEST(Arrays, NobodyDividesMoreThanHeMayHave) {
  Cluster c;
  Limits limits;
  limits.jobs = 3;
  c.run(root(), LimitControl{"", limits, 1});
  c.run(alice(), array_of(100));
  EXPECT_EQ(c.control(alice(), JobAction::kHold, {50}), "ok: job 50 HELD");
  EXPECT_EQ(c.control(alice(), JobAction::kHold, {20}), "BUSY: ");
  EXPECT_EQ(c.control(alice(), JobAction::kKill, {1, 2}), "ok: jobs 1-2 KILLED");
  EXPECT_EQ(c.control(alice(), JobAction::kKill, {1}, 0, true),
            "ok: jobs 3-49 KILLED, job 50 KILLED, jobs 51-100 KILLED");
}

TEST(Arrays, WhatAnEntryChangedBeforeItDividedIsToldOfAllParts) {
  Cluster c;
  c.run(alice(), array_of(5));
  Command hold, kill;
  hold.who = kill.who = alice();
  hold.op = JobControl{{1}, JobAction::kHold, 0, true};
  kill.op = JobControl{{3}, JobAction::kKill};
  c.apply({hold, kill});
  EXPECT_EQ(tell(c.applied.events), "jobs 1-2 HELD, job 3 KILLED, jobs 4-5 HELD");
}

TEST(Arrays, ReasonsAreForAllThatWaitAlike) {
  Cluster c;
  c.join_scheduler("s", 1);
  const JobId first = c.run(alice(), a_job()).job;
  JobSpec after = array_of(5);
  after.dependencies = {{DependencyKind::kAfterOk, first}};
  EXPECT_EQ(c.says(alice(), after), "ok: jobs 2-6 PENDING");
  c.control(alice(), JobAction::kHold, {4});
  const Identity scheduler = a_daemon(Role::kScheduler, "s");
  EXPECT_EQ(c.says(scheduler, PendReasons{1, {{2, "waits for job 1"}, {5, "so does this"}}}),
            "ok: jobs 2-3 PENDING, jobs 5-6 PENDING");
  EXPECT_EQ(c.applied.results[0].count, 4u);
  EXPECT_EQ(c.says(scheduler, PendReasons{1, {{6, "job 1 failed", true}}}), "ok: jobs 5-6 KILLED");
  // Others may wait for the whole array.
  JobSpec last = a_job();
  last.dependencies = {{DependencyKind::kAfterAny, 2}};
  EXPECT_EQ(c.says(alice(), last), "ok: job 7 PENDING");
}

TEST(Arrays, ASavedStateIsTheSame) {
  Cluster c;
  JobSpec odd = a_job();
  for (uint32_t i = 0; i < 3000; ++i) odd.array.push_back((i ^ 5) * (i < 1500 ? 1 : 3));
  ASSERT_EQ(words(c.run(alice(), odd).status), "ok") << c.message();
  c.control(alice(), JobAction::kKill, {7, 8, 9, 1000, 2999});
  StateBuilder builder;
  c.state.save(builder);
  const auto copy = builder.finish();
  ASSERT_TRUE(copy.ok()) << copy.status();
  EXPECT_EQ((*copy)->fingerprint(), c.state.fingerprint());
  EXPECT_EQ((*copy)->check_invariants(), std::vector<std::string>{});
}

TEST(Departure, EndedJobsAreBoundedInBytesToo) {
  Cluster c;
  constexpr size_t kBytes = 2000000;
  for (char text = 'A'; text < 'A' + 50; ++text) {
    JobSpec large = array_of(10);
    auto body = std::make_shared<JobBody>();
    body->script = std::string(kBytes, text);
    large.body = body;
    c.run(alice(), large);
  }
  JobControl all;
  all.whole_array = true;
  for (JobId id = 1; id <= 500; id += 10) all.ids.push_back(id);
  EXPECT_EQ(c.run(alice(), all).count, 500u);
  EXPECT_EQ(std::visit(Tell{}, c.applied.events[0]), "jobs 1-10 gone");
  EXPECT_LT(c.applied.departed.size(), 10u);  // with one entry
  for (int i = 0; i < 10; ++i) c.apply({});
  const size_t kept = c.state.jobs(JobFilter(), 1000).total;
  EXPECT_LE(kept * kBytes, size_t{64} << 20);
  EXPECT_GT(kept, 30u);
}

TEST(Refusals, RepeatNoLongTexts) {
  Cluster c;
  c.run(alice(), a_job());
  JobControl move;
  move.ids = {1};
  move.action = JobAction::kModify;
  move.modify_mask = 8;
  move.modify.queue = std::string(3000000, 'q');
  EXPECT_EQ(words(c.run(alice(), move).status), "NOENT");
  EXPECT_LE(c.message().size(), 503u);
}

TEST(Refusals, WhatCouldNotBeReadBackIsNotTaken) {
  Cluster c;
  JobSpec large = a_job();
  auto body = std::make_shared<JobBody>();
  body->script = std::string(kMaxJobBytes, 'x');
  large.body = body;
  EXPECT_EQ(words(c.run(alice(), large).status), "INVALID");
  JobSpec many = a_job();
  std::vector<std::string> env(kMaxTexts + 1, "A=");
  body = std::make_shared<JobBody>(*many.body);
  body->env = env;
  many.body = body;
  EXPECT_EQ(words(c.run(alice(), many).status), "INVALID");
  JobSpec kinds = a_job();
  for (uint32_t i = 0; i <= kMaxResources; ++i) kinds.gres.push_back({"r" + std::to_string(i), 1});
  EXPECT_EQ(words(c.run(alice(), kinds).status), "INVALID");
}

TEST(Administrators, WhatTheyHoldOrSuspendTheOwnerCannotLetGo) {
  Cluster c;
  const JobId runs = c.running();
  const JobId waits = c.run(alice(), a_job()).job;
  EXPECT_EQ(c.control(alice(), JobAction::kHold, {waits}), "ok: job 2 HELD");
  EXPECT_EQ(c.control(root(), JobAction::kHold, {waits}), "ok: job 2 HELD");  // now it is theirs
  EXPECT_EQ(c.control(alice(), JobAction::kRelease, {waits}), "PERM: ");
  EXPECT_EQ(c.control(root(), JobAction::kRelease, {waits}), "ok: job 2 PENDING");
  EXPECT_EQ(c.control(root(), JobAction::kSuspend, {runs}), "ok: job 1 RUNNING to-suspend @n1");
  EXPECT_EQ(c.control(alice(), JobAction::kResume, {runs}), "PERM: ");
  EXPECT_EQ(c.message(),
            "job 1 was suspended by an operator or an administrator, so you cannot undo that");
  EXPECT_EQ(c.control(root(), JobAction::kResume, {runs}), "ok: job 1 RUNNING @n1");
  EXPECT_EQ(c.control(alice(), JobAction::kSuspend, {runs}), "ok: job 1 RUNNING to-suspend @n1");
  EXPECT_EQ(c.control(alice(), JobAction::kResume, {runs}), "ok: job 1 RUNNING @n1");
}

TEST(Administrators, OnlyTheyRaiseAPriorityAboveZero) {
  Cluster c;
  JobSpec first = a_job();
  first.priority = 1;
  EXPECT_EQ(c.says(alice(), first), "PERM: ");
  EXPECT_EQ(c.message(), "only an operator or administrator can set priority 1; choose 0 or less");
  first.priority = -5;
  EXPECT_EQ(c.says(alice(), first), "ok: job 1 PENDING");
  JobControl modify;
  modify.ids = {1};
  modify.action = JobAction::kModify;
  modify.modify_mask = 1;
  modify.modify.priority = 3;
  EXPECT_EQ(c.says(alice(), modify), "PERM: ");
  EXPECT_EQ(c.message(), "only an operator may set priority 3; set job 1 to 0 or less");
  EXPECT_EQ(c.says(root(), modify), "ok: job 1 PENDING");
  modify.modify.priority = 2;  // less than it has
  EXPECT_EQ(c.says(alice(), modify), "ok: job 1 PENDING");
  modify.modify.priority = 0;
  EXPECT_EQ(c.says(alice(), modify), "ok: job 1 PENDING");
}

}  // namespace
}  // namespace xce::state
