// Tasks over several hosts, and what a job may ask of its hosts beyond amounts.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "scheduler/policy/explain/estimate.h"
#include "scheduler/policy/policy_testutil.h"

namespace xce::sched {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

// A job of so many tasks with one cpu each.
JobOptions& tasks(JobOptions& options, uint32_t number) {
  options.tasks = number;
  return options;
}

TEST(Shapes, TasksGoToTheFullestHostThatTakesThemAll) {
  Story s;
  s.host("h1", 16);
  s.host("h2", 4);
  s.options(1, 1, [](JobOptions& o) { tasks(o, 4); });
  s.tell();
  EXPECT_THAT(s.round(), ElementsAre(1));
  EXPECT_EQ(s.tasks_of(1), "h2:4");
  EXPECT_EQ(s.jobs[1].allocs[0].cpus, 4u);
}

TEST(Shapes, PackedIsOverAsFewHostsAsItTakes) {
  Story s;
  for (const char* name : {"h1", "h2", "h3"}) s.host(name, 8);
  s.host("h4", 4);
  s.options(1, 1, [](JobOptions& o) { tasks(o, 12); });
  s.tell();
  s.round();
  EXPECT_EQ(s.tasks_of(1), "h1:8 h4:4");  // no room is left on either
}

TEST(Shapes, SpreadIsOverAsManyHostsAsThereAre) {
  Story s;
  s.host("h1", 8);
  s.host("h2", 8);
  s.host("h3", 1);
  s.options(1, 1, [](JobOptions& o) { tasks(o, 7).spread = true; });
  s.tell();
  s.round();
  EXPECT_EQ(s.tasks_of(1), "h3:1 h1:3 h2:3");
}

TEST(Shapes, AGivenNumberOfHostsSharesEvenlyIfItCan) {
  Story s;
  s.host("h1", 4);
  s.host("h2", 4);
  const auto two_hosts = [](JobOptions& o) { tasks(o, 4).max_nodes = 2; };
  s.options(1, 1, two_hosts).spec.nodes = 2;
  s.tell();
  s.round();
  EXPECT_EQ(s.tasks_of(1), "h1:2 h2:2");
  s.job(2);
  s.tell(2);
  s.round();
  ASSERT_EQ(s.host_of(2), "h1");
  s.end(1);
  s.options(3, 1, [](JobOptions& o) { tasks(o, 6).max_nodes = 2; }).spec.nodes = 2;
  s.tell(3);
  s.round();
  EXPECT_EQ(s.tasks_of(3), "h1:3 h2:3");
  s.end(3);
  s.options(4, 1, [](JobOptions& o) { tasks(o, 7).max_nodes = 2; }).spec.nodes = 2;
  s.tell(4);
  s.round();
  EXPECT_EQ(s.tasks_of(4), "h1:3 h2:4");
}

TEST(Shapes, LimitsOfEachHostHold) {
  Story s;
  for (const char* name : {"h1", "h2", "h3"}) s.host(name, 16, 1000);
  s.options(1, 2, [](JobOptions& o) { tasks(o, 6).tasks_per_host = 2; });
  s.options(2, 1, [](JobOptions& o) { tasks(o, 8).memory_per_cpu_mb = 300; });
  s.tell();
  s.round();
  EXPECT_EQ(s.tasks_of(1), "h1:2 h2:2 h3:2");
  EXPECT_EQ(s.tasks_of(2), "h1:3 h2:3 h3:2");
  EXPECT_EQ(s.jobs[2].allocs[0].memory_mb, 900u);
}

TEST(Shapes, WithoutTasksARangeOfHostsTakesThoseThatAreFree) {
  Story s;
  for (const char* name : {"h1", "h2", "h3"}) s.host(name, 4);
  s.options(1, 4, [](JobOptions& o) { o.max_nodes = 5; }).spec.nodes = 2;
  s.options(2, 4, [](JobOptions& o) { o.max_nodes = 5; }).spec.nodes = 2;
  s.tell();
  EXPECT_THAT(s.round(), ElementsAre(1));
  EXPECT_EQ(s.tasks_of(1), "h1:1 h2:1 h3:1");
}

TEST(Shapes, WhatCanNeverFitSaysSoAndHoldsUpNobody) {
  Story s;
  s.host("h1", 8);
  s.host("h2", 8);
  s.options(1, 1, [](JobOptions& o) { tasks(o, 17); });
  s.options(2, 1, [](JobOptions& o) { tasks(o, 6).tasks_per_host = 2; });
  s.options(3, 1, [](JobOptions& o) { tasks(o, 16); });
  s.job(4);
  s.tell();
  EXPECT_THAT(s.round(), ElementsAre(3));
  EXPECT_EQ(s.why(1), Why::kNoHost);
  EXPECT_THAT(s.reason(1), HasSubstr("the job's 17 tasks cannot be placed"));
  EXPECT_EQ(s.why(2), Why::kNoHost);
  EXPECT_EQ(s.why(4), Why::kResources);
}

TEST(Shapes, ALargeJobIsPromisedItsStart) {
  for (const Backfill backfill : {Backfill::kEasy, Backfill::kConservative}) {
    Story s;
    PassOptions limits;
    limits.backfill = backfill;
    s.host("h1", 8);
    s.host("h2", 8);
    s.job(1, 6).spec.time_limit_s = 100;
    s.options(2, 1, [](JobOptions& o) { tasks(o, 16); }).spec.time_limit_s = 100;
    s.job(3, 1).spec.time_limit_s = 1000;  // would delay it
    s.job(4, 1).spec.time_limit_s = 50;
    s.tell();
    EXPECT_THAT(s.round(limits), ElementsAre(1, 4));
    EXPECT_THAT(s.reason(2), HasSubstr("waiting for resources for 16 tasks"));
    const auto starts = estimate_starts(gather_outlook(s.view, s.now_ms, {}), {});
    EXPECT_EQ(starts[0].job, 2u);
    s.end(1);
    s.end(4);
    EXPECT_THAT(s.round(limits), ElementsAre(2));
  }
}

TEST(Resources, AnyTypeServesWhoAsksForTheKind) {
  Story s;
  s.host("h1", 8, 1000, {{"gpu:a100", 2}, {"gpu:h100", 2}});
  s.job(1).spec.gres = {{"gpu:h100", 1}};
  s.job(2).spec.gres = {{"gpu", 3}};
  s.job(3).spec.gres = {{"gpu:h100", 1}};
  s.tell();
  EXPECT_THAT(s.round(), ElementsAre(1, 2));
  const std::vector<Gres> all_that_is_left = {{"gpu:a100", 2}, {"gpu:h100", 1}};
  EXPECT_EQ(s.jobs[2].allocs[0].gres, all_that_is_left);
  EXPECT_EQ(s.why(3), Why::kResources);
}

TEST(Resources, ATypeAndOneMoreOfTheKindAreTwo) {
  Story s;
  s.host("h1", 8, 1000, {{"gpu:h100", 1}});
  s.host("h2", 8, 1000, {{"gpu:a100", 1}, {"gpu:h100", 1}});
  s.job(1).spec.gres = {{"gpu", 1}, {"gpu:h100", 1}};
  s.tell();
  s.round();
  EXPECT_EQ(s.host_of(1), "h2");
}

TEST(Resources, AllMemoryIsThatOfAHostWithoutOthers) {
  Story s;
  s.host("h1", 8, 1000);
  s.job(1).spec.memory_mb = 1;
  s.options(2, 1, [](JobOptions& o) { o.all_memory = true; });
  s.tell();
  EXPECT_THAT(s.round(), ElementsAre(1));
  s.end(1);
  EXPECT_THAT(s.round(), ElementsAre(2));
  EXPECT_EQ(s.jobs[2].allocs[0].memory_mb, 1000u);
}

// ---- which hosts

TEST(Where, FeaturesNamesAndTheQueuesHosts) {
  Story s;
  s.host("n1", 8, 1000, {}, {"intel", "ib"});
  s.host("n2", 8, 1000, {}, {"intel"});
  s.host("n3", 8, 1000, {}, {"amd", "ib"});
  s.queue("short").hosts = "n[2-3]";
  s.options(1, 1, [](JobOptions& o) { o.features = "intel&ib"; });
  s.options(2, 1, [](JobOptions& o) { o.refused_hosts = "n[1-2]"; });
  s.options(3, 1, [](JobOptions& o) { o.wanted_hosts = "n2"; });
  s.options(4, 1, [](JobOptions& o) { o.refused_hosts = "n2"; }).spec.queue = "short";
  s.options(5, 1, [](JobOptions& o) { o.features = "arm"; });
  s.tell();
  EXPECT_THAT(s.round(), ElementsAre(1, 2, 3, 4));
  EXPECT_EQ(s.host_of(1) + s.host_of(2) + s.host_of(3) + s.host_of(4), "n1n3n2n3");
  EXPECT_EQ(s.reason(5), "no host matches the job's host list, features and queue");
  s.host("n3", 8, 1000, {}, {"arm"});
  EXPECT_THAT(s.round(), ElementsAre(5));  // judged anew
}

TEST(Where, HostsThatAreWantedAreAmongOthers) {
  Story s;
  for (const char* name : {"n1", "n2", "n3"}) s.host(name, 4);
  s.options(1, 1, [](JobOptions& o) { o.wanted_hosts = "n3"; }).spec.nodes = 2;
  s.tell();
  s.round();
  EXPECT_THAT(s.tasks_of(1), HasSubstr("n3:1"));
  EXPECT_EQ(s.jobs[1].allocs.size(), 2u);
  s.options(2, 4, [](JobOptions& o) { o.wanted_hosts = "n3"; }).spec.nodes = 2;
  s.tell(2);
  EXPECT_THAT(s.round(), IsEmpty());  // not without it
}

TEST(Where, InBracketsAllHostsHaveTheSameFeature) {
  Story s;
  s.host("n1", 1, 1000, {}, {"rack1"});
  s.host("n2", 1, 1000, {}, {"rack2"});
  const auto same_rack = [](JobOptions& o) { o.features = "[rack1|rack2]"; };
  s.options(1, 1, same_rack).spec.nodes = 2;
  s.tell();
  EXPECT_THAT(s.round(), IsEmpty());
  s.host("n3", 1, 1000, {}, {"rack2"});
  EXPECT_THAT(s.round(), ElementsAre(1));
  EXPECT_EQ(s.tasks_of(1), "n2:1 n3:1");
}

}  // namespace
}  // namespace xce::sched
