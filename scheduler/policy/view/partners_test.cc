// Dependencies beyond "all of these jobs": task by task, one of several, with a delay, and what
// becomes of a job whose dependencies can never be met.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <numeric>
#include <utility>
#include <vector>

#include "scheduler/policy/explain/estimate.h"
#include "scheduler/policy/policy_testutil.h"

namespace xce::sched {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using testing::SizeIs;

// Gives its arrays indices, by default from 0 on, and answers the questions about them.
struct ArrayStory : Story {
  Job& array(JobId first, const std::vector<uint32_t>& indices) {
    Job& record = Story::array(first, static_cast<uint32_t>(indices.size()));
    record.indices = TaskIndices(indices);
    record.array_index = indices[0];
    ArrayIndices::add_record(record, &runs[first]);
    return record;
  }
  Job& array(JobId first, uint32_t tasks) {
    std::vector<uint32_t> indices(tasks);
    std::iota(indices.begin(), indices.end(), 0);
    return array(first, indices);
  }
  using Story::tell;
  void tell() {
    Story::tell();
    for (const JobId id : view.tracker().take_unasked_indices())
      view.tracker().put_indices(id, ArrayIndices(runs[id]));
  }

  std::map<JobId, ArrayIndices::Runs> runs;
};

TEST(AfterCorr, PairsTasksByIndex) {
  ArrayStory s;
  s.host("h1", 6);
  s.array(1, {1, 2, 3, 4, 5, 6});
  s.array(11, {2, 4, 6}).spec.dependencies = {{DependencyKind::kAfterCorr, 1}};
  s.array(21, {5, 1}).spec.dependencies = {{DependencyKind::kAfterCorr, 1}};
  s.tell();
  EXPECT_THAT(s.round(), ElementsAre(1, 2, 3, 4, 5, 6));
  const std::vector<std::pair<JobId, std::vector<JobId>>> ends_and_starts = {
      {3, {}}, {4, {12}}, {1, {22}}, {6, {13}}, {5, {21}}, {2, {11}}};
  for (const auto& [ended, started] : ends_and_starts) {
    s.end(ended);
    EXPECT_EQ(s.round(), started) << ended;
  }
}

TEST(AfterCorr, WithoutAPartnerAJobWaitsForTheWholeArray) {
  ArrayStory s;
  s.host("h1", 8);
  s.array(1, {1, 2});
  s.job(3);
  s.array(11, {2, 3}).spec.dependencies = {{DependencyKind::kAfterCorr, 1}};
  s.job(21).spec.dependencies = {{DependencyKind::kAfterCorr, 1}};
  s.array(31, 2).spec.dependencies = {{DependencyKind::kAfterCorr, 3}};
  s.tell();
  EXPECT_THAT(s.view.tracker().take_unasked(), ElementsAre(1));
  s.view.tracker().set_array_told(1);
  EXPECT_THAT(s.round(), ElementsAre(1, 2, 3));
  s.end(2);
  EXPECT_THAT(s.round(), ElementsAre(11));
  s.end(1);
  EXPECT_THAT(s.round(), ElementsAre(12, 21));
  s.end(3);
  EXPECT_THAT(s.round(), ElementsAre(31, 32));
}

TEST(AfterCorr, EachTaskWaitsForItsPartner) {
  ArrayStory s;
  s.host("h1", 3);
  s.array(1, 3);
  s.array(4, 3).spec.dependencies = {{DependencyKind::kAfterCorr, 1}};
  s.tell();
  EXPECT_THAT(s.round(), ElementsAre(1, 2, 3));
  EXPECT_EQ(s.view.find(4), s.view.find(6));  // one record as long as nothing tells them apart
  s.end(2);
  EXPECT_THAT(s.round(), ElementsAre(5));
  s.end(1, JobState::kFailed);
  EXPECT_THAT(s.round(), IsEmpty());
  EXPECT_EQ(s.reason(4), "dependency can never be met: job 1 failed");
  EXPECT_EQ(s.why(4), Why::kNeverDependency);
  EXPECT_EQ(s.reason(6), "waiting for job 3 to succeed");
  s.end(3);
  EXPECT_THAT(s.round(), ElementsAre(6));
}

TEST(AfterCorr, ThoseThatEndedLongAgoAreAskedFor) {
  ArrayStory s;
  s.host("h1", 8);
  s.runs[1] = {{1, {2, 0, 1}}};
  s.array(11, 2).spec.dependencies = {{DependencyKind::kAfterCorr, 1}};
  s.tell();
  EXPECT_THAT(s.round(), IsEmpty());
  EXPECT_THAT(s.view.tracker().take_unasked(), ElementsAre(1, 2));
  Job ended;
  ended.id = ended.array_id = 1;
  ended.state = JobState::kCompleted;
  s.view.put_job(ended);
  s.view.set_unknown(2);
  EXPECT_THAT(s.view.tracker().take_unasked(), IsEmpty());
  EXPECT_THAT(s.round(), ElementsAre(11));
  EXPECT_EQ(s.reason(12), "dependency can never be met: job 2 is not known");
}

TEST(AfterCorr, AReasonIsForTheTasksThatItIsTrueOf) {
  ArrayStory s;
  s.array(1, 2);
  s.array(3, 2).spec.dependencies = {{DependencyKind::kAfterCorr, 1}};
  s.tell();
  s.end(1, JobState::kFailed);
  s.now_ms += 60'000;
  std::map<JobId, PendReason> told;
  for (const PendReason& each : collect_reasons(&s.view, s.now_ms, {}, nullptr))
    told[each.job] = each;
  EXPECT_TRUE(told[3].hopeless);
  EXPECT_EQ(told[3].tasks, 1u);
  EXPECT_FALSE(told[4].hopeless);
  EXPECT_EQ(told[2].tasks, 0u);  // of the whole record
}

TEST(AfterCorr, AHundredThousandTasksAreOneRecordUntilTheyDiffer) {
  constexpr uint32_t kMany = 100'000;
  ArrayStory s;
  s.host("h1", 10);
  s.array(1, kMany);
  s.array(kMany + 1, kMany).spec.dependencies = {{DependencyKind::kAfterCorr, 1}};
  s.tell();
  EXPECT_EQ(s.view.records(), 2u);
  EXPECT_THAT(s.round(), SizeIs(10));
  const uint64_t before = s.view.jobs().steps();
  for (JobId id = 1; id <= 10; ++id) s.end(id);
  EXPECT_LT(s.view.jobs().steps() - before, 500u);
  s.jobs[kMany + 1].state = JobState::kKilled;  // all that is left of the second
  s.tell(kMany + 1);
  EXPECT_EQ(s.view.records(), 1u);
}

TEST(AnyDependency, OneIsEnoughAndAllMustBeHopeless) {
  Story s;
  s.host("h1", 2);
  const auto any = [](JobOptions& o) { o.any_dependency = true; };
  s.job(1);
  s.job(2);
  s.options(3, 1, any).spec.dependencies = {{DependencyKind::kAfterOk, 1},
                                            {DependencyKind::kAfterOk, 2}};
  s.options(4, 1, any).spec.dependencies = {{DependencyKind::kAfterNotOk, 1},
                                            {DependencyKind::kAfterNotOk, 2}};
  s.tell();
  s.round();
  s.end(1, JobState::kFailed);
  EXPECT_THAT(s.round(), ElementsAre(4));
  EXPECT_EQ(s.reason(3), "waiting for job 2 to succeed");
  s.end(2, JobState::kFailed);
  EXPECT_EQ(s.why(3), Why::kNeverDependency);
}

TEST(Delay, CountsFromTheOtherJobsStartOrEnd) {
  Story s;
  s.host("h1", 8);
  s.job(1);
  s.job(2).spec.dependencies = {{DependencyKind::kAfter, 1, 60}};
  s.job(3).spec.dependencies = {{DependencyKind::kAfterOk, 1, 90}};
  s.tell();
  EXPECT_THAT(s.round(), ElementsAre(1));
  s.now_ms += 59'000;
  EXPECT_THAT(s.round(), IsEmpty());
  s.now_ms += 1000;
  EXPECT_THAT(s.round(), ElementsAre(2));
  s.end(1);
  EXPECT_THAT(s.round(), IsEmpty());
  EXPECT_EQ(s.why(3), Why::kBegin);
  EXPECT_THAT(s.round(), IsEmpty());  // a minute later
  s.now_ms += 30'000;
  EXPECT_THAT(s.round(), ElementsAre(3));
}

TEST(Delay, DoesNotWaitForAClockThatWasAhead) {
  constexpr int64_t kAheadMs = 86'400'000;
  Story s;
  s.host("h1", 8);
  s.job(1);
  s.tell();
  EXPECT_THAT(s.round(), ElementsAre(1));
  s.now_ms += kAheadMs;
  s.end(1);
  s.now_ms -= kAheadMs;
  EXPECT_THAT(s.round(), IsEmpty());
  Job& waiting = s.job(2);
  waiting.submit_ms = s.now_ms;
  waiting.spec.dependencies = {{DependencyKind::kAfterOk, 1, 30}};
  s.tell();
  EXPECT_THAT(s.round(), IsEmpty());
  s.now_ms += 30'000;
  EXPECT_THAT(s.round(), ElementsAre(2));
}

TEST(DeadDependency, TheJobsOwnWordCountsMoreThanTheClusters) {
  for (const bool cluster_ends : {false, true}) {
    Story s;
    s.job(1);
    for (const auto& [id, what] : {std::pair{2, DeadDependency::kCluster},
                                   {3, DeadDependency::kEnd},
                                   {4, DeadDependency::kWait}}) {
      s.options(id, 1, [&, what = what](JobOptions& o) {
         o.dead_dependency = what;
       }).spec.dependencies = {{DependencyKind::kAfterOk, 1}};
    }
    s.tell();
    s.end(1, JobState::kFailed);
    ReasonLimits limits;
    limits.end_hopeless = cluster_ends;
    std::map<JobId, bool> ends;
    for (const PendReason& each : collect_reasons(&s.view, s.now_ms, limits, nullptr))
      ends[each.job] = each.hopeless;
    EXPECT_EQ(ends[2], cluster_ends);
    EXPECT_TRUE(ends[3]);
    EXPECT_FALSE(ends[4]);
  }
}

}  // namespace
}  // namespace xce::sched
