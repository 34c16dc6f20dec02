// Which hosts a job gets if they have weights, and if it asks for a total of GPUs.
#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <vector>

#include "scheduler/policy/scenario_testutil.h"

namespace xce::sched {
namespace {

class HostWeightTest : public Scenario {
 protected:
  void add_host(const std::string& name, uint32_t cpus, uint32_t weight) {
    Host host;
    host.attrs.name = name;
    host.attrs.cpus = cpus;
    host.attrs.features = {name};
    host.weight = weight;
    host.modify_index = ++s.revision;
    s.view.put_host(host);
  }
};

TEST_F(HostWeightTest, AHeavyHostComesLastAlthoughItFitsBest) {
  add_host("big", 2, 10);
  add_host("c1", 4, 0);
  add_host("c2", 8, 2);
  EXPECT_EQ(s.host_of(run({2})), "c1");
  EXPECT_EQ(s.host_of(run({2})), "c1");
  EXPECT_EQ(s.host_of(run({2})), "c2");
  run({6});
  EXPECT_EQ(s.host_of(run({2})), "big");
}

TEST_F(HostWeightTest, EqualHostsDifferByANewWeight) {
  add_host("a", 4, 0);
  add_host("b", 4, 3);
  add_host("a", 4, UINT32_MAX);
  EXPECT_EQ(s.host_of(run({1})), "b");
}

TEST_F(HostWeightTest, TasksTakeSeveralLightHostsBeforeOneHeavyHost) {
  add_host("big", 16, 10);
  add_host("c1", 4, 0);
  add_host("c2", 4, 0);
  const JobId id = submit({}, [](JobOptions& options) { options.tasks = 8; });
  settle();
  EXPECT_EQ(s.tasks_of(id), "c1:4 c2:4");
}

TEST_F(HostWeightTest, DecidesBetweenAlternativeFeatures) {
  add_host("a", 4, 10);
  add_host("b", 4, 0);
  const JobId id = submit({}, [](JobOptions& options) { options.features = "[a|b]"; });
  settle();
  EXPECT_EQ(s.host_of(id), "b");
}

TEST_F(HostWeightTest, AFreeHeavyHostComesBeforeAVictim) {
  add_host("big", 4, 10);
  add_host("c1", 4, 0);
  run({4, kHour, "low"});
  EXPECT_EQ(s.host_of(run({4})), "big");
  EXPECT_EQ(victims, std::vector<JobId>{});
}

class TotalGpusTest : public Scenario {
 protected:
  TotalGpusTest() {
    for (const char* const name : {"g1", "g2", "g3"}) s.host(name, 8, 1000, {{"gpu:a", 4}});
  }

  JobId submit_total(uint32_t gpus, uint32_t tasks = 0, uint32_t cpus_per_gpu = 0) {
    const JobId id = submit({}, [&](JobOptions& options) {
      options.total_gpus = {{"gpu", gpus}};
      options.tasks = tasks;
      options.cpus_per_gpu = cpus_per_gpu;
    });
    settle();
    return id;
  }

  // The GPUs and CPUs on each host, such as "g1:3/1".
  std::string shares_of(JobId id) {
    std::string text;
    for (const Alloc& alloc : s.jobs.at(id).allocs) {
      text += (text.empty() ? "" : " ") + alloc.host + ":" + std::to_string(gpus_in(alloc.gres)) +
              "/" + std::to_string(alloc.cpus);
    }
    return text;
  }
};

TEST_F(TotalGpusTest, TakesOneHostIfThatHasRoom) {
  EXPECT_EQ(shares_of(submit_total(4)), "g1:4/1");
}

TEST_F(TotalGpusTest, TakesWhatIsFreeOnSeveralHosts) {
  run({1, kHour, "default", "", {{"gpu", 1}}}, "g1");
  run({1, kHour, "default", "", {{"gpu", 3}}}, "g2");
  run({1, kHour, "default", "", {{"gpu", 4}}}, "g3");
  const JobId id = submit_total(4);
  EXPECT_EQ(shares_of(id), "g1:3/1 g2:1/1");
  EXPECT_EQ(s.tasks_of(id), "g1:1 g2:1");
}

TEST_F(TotalGpusTest, TasksAndCpusFollowTheGpus) {
  const JobId id = submit_total(6, 12);
  EXPECT_EQ(shares_of(id), "g1:4/8 g2:2/4");
  EXPECT_EQ(s.tasks_of(id), "g1:8 g2:4");
  EXPECT_EQ(shares_of(submit_total(3, 0, 4)), "g3:2/8 g2:1/4");
}

TEST_F(TotalGpusTest, PreemptsOnlyForTheMissingGpus) {
  for (int i = 0; i < 9; ++i) run({1, kHour, "low", "", {{"gpu", 1}}});
  const JobId id = submit_total(5);
  release_victims();
  EXPECT_TRUE(runs(id));
  EXPECT_EQ(victims.size(), 2U);
}

TEST_F(TotalGpusTest, SaysWhyItCanNeverStart) {
  EXPECT_EQ(s.reason(submit_total(13)),
            "the job's 13 tasks cannot be placed: the 3 suitable hosts can run only 12 of them; "
            "each of the job's GPUs counts as a task");
}

}  // namespace
}  // namespace xce::sched
