// Decisions of the scheduler that arrive after what they were based on has changed.
#include <functional>

#include "controller/state/testing/attempts_testutil.h"

namespace xce::state {
namespace {

class StaleDispatches : public testing::Test {
 protected:
  StaleDispatches() {
    c.put_account("lab");
    c.put_account("lab", "alice");
  }
  // A dispatch for the job and the rules as they are now.
  Dispatch judge(JobId id) const {
    Dispatch item = c.plan(id, {"n1"});
    item.job_version = c.job(id).version + 1;
    item.rules_index = c.index;
    return item;
  }
  bool starts(const Dispatch& item) {
    c.dispatch(item);
    const bool started = has_hosts(c.job(item.job).state);
    if (started) c.end(item.job, JobState::kCompleted);
    return started;
  }
  void change_time(JobId id) {
    JobControl control{{id}, JobAction::kModify};
    control.modify_mask = bit_of(JobChange::time_limit_s);
    control.modify.time_limit_s = 360'000;
    EXPECT_EQ(c.run(alice(), control).status, 0);
  }
  void explain(const PendReason& reason) {
    c.run(a_daemon(Role::kScheduler, "s"), PendReasons{c.state.scheduler().epoch, {reason}});
  }

  AttemptCluster c;
};

TEST_F(StaleDispatches, AreRefusedAndTheNextOneIsAccepted) {
  const std::function<void(JobId)> changes[] = {
      [this](JobId id) { change_time(id); },
      [this](JobId id) {
        c.order(alice(), JobAction::kKill, id);
        c.order(alice(), JobAction::kRequeue, id);
      },
      [this](JobId) { c.put_account("lab", "", Quota{1}); },
      [this](JobId) { c.put_account("lab", "alice", Quota{1}); },
      [this](JobId) { c.change_queue(bit_of(QueueChange::max_running), Queue()); },
  };
  for (const auto& change : changes) {
    const JobId id = c.run(alice(), a_job()).job;
    const Dispatch early = judge(id);
    change(id);
    EXPECT_FALSE(starts(early)) << "job " << id;
    EXPECT_TRUE(starts(judge(id))) << "job " << id;
  }
}

class StaleUnderABudget : public StaleDispatches {
 protected:
  StaleUnderABudget() {
    Policy lab;
    lab.association.account = "lab";
    lab.association.budgets = {{"cpu", 1000}};
    EXPECT_EQ(c.run(root(), PolicyControl{false, lab, true}).message, "");
    JobSpec spec = a_job();
    spec.time_limit_s = 10;
    running = c.start(spec, {"n2"});
    early = judge(c.run(alice(), spec).job);
  }

  JobId running = 0;
  Dispatch early;
};

TEST_F(StaleUnderABudget, NotAfterAChargeThatWasReserved) {
  c.pass(10'000);
  c.end(running, JobState::kCompleted);
  EXPECT_TRUE(starts(early));
}

TEST_F(StaleUnderABudget, AfterAChargeBeyondWhatWasReserved) {
  c.pass(11'000);
  c.end(running, JobState::kTimeout);
  EXPECT_FALSE(starts(early));
  EXPECT_TRUE(starts(judge(early.job)));
}

TEST_F(StaleUnderABudget, AfterARunningJobGetsMoreTime) {
  JobControl more{{running}, JobAction::kModify};
  more.modify_mask = bit_of(JobChange::time_limit_s);
  more.modify.time_limit_s = 60'000;
  EXPECT_EQ(c.run(root(), more).status, 0);
  EXPECT_FALSE(starts(early));
}

TEST_F(StaleDispatches, ReasonsChargesAndOtherAccountsChangeNothing) {
  const JobId id = c.run(alice(), a_job()).job, other = c.start(a_job(), {"n2"});
  const Dispatch early = judge(id);
  explain({id, "waiting for CPUs"});
  c.pass(5000);
  c.end(other, JobState::kCompleted);
  c.put_account("other");
  EXPECT_TRUE(starts(early));
}

TEST_F(StaleDispatches, AnOlderSchedulerNamesNoVersion) {
  const JobId id = c.run(alice(), a_job()).job;
  change_time(id);
  EXPECT_TRUE(starts(c.plan(id, {"n1"})));
}

TEST_F(StaleDispatches, AChangedJobIsNotEndedForItsOldDependency) {
  JobSpec spec = a_job();
  spec.dependencies = {{DependencyKind::kAfterOk, c.run(alice(), a_job()).job}};
  const JobId id = c.run(alice(), spec).job;
  PendReason hopeless{id, "never", true, Why::kNeverDependency, 0, c.job(id).version + 1};
  change_time(id);
  explain(hopeless);
  EXPECT_EQ(c.shows(id), "PENDING");
  hopeless.job_version = c.job(id).version + 1;
  explain(hopeless);
  EXPECT_EQ(c.shows(id), "KILLED");
}

}  // namespace
}  // namespace xce::state
