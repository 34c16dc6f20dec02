#include <gtest/gtest.h>

#include "controller/state/snapshot.h"
#include "controller/state/testing/state_testutil.h"
#include "model/types/mail_events.h"

namespace xce::state {
namespace {

using Ids = std::vector<JobId>;

class AfterEnd : public ::testing::Test, protected Cluster {
 protected:
  AfterEnd() : Cluster(since(kSlurmVersion)) {}
  static JobSpec mailing(const char* to = "ann") {
    return with([to](JobOptions& o) { o.mail = to; });
  }
  static JobSpec daily() {
    return with([](JobOptions& o) { o.calendar = "@daily"; });
  }
  static Ids due(const State& of) {
    JobFilter filter;
    filter.to_notify = true;
    Ids ids;
    for (const Job* job : of.jobs(filter, 100).jobs) ids.push_back(job->id);
    return ids;
  }
  Result take(JobId id, const Identity& who = a_daemon(Role::kScheduler, "s")) {
    return run(who, JobControl{{id}, JobAction::kNotified});
  }
  std::string finish(JobId id) { return notify("n1", {report("n1", NotifyKind::kFinish, id)}); }
};

TEST_F(AfterEnd, OneSchedulerGetsANotificationAlsoFromASnapshot) {
  const JobId id = running(mailing());
  EXPECT_EQ(due(state), Ids{});
  finish(id);
  StateBuilder builder;
  state.save(builder);
  EXPECT_EQ(due(**builder.finish()), Ids{id});
  EXPECT_EQ(take(id, alice()).status, E_XCE_PERM);
  EXPECT_EQ(take(id).count, 1u);
  EXPECT_EQ(take(id).count, 0u);
  EXPECT_EQ(due(state), Ids{});
}

TEST_F(AfterEnd, MailAtTheStartStaysDueBesideThatOfTheEnd) {
  const auto take_start = [this](JobId id) {
    JobControl sent{{id}, JobAction::kNotified};
    sent.modify = with([](JobOptions& o) { o.mail_events = kMailAtStart; });
    return run(a_daemon(Role::kScheduler, "s"), sent).count;
  };
  const JobSpec spec = with([](JobOptions& o) { o.mail_events = kMailAtStart; }, mailing());
  const JobId quick = running(spec);
  finish(quick);
  EXPECT_EQ(take_start(quick), 1u);
  EXPECT_EQ(take_start(quick), 0u);
  const JobId slow = running(spec);
  EXPECT_EQ(due(state), (Ids{quick, slow}));
  EXPECT_EQ(take_start(slow), 1u);
  EXPECT_EQ(take(quick).count, 1u);
  EXPECT_EQ(due(state), Ids{});
  finish(slow);
  EXPECT_EQ(due(state), Ids{slow});
}

TEST_F(AfterEnd, ARequeueMakesItsMailDue) {
  const JobId id = running(with([](JobOptions& o) { o.mail_events = kMailAtRequeue; }, mailing()));
  EXPECT_EQ(due(state), Ids{});
  control(alice(), JobAction::kRequeue, {id});
  finish(id);
  EXPECT_EQ(due(state), Ids{id});
  EXPECT_EQ(state.job(id)->attempts->mails_due, kMailAtRequeue);
}

TEST_F(AfterEnd, MailAboutTheTimeLimitIsListedOnlyWhileTheJobRuns) {
  const JobId id =
      running(with([](JobOptions& o) { o.mail_events = kMailAt90Percent; }, mailing()));
  EXPECT_EQ(due(state), Ids{id});
  EXPECT_EQ(state.job(id)->attempts->mails_due, kMailAt90Percent);
  finish(id);
  EXPECT_EQ(state.job(id)->attempts->mails_due, 0u);
  EXPECT_EQ(take(id).count, 1u) << "its end";
  EXPECT_EQ(due(state), Ids{});
}

TEST_F(AfterEnd, EachTaskCanHaveItsOwnMail) {
  JobSpec tasks = with([](JobOptions& o) { o.mail_events = kMailPerTask; }, mailing());
  tasks.array = std::vector<uint32_t>{0, 1, 2};
  const JobId array = run(alice(), tasks).job;
  control(alice(), JobAction::kKill, {array + 1});
  EXPECT_EQ(due(state), Ids{array + 1});
}

TEST_F(AfterEnd, ARequeuedJobHasNotEndedAndAnArrayEndsOnce) {
  const JobId id = running(mailing());
  control(alice(), JobAction::kRequeue, {id});
  finish(id);
  JobSpec tasks = mailing();
  tasks.array = std::vector<uint32_t>{0, 1, 2};
  const JobId array = run(alice(), tasks).job;
  control(alice(), JobAction::kKill, {array + 1});
  EXPECT_EQ(due(state), Ids{});
  control(alice(), JobAction::kKill, {array}, 0, true);
  EXPECT_EQ(due(state), Ids{array});
}

TEST_F(AfterEnd, ANotificationOutlastsAFloodOfOtherEnds) {
  const JobId id = running(mailing());
  finish(id);
  Ids others;
  while (others.size() < kMaxEndedJobs + 10) others.push_back(run(bob(), a_job()).job);
  control(bob(), JobAction::kKill, others);
  EXPECT_EQ(state.job(others[0]), nullptr);
  EXPECT_EQ(due(state), Ids{id});
}

TEST_F(AfterEnd, TheEndOfACalendarsJobMakesTheNextUntilOneIsKilled) {
  finish(running());
  const JobId id = run(alice(), daily()).job;
  pass(60'000);
  dispatch(plan(id, {"n1"}));
  finish(id);
  ASSERT_EQ(state.next_job(), id + 2);
  EXPECT_EQ(job(id + 1).state, JobState::kPending);
  EXPECT_GT(job(id + 1).spec.options->begin_ms, time_ms);
  EXPECT_EQ(control(alice(), JobAction::kRequeue, {id}), "INVALID: ");
  control(alice(), JobAction::kKill, {id + 1});
  EXPECT_EQ(state.next_job(), id + 2);
}

TEST_F(AfterEnd, ACalendarCannotBeMovedIntoThePastNorOutliveItsUsersAccess) {
  finish(running());
  const JobId id = run(alice(), daily()).job;
  JobControl at_once{{id}, JobAction::kModify};
  at_once.modify_mask = bit_of(JobChange::begin_ms);
  ASSERT_EQ(run(alice(), at_once).status, 0);
  EXPECT_GT(job(id).spec.options->begin_ms, time_ms);
  pass(60'000);
  dispatch(plan(id, {"n1"}));
  EXPECT_EQ(control(alice(), JobAction::kHold, {id}), "INVALID: ");
  QueueControl only_bob{QueueAction::kUpdate, {}, bit_of(QueueChange::allowed_users)};
  only_bob.queue.name = job(id).spec.queue;
  only_bob.queue.allowed_users = {"bob"};
  ASSERT_EQ(run(root(), only_bob).status, 0);
  finish(id);
  EXPECT_EQ(job(id + 1).state, JobState::kHeld);
  EXPECT_EQ(control(alice(), JobAction::kRelease, {id + 1}), "PERM: ");
}

TEST_F(AfterEnd, WhatCouldHarmIsRefused) {
  for (const char* to : {"ann\nBcc: all", "|/bin/sh", "/etc/passwd", "a,b,c,d,e,f"})
    EXPECT_EQ(run(alice(), mailing(to)).status, E_XCE_INVALID) << to;
  EXPECT_EQ(run(alice(), with([](JobOptions& o) { o.webhook = "http://a/\"\noutput /x"; })).status,
            E_XCE_INVALID);
  JobSpec many = daily();
  many.array = std::vector<uint32_t>{0, 1};
  EXPECT_EQ(run(alice(), many).status, E_XCE_INVALID);
}

}  // namespace
}  // namespace xce::state
