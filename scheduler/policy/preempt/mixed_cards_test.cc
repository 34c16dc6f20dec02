#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "scheduler/policy/scenario_testutil.h"

namespace xce::sched {
namespace {

using testing::UnorderedElementsAre;

// Two equal hosts with three types of card, and limits that no single type or mix meets.
class MixedCards : public Scenario {
 protected:
  MixedCards() {
    for (const char* const name : {"h1", "h2"}) {
      s.host(name, 8, 1000, {{"gpu:a", 1, {0}}, {"gpu:b", 1, {1}}, {"gpu:c", 1, {2}}});
    }
  }

  void limit(uint32_t a, uint32_t b, uint32_t c) {
    account("lab", [&](Association& lab) {
      lab.max_gres = {{"gpu:a", a}, {"gpu:b", b}, {"gpu:c", c}};
    });
  }

  std::vector<std::string> cards_of(JobId id) {
    std::vector<std::string> cards;
    for (const Alloc& alloc : s.jobs.at(id).allocs) {
      for (const Gres& gres : alloc.gres) cards.insert(cards.end(), gres.count, gres.name);
    }
    return cards;
  }
};

TEST_F(MixedCards, EachHostGivesAnotherType) {
  limit(0, 1, 1);
  Job& job = submit({1, kHour, "default", "lab", {{"gpu", 1}}});
  job.spec.nodes = 2;
  settle();
  EXPECT_THAT(cards_of(job.id), UnorderedElementsAre("gpu:b", "gpu:c"));
}

TEST_F(MixedCards, EachPartGetsAnotherType) {
  limit(0, 1, 1);
  const JobId id = submit({1, kHour, "default", "lab"}, [](JobOptions& options) {
    options.parts = {JobPart{1, 1}, JobPart{1, 2}};
    for (JobPart& part : options.parts) part.gres = {{"gpu", 1}};
  });
  s.jobs.at(id).spec.nodes = 2;
  settle();
  EXPECT_THAT(cards_of(id), UnorderedElementsAre("gpu:b", "gpu:c"));
}

TEST_F(MixedCards, ATotalGetsAnotherMixOnEachHost) {
  limit(0, 2, 1);
  const JobId id = submit({1, kHour, "default", "lab"}, [](JobOptions& options) {
    options.total_gpus = {{"gpu", 3}};
  });
  settle();
  EXPECT_THAT(cards_of(id), UnorderedElementsAre("gpu:b", "gpu:b", "gpu:c"));
}

TEST_F(MixedCards, APartLeavesTheTypeThatALaterOneNames) {
  for (int i = 3; i <= 300; ++i) {
    s.host("h" + std::to_string(i), 8, 1000,
           {{"gpu:a", 1, {0}}, {"gpu:b", 1, {1}}, {"gpu:c", 1, {2}}});
  }
  limit(1, 1, 1);
  const JobId id = submit({1, kHour, "default", "lab"}, [](JobOptions& options) {
    options.parts = {JobPart{1, 1}, JobPart{1, 2}, JobPart{1, 3}};
    for (JobPart& part : options.parts) part.gres = {{part.cpus == 3 ? "gpu:a" : "gpu", 1}};
  });
  s.jobs.at(id).spec.nodes = 3;
  settle();
  EXPECT_THAT(cards_of(id), UnorderedElementsAre("gpu:a", "gpu:b", "gpu:c"));
}

TEST_F(MixedCards, ARangeOfHostsGetsNoCardThatIsTaken) {
  limit(2, 0, 0);
  run({1, kHour, "default", "", {{"gpu:b", 1}, {"gpu:c", 1}}}, "h1");
  run({1, kHour, "default", "", {{"gpu:a", 1}, {"gpu:c", 1}}}, "h2");
  const JobId id = submit({1, kHour, "default", "lab", {{"gpu", 1}}},
                          [](JobOptions& options) { options.max_nodes = 4; });
  s.jobs.at(id).spec.nodes = 2;
  settle();
  EXPECT_FALSE(runs(id));
}

TEST_F(MixedCards, APreemptorKeepsItsClaim) {
  limit(0, 1, 1);
  for (const char* const host : {"h1", "h2"}) run({1, kHour, "low", "", {{"gpu", 3}}}, host);
  Job& job = submit({1, kHour, "default", "lab", {{"gpu", 1}}});
  job.spec.nodes = 2;
  settle();
  EXPECT_EQ(victims.size(), 2U);
  EXPECT_EQ(s.view.claims().count(job.id), 1U);
  release_victims();
  EXPECT_THAT(cards_of(job.id), UnorderedElementsAre("gpu:b", "gpu:c"));
}

}  // namespace
}  // namespace xce::sched
