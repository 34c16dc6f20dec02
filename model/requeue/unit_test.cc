#include "model/requeue/unit.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <vector>

#include "model/codes/requeues.h"
#include "model/tags/tags.h"

namespace xce::requeue {
namespace {

using Ids = std::vector<JobId>;
constexpr JobState kDone = JobState::kCompleted, kFailed = JobState::kFailed,
                   kKilled = JobState::kKilled;

class UnitTest : public testing::Test {
 protected:
  void add_job(JobId id, JobState state, const std::vector<Dependency>& dependencies = {}) {
    Job& job = jobs_.emplace_back();
    job.id = id;
    job.state = state;
    job.spec.dependencies = dependencies;
  }
  // Its ID is also its time of submission.
  void add_child(JobId id, JobState state, JobId parent,
                 const std::vector<Dependency>& dependencies = {}) {
    add_job(id, state, dependencies);
    jobs_.back().submit_ms = static_cast<int64_t>(id);
    set_submitter(parent, &jobs_.back().spec);
  }
  Job& last_job() { return jobs_.back(); }
  // Its tasks have the indices from 1 on, and the ID `id + index`.
  void add_array(JobId id, const std::vector<JobState>& states,
                 const std::vector<Dependency>& dependencies = {}) {
    for (uint32_t index = 1; index <= states.size(); ++index) {
      add_job(id + index, states[index - 1], dependencies);
      jobs_.back().array_id = id;
      jobs_.back().own_array_id = true;
      jobs_.back().array_index = index;
    }
  }
  std::vector<Job> read(const JobFilter& filter) const {
    std::vector<Job> found;
    for (const Job& job : jobs_) {
      const auto is_asked = [&job](JobId id) { return job.answers_for(id); };
      if (matches(job, filter) &&
          (filter.ids.empty() || std::any_of(filter.ids.begin(), filter.ids.end(), is_asked))) {
        found.push_back(job);
      }
    }
    return found;
  }
  UnitFinder finder(const Ids& selected) const {
    JobFilter named;
    named.ids = selected;
    JobFilter dependents;
    dependents.dependent = true;
    return {read(named), read(dependents), [this](const JobFilter& of) { return read(of); }};
  }
  // Two stages per sample, and a job that merges all samples.
  void add_pipeline() {
    add_array(10, {kFailed, kDone, kDone});
    add_array(20, {kKilled, kFailed, kDone}, {{DependencyKind::kAfterCorr, 10}});
    add_job(30, kKilled, {{DependencyKind::kAfterOk, 20}});
  }

 private:
  std::vector<Job> jobs_;
};

TEST_F(UnitTest, TakesOnlyThePartnersOfRepeatedTasksAndWhatMergesThem) {
  add_pipeline();
  const Unit unit = *finder({11, 22}).find();
  EXPECT_EQ(unit.selected, (Ids{11, 22}));
  EXPECT_EQ(unit.downstream, (Ids{21, 30}));
  EXPECT_TRUE(unit.left_out.empty());
}

TEST_F(UnitTest, AFilterSelectsNoJobThatOnlyLackedItsInput) {
  add_pipeline();
  const Unit unit = *finder({11, 21, 22, 30}).find(/*by_filter=*/true);
  EXPECT_EQ(unit.selected, (Ids{11, 22}));
  EXPECT_EQ(unit.downstream, (Ids{21, 30}));
  EXPECT_EQ(finder({11, 21}).find()->selected, (Ids{11, 21})) << "named jobs get the changes";
}

TEST_F(UnitTest, AJobThatNeedsAWholeArrayStaysOutOfAPartialRepair) {
  add_pipeline();
  const Unit unit = *finder({11}).find();
  EXPECT_EQ(unit.downstream, Ids{21});
  ASSERT_EQ(unit.left_out.size(), 1U);
  EXPECT_EQ(unit.left_out[0].message.text(),
            "job 30 needs job 20[2], which is FAILED and is not being requeued");
}

TEST_F(UnitTest, ASelectedJobIsLeftOutIfItsInputFailedOrIsUnknown) {
  add_pipeline();
  add_job(40, kFailed, {{DependencyKind::kAfterOk, 5}});
  const Unit unit = *finder({21, 40}).find();
  EXPECT_TRUE(unit.selected.empty() && unit.downstream.empty());
  EXPECT_TRUE(unit.left_out.at(0).message.is(code::kRequeueInputIncomplete));
  EXPECT_TRUE(unit.left_out.back().message.is(code::kRequeueInputUnknown));
}

TEST_F(UnitTest, NothingFollowsAJobThatTheControllersRefuse) {
  add_job(1, kDone);
  add_job(2, kDone, {{DependencyKind::kAfterOk, 1}});
  add_job(3, kDone, {{DependencyKind::kAfterAny, 2}});
  add_job(4, JobState::kPending, {{DependencyKind::kAfterOk, 1}});
  UnitFinder search = finder({1});
  EXPECT_EQ(search.find()->downstream, (Ids{2, 3, 4}));
  JobEffect refusal;
  refusal.job = 2;
  refusal.tasks = 1;
  search.exclude(refusal);
  EXPECT_EQ(search.find()->downstream, Ids{4});
}

TEST_F(UnitTest, AHandlerOfFailuresIsNotRepeatedAfterASuccess) {
  add_job(1, kDone);
  add_job(2, kKilled, {{DependencyKind::kAfterNotOk, 1}});
  const Unit unit = *finder({2}).find();
  EXPECT_TRUE(unit.selected.empty());
  EXPECT_EQ(unit.left_out.at(0).effect, Effect::kUnchanged);
}

TEST_F(UnitTest, WhatARepeatedJobSubmitsAgainIsLeftOutUnlessItIsNamed) {
  add_job(1, kFailed);
  add_child(2, kFailed, 1);
  add_child(3, kDone, 1);
  add_child(4, kFailed, 3);
  add_child(5, kKilled, 1, {{DependencyKind::kAfterOk, 1}});
  UnitFinder search = finder({1, 2, 4, 5});
  const Unit unit = *search.find(/*by_filter=*/true);
  EXPECT_EQ(unit.selected, Ids{1});
  EXPECT_TRUE(unit.downstream.empty());
  ASSERT_EQ(unit.left_out.size(), 3U);
  for (const JobEffect& one : unit.left_out) EXPECT_TRUE(one.message.is(code::kRequeueJobReplaced));
  EXPECT_EQ(finder({2, 4}).find(/*by_filter=*/true)->selected, (Ids{2, 4}));
  EXPECT_EQ(finder({1, 2}).find()->selected, (Ids{1, 2}));
  EXPECT_TRUE(finder({1}).find()->downstream.empty());

  JobEffect refusal;
  refusal.job = 1;
  refusal.tasks = 1;
  search.exclude(refusal);
  EXPECT_EQ(search.find(/*by_filter=*/true)->selected, (Ids{2, 4}));
}

TEST_F(UnitTest, AFailureThatALaterAttemptOfItsParentHasReplacedStaysOut) {
  add_job(1, kDone);
  last_job().placed_ms = 4;
  add_child(2, kFailed, 1);
  add_child(3, kFailed, 1);
  last_job().spec.name = "not submitted again";
  add_child(5, kFailed, 1);
  add_job(6, JobState::kPending);
  add_child(7, kFailed, 6);
  EXPECT_EQ(finder({2, 3, 5, 7}).find(/*by_filter=*/true)->selected, (Ids{3, 5}));
}

}  // namespace
}  // namespace xce::requeue
