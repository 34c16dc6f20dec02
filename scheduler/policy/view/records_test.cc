// Waiting tasks of arrays as one record: the same as so many jobs, and no dearer than one.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <random>

#include "absl/strings/str_cat.h"
#include "scheduler/policy/explain/estimate.h"
#include "scheduler/policy/policy_testutil.h"

namespace xce::sched {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using testing::SizeIs;

constexpr uint32_t kMany = 100'000;

TEST(Records, StartingTakesSingleTasksOffTheFront) {
  Story s;
  s.host("h1", 3);
  s.array(1, 5);
  s.job(6);
  s.tell();
  EXPECT_THAT(s.round(), ElementsAre(1, 2, 3));
  EXPECT_EQ(s.view.records(), 5u);  // those three, the rest, job 6
  EXPECT_EQ(s.view.find(5), s.view.find(4));
  s.end(2);
  EXPECT_THAT(s.round(), ElementsAre(4));
  s.end(1);
  s.end(3);
  EXPECT_THAT(s.round(), ElementsAre(5, 6));
}

TEST(Records, ARefusedStartWaitsAgainAndTheOthersGoOn) {
  Story s;
  s.host("h1", 1);
  s.array(1, 3);
  s.tell();
  ASSERT_THAT(run_pass(&s.view, s.now_ms).dispatches, SizeIs(1));
  s.view.roll_back(1, 1, s.now_ms + 100);
  EXPECT_THAT(s.round(), ElementsAre(2));
  s.now_ms += 100;
  s.end(2);
  EXPECT_THAT(s.round(), ElementsAre(1));
}

TEST(Records, AnArraysLimitCountsItsTasks) {
  Story s;
  s.host("h1", 10);
  s.array(1, 5).spec.array_limit = 2;
  s.job(6);
  s.tell();
  EXPECT_THAT(s.round(), ElementsAre(1, 2, 6));
  EXPECT_EQ(s.reason(4), "");
  EXPECT_EQ(s.reason(3), "array limit 2 reached");  // told once, of the whole record
  s.end(1);
  EXPECT_THAT(s.round(), ElementsAre(3));
}

TEST(Records, OthersWaitForTheArrayOrForOneOfItsTasks) {
  Story s;
  s.host("h1", 2);
  s.array(1, 3);
  s.job(4).spec.dependencies = {{DependencyKind::kAfterOk, 1}};
  s.job(5).spec.dependencies = {{DependencyKind::kAfterOk, 2}};
  s.tell();
  EXPECT_THAT(s.view.tracker().take_unasked(), ElementsAre(1));
  s.view.tracker().set_array_told(1);
  EXPECT_THAT(s.round(), ElementsAre(1, 2));
  EXPECT_EQ(s.reason(4), "waiting for array 1 to succeed");
  EXPECT_EQ(s.reason(5), "waiting for job 2 to succeed");
  s.end(1);
  s.end(2);
  EXPECT_THAT(s.round(), ElementsAre(3, 5));
  s.end(3);
  EXPECT_THAT(s.round(), ElementsAre(4));
}

TEST(Records, AKilledArrayThatNeverStartedIsOneEnd) {
  Story s;
  s.host("h1", 1);
  s.array(1, kMany).state = JobState::kHeld;
  s.job(kMany + 1).spec.dependencies = {{DependencyKind::kAfterAny, 500}};
  s.job(kMany + 2).spec.dependencies = {{DependencyKind::kAfterOk, 501}};
  s.tell();
  s.jobs[1].state = JobState::kKilled;
  s.tell(1);
  EXPECT_EQ(s.view.records(), 2u);
  EXPECT_THAT(s.round(), ElementsAre(kMany + 1));
  EXPECT_EQ(s.reason(kMany + 2), "dependency can never be met: job 501 was killed");
}

// Tasks 1 to 3 started and ended while nothing was heard: their record comes without them.
TEST(Records, WhatIsLeftOfARecordAfterARetake) {
  Story s;
  s.array(1, 10);
  s.tell();
  s.view.begin_retake();
  s.view.put_job(part_of(s.jobs[1], 4, 7));
  s.view.end_retake();
  EXPECT_EQ(s.view.find(3), nullptr);
  ASSERT_NE(s.view.find(4), nullptr);
  EXPECT_EQ(s.view.find(4)->tasks, 7u);
  EXPECT_EQ(s.view.records(), 1u);
}

TEST(Records, TheTasksOfASingletonArrayRunTogether) {
  Story s;
  s.host("h1", 8);
  for (const JobId id : {1, 4})
    s.array(id, 3).spec.dependencies = {{DependencyKind::kSingleton, 0}};
  s.tell();
  EXPECT_THAT(s.round(), ElementsAre(1, 2, 3));
  EXPECT_EQ(s.reason(4), "waiting for job 1 to end (it has the same name and user)");
  s.end(1);
  s.end(2);
  EXPECT_THAT(s.round(), ElementsAre());
  s.end(3);
  EXPECT_THAT(s.round(), ElementsAre(4, 5, 6));
}

TEST(Records, ConservativeBackfillPlansTheTasksOneByOne) {
  Story s;
  s.host("h1", 2);
  s.job(1, 1).spec.time_limit_s = 100;
  s.array(2, 2, 2).spec.time_limit_s = 100;  // from 100 s on, and from 200 s on
  s.job(4, 1).spec.time_limit_s = 250;       // would delay the second
  s.job(5, 1).spec.time_limit_s = 100;
  s.tell();
  PassOptions limits;
  limits.backfill = Backfill::kConservative;
  EXPECT_THAT(s.round(limits), ElementsAre(1, 5));
}

TEST(Records, AHundredThousandWaitingTasksCostAsMuchAsOneJob) {
  Story s;
  s.host("h1", 100);
  s.array(1, kMany).spec.time_limit_s = 60;
  s.job(kMany + 1).spec.time_limit_s = 60;
  s.tell();
  EXPECT_EQ(s.view.records(), 2u);
  EXPECT_LT(s.view.jobs().steps(), 10u);  // to take them in
  EXPECT_THAT(s.round(), SizeIs(100));
  EXPECT_LT(s.view.jobs().steps(), 1000u);  // in proportion to what started
  const uint64_t before = s.view.jobs().steps();
  EXPECT_THAT(s.round(), IsEmpty());
  EXPECT_EQ(s.view.jobs().steps(), before);
  s.now_ms += 10'000;
  EXPECT_THAT(collect_reasons(&s.view, s.now_ms, {}, nullptr), SizeIs(2));
  const std::vector<Estimate> starts = estimate_starts(gather_outlook(s.view, s.now_ms, {}), {});
  ASSERT_THAT(starts, SizeIs(1));  // the job behind the array is beyond the horizon
  EXPECT_EQ(starts[0].job, 101u);
  EXPECT_EQ(starts[0].start_ms, s.now_ms + 50'000);
  EstimateLimits far;
  far.max_work *= 10;
  // A thousand waves of a minute each.
  EXPECT_EQ(estimate_starts(gather_outlook(s.view, s.now_ms, far), far).at(1).start_ms,
            s.now_ms + 50'000 + 999 * 60'000);
}

// A thousand jobs wait for a thousand others each, and those change all the time.
TEST(Records, ChangesThatDoNotMatterToOthersCostNothing) {
  constexpr JobId kJobs = 1000;
  Story s;
  s.host("h1", 1);
  std::vector<Dependency> all;
  for (JobId id = 1; id <= kJobs; ++id) {
    s.job(id, 8);
    all.push_back({DependencyKind::kAfterAny, id});
  }
  for (JobId id = kJobs + 1; id <= 2 * kJobs; ++id) s.job(id).spec.dependencies = all;
  s.tell();
  uint64_t before = s.view.jobs().steps();
  for (int round = 0; round < 10; ++round) {
    for (JobId id = 1; id <= kJobs; ++id) {
      s.jobs[id].spec.priority = round;
      s.tell(id);
    }
  }
  EXPECT_LE(s.view.jobs().steps() - before, 10 * kJobs);  // their own places
  before = s.view.jobs().steps();
  for (JobId id = 1; id <= kJobs; ++id) s.end(id);
  // Each dependency is judged once, and each job told once what it waits for instead.
  EXPECT_LE(s.view.jobs().steps() - before, 2 * kJobs * kJobs + 10 * kJobs);
  EXPECT_THAT(s.round(), ElementsAre(kJobs + 1));
}

// Records that overlap, in any order, some of them twice: what the view knows of each id is what
// the newest record says that it has heard of it.
class Overlaps {
 public:
  explicit Overlaps(uint64_t seed) : random_(seed) { s_.host("h1", 1000); }

  void run() {
    for (int i = 0; i < 120; ++i) {
      if (between(0, 2) > 0) change();
      while (!under_way_.empty() && between(0, 2) > 0) hear();
      if (between(0, 9) == 0) decide();
    }
    while (!under_way_.empty()) hear();
  }

 private:
  static constexpr int kIds = 40;
  int between(int low, int high) { return std::uniform_int_distribution<int>(low, high)(random_); }

  // Something happens to a few ids, as the controllers see it.
  void change() {
    const int first = between(1, kIds);
    Job job;
    job.id = first;
    job.array_id = 1;
    job.spec.user = "ann";
    job.spec.queue = "default";
    job.modify_index = ++s_.revision;
    job.tasks = between(1, kIds + 1 - first);
    const JobState states[] = {JobState::kPending, JobState::kHeld, JobState::kKilled,
                               JobState::kRunning, JobState::kCompleted};
    job.state = states[between(0, 4)];
    if (job.state == JobState::kRunning || job.state == JobState::kCompleted) {
      job.tasks = 1;
      job.attempt = job.starts = ++attempt_;
      job.start_ms = s_.now_ms;
      if (job.state == JobState::kRunning) job.allocs = {Alloc{"h1", 1, 0, {}}};
    }
    under_way_.push_back(job);
  }

  void hear() {
    const size_t i = between(0, static_cast<int>(under_way_.size()) - 1);
    const Job job = under_way_[i];
    if (between(0, 4) > 0) under_way_.erase(under_way_.begin() + static_cast<std::ptrdiff_t>(i));
    s_.view.put_job(job);
    for (JobId id = job.id; id < job.id + job.tasks; ++id)
      if (job.modify_index >= known_[id].modify_index) known_[id] = job;
    check();
  }

  void decide() {
    for (const Dispatch& d : run_pass(&s_.view, s_.now_ms).dispatches)
      s_.view.roll_back(d.job, d.attempt, between(0, 1) * (s_.now_ms + 5));
    s_.now_ms += between(0, 10);
    s_.view.release_parked(s_.now_ms);
    check();
  }

  void check() {
    size_t waiting = 0, running = 0;
    for (const auto& [id, job] : known_) {
      const JobRecord* record = s_.view.find(id);
      ASSERT_EQ(record != nullptr, !is_ended(job.state)) << "job " << id;
      if (record == nullptr) continue;
      ASSERT_EQ(record->state, job.state) << "job " << id;
      ASSERT_EQ(record->modify_index, job.modify_index) << "job " << id;
      waiting += job.state == JobState::kPending;
      running += job.state == JobState::kRunning;
    }
    size_t ready = 0;
    for (const auto& [line, heads] : s_.view.ready().lines())
      for (const auto& [position, head] : heads)
        for (const auto& [id, waiter] : head.cls->waiting) ready += waiter.tasks;
    ASSERT_EQ(ready + s_.view.parked(), waiting);
    ASSERT_EQ(s_.running(), running);
    ASSERT_EQ(s_.view.hosts().hosts().at("h1").free.cpus, 1000 - running);
  }

  std::mt19937_64 random_;
  Story s_;
  std::vector<Job> under_way_;
  std::map<JobId, Job> known_;
  uint32_t attempt_ = 0;
};

TEST(Records, OverlappingOnesInAnyOrder) {
  for (uint64_t seed = 1; seed <= 300 && !testing::Test::HasFatalFailure(); ++seed) {
    SCOPED_TRACE(seed);
    Overlaps(seed).run();
  }
}

}  // namespace
}  // namespace xce::sched
