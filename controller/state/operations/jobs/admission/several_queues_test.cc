// Jobs that start in whichever of several queues has room.
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "controller/state/compat/queue_changes.h"
#include "controller/state/testing/attempts_testutil.h"
#include "model/types/job_queues.h"

namespace xce::state {
namespace {

class SeveralQueues : public testing::Test {
 protected:
  SeveralQueues() {
    brief.name = "short";
    brief.max_time_s = 600;
    brief.hosts = "n1";
    brief.grace_s = 10;
    lengthy.name = "long";
    lengthy.default_time_s = 3600;
    lengthy.max_time_s = 86'400;
    lengthy.hosts = "n[2-3]";
    lengthy.grace_s = 120;
    lengthy.requeue = true;
    for (const Queue& queue : {brief, lengthy})
      EXPECT_EQ(c.run(root(), QueueControl{QueueAction::kCreate, queue}).message, "");
  }
  void update(const Queue& queue) {
    const QueueControl control{QueueAction::kUpdate, queue, queue_changes_at(kVersion06)};
    EXPECT_EQ(c.run(root(), control).message, "");
  }
  Result submit(const std::vector<std::string>& queues, uint32_t time_s = 0,
                JobSpec spec = a_job()) {
    set_queues(queues, &spec);
    spec.time_limit_s = time_s;
    return c.run(alice(), spec);
  }
  bool starts(JobId id, const std::string& queue, const std::string& host) {
    Dispatch item = c.plan(id, {host});
    item.queue = queue;
    c.dispatch(item);
    return has_hosts(c.job(id).state);
  }
  Result modify(JobId id, JobChange change, JobSpec to) {
    JobControl control{{id}, JobAction::kModify};
    control.modify_mask = bit_of(change);
    control.modify = std::move(to);
    return c.run(alice(), control);
  }
  size_t listed(const std::string& queue) const {
    JobFilter filter;
    filter.queue = queue;
    const State::JobPage page = c.state.jobs(filter, 100);
    EXPECT_EQ(page.total, page.jobs.size());
    return page.jobs.size();
  }
  std::string queues(JobId id) const { return queues_text(c.job(id)); }

  AttemptCluster c{4, since(kVersion06)};
  Queue brief, lengthy;
};

TEST_F(SeveralQueues, AJobGetsTheHostsAndDefaultsOfTheQueueInWhichItStarts) {
  const JobId a = submit({"short", "long"}).job, b = submit({"short", "long"}).job;
  EXPECT_EQ(queues(a), "short,long");
  EXPECT_EQ(listed("long"), 2U);
  EXPECT_FALSE(starts(a, "long", "n1"));
  EXPECT_FALSE(starts(a, "default", "n1"));
  ASSERT_TRUE(starts(a, "long", "n2"));
  ASSERT_TRUE(starts(b, "", "n1"));
  const auto defaults = [this](JobId id) {
    const JobSpec spec = c.job(id).spec;
    return std::tuple(spec.queue, spec.time_limit_s, spec.recovery->grace_s, spec.requeue);
  };
  EXPECT_EQ(defaults(a), std::tuple(std::string("long"), 3600U, 120U, true));
  EXPECT_EQ(defaults(b), std::tuple(std::string("short"), 600U, 10U, false));
  EXPECT_EQ(listed("long"), 1U);
  EXPECT_EQ(listed("short"), 1U);
  EXPECT_EQ(c.state.queues().at("long").running, 1U);
}

TEST_F(SeveralQueues, TasksOfAnArrayStartInDifferentQueues) {
  JobSpec array = a_job();
  array.array = std::vector<uint32_t>{0, 1, 2};
  const JobId id = submit({"short", "long"}, 60, array).job;
  ASSERT_TRUE(starts(id + 1, "long", "n2"));
  ASSERT_TRUE(starts(id, "short", "n1"));
  EXPECT_EQ(queues(id) + " " + queues(id + 1) + " " + queues(id + 2), "short long short,long");
  EXPECT_EQ(listed("long"), 2U);
}

TEST_F(SeveralQueues, QueuesThatRefuseTheJobAreLeftOutWithANotice) {
  const Result some = submit({"short", "long", "default"}, 7200);
  EXPECT_EQ(some.message.code(), "queue_left_out");
  EXPECT_EQ(queues(some.job), "long,default");
  EXPECT_EQ(submit({"short", "long"}, 100'000).message.code(), "time_over_queue_limit");
  EXPECT_EQ(submit({"short", "lost"}).message.code(), "no_such_queue");
  std::vector<std::string> many;
  for (size_t i = 0; i <= kMaxJobQueues; ++i) many.push_back(std::to_string(i));
  EXPECT_EQ(submit(many).message.code(), "too_many_job_queues");
}

TEST_F(SeveralQueues, TheLimitOnWaitingJobsCountsThemInEachQueue) {
  lengthy.max_pending_per_user = 1;
  update(lengthy);
  const JobId first = submit({"short", "long"}).job;
  EXPECT_EQ(queues(submit({"short", "long"}).job), "short");
  ASSERT_TRUE(starts(first, "short", "n1"));
  EXPECT_EQ(queues(submit({"short", "long"}).job), "short,long");
}

TEST_F(SeveralQueues, ABudgetNeedsTheShortestDefaultTimeAtOnce) {
  Policy lab;
  lab.association.account = "lab";
  lab.association.budgets = {{"cpu", 1000}};
  ASSERT_EQ(c.run(root(), PolicyControl{false, lab, true}).message, "");
  c.put_account("lab", "alice");
  EXPECT_EQ(c.job(submit({"long", "short"}).job).spec.time_limit_s, 600U);
}

TEST_F(SeveralQueues, AQueueThatNoLongerAdmitsTheJobIsRefusedAndDropped) {
  const JobId id = submit({"short", "long"}).job;
  Dispatch early = c.plan(id, {"n2"});
  early.queue = "long";
  early.job_version = c.job(id).version + 1;
  early.rules_index = c.index;
  lengthy.allowed_users = {"bob"};
  update(lengthy);
  EXPECT_EQ(c.dispatch(early), "STALE: ");
  EXPECT_FALSE(starts(id, "long", "n2"));
  EXPECT_EQ(queues(id), "short");
  ASSERT_TRUE(starts(id, "short", "n1"));
  EXPECT_EQ(c.job(id).spec.time_limit_s, 600U);
}

TEST_F(SeveralQueues, ARequeuedJobWaitsInThoseThatAllowItsTime) {
  const JobId fits = submit({"short", "long"}, 60).job, grown = submit({"short", "long"}).job;
  for (const JobId id : {fits, grown}) {
    ASSERT_TRUE(starts(id, "long", "n2"));
    c.order(root(), JobAction::kRequeue, id);
    c.end(id, JobState::kKilled);
  }
  EXPECT_EQ(queues(fits), "short,long");
  EXPECT_EQ(queues(grown), "long");
  EXPECT_EQ(c.job(grown).spec.time_limit_s, 3600U);
  EXPECT_TRUE(starts(fits, "short", "n1"));
}

TEST_F(SeveralQueues, AQueueCanBeRemovedOnceNoJobWaitsInIt) {
  const JobId id = submit({"short", "long"}, 60).job;
  const QueueControl removal{QueueAction::kRemove, lengthy};
  EXPECT_EQ(c.run(root(), removal).message.code(), "queue_has_jobs");
  ASSERT_TRUE(starts(id, "short", "n1"));
  EXPECT_EQ(c.run(root(), removal).message, "");
  c.end(id, JobState::kFailed, 1);
  EXPECT_EQ(c.order(alice(), JobAction::kRequeue, id), 0);
  EXPECT_EQ(queues(id), "short");
}

TEST_F(SeveralQueues, ModificationsAreAdmittedToEachQueue) {
  const JobId id = submit({"default"}, 60).job;
  JobSpec to;
  set_queues({"short", "long"}, &to);
  EXPECT_EQ(modify(id, JobChange::queue, to).message, "");
  EXPECT_EQ(queues(id), "short,long");
  EXPECT_EQ(listed("default"), 0U);
  to.time_limit_s = 100'000;
  EXPECT_NE(modify(id, JobChange::time_limit_s, to).status, 0);
  to.time_limit_s = 7200;
  const Result narrowed = modify(id, JobChange::time_limit_s, to);
  EXPECT_EQ(narrowed.status, 0);
  EXPECT_EQ(narrowed.message.code(), "queue_left_out");
  EXPECT_EQ(queues(id), "long");
  EXPECT_NE(modify(id, JobChange::queue, only_in_queue(to, "short")).status, 0);
  EXPECT_EQ(modify(id, JobChange::queue, only_in_queue(to, "default")).status, 0);
  EXPECT_EQ(queues(id), "default");
}

}  // namespace
}  // namespace xce::state
