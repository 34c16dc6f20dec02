#include "model/types/packed_step.h"

#include <gtest/gtest.h>

#include <random>
#include <string>

namespace xce {
namespace {

Step step_on(size_t hosts) {
  Step step;
  step.job = 7;
  for (size_t i = 0; i < hosts; ++i) step.hosts.push_back("n" + std::to_string(i));
  return step;
}

std::shared_ptr<const Step> shared_step(Step step) {
  return std::make_shared<const Step>(std::move(step));
}

TEST(PackedStep, RegularListsTakeAFewBytes) {
  Step step = step_on(10'000);
  step.tasks.assign(10'000, 2);
  step.tasks.back() = 1;
  const Step small = packed(step);
  EXPECT_EQ(small.packed_hosts.get(), "n[0-9999]");
  EXPECT_EQ(small.packed_counts.get(), "10000;;2(x9999),1;");
  EXPECT_TRUE(small.hosts.empty());
  EXPECT_TRUE(small.tasks.empty());
  EXPECT_EQ(job_hosts_of(small), 10'000);
}

TEST(PackedStep, AnyListsComeBackUnchanged) {
  for (uint32_t seed = 0; seed < 300; ++seed) {
    std::mt19937 random(seed);
    Step step = step_on(1 + random() % 60);
    for (std::string& host : step.hosts) {
      static constexpr const char* kEnds[] = {"", "", "", "-0", "-007", ".lab", "x9"};
      host += kEnds[random() % 7];
    }
    if (seed % 10 == 0) step.hosts[0] = "odd[1-2]";
    if (seed % 3 == 0) std::shuffle(step.hosts.begin(), step.hosts.end(), random);
    for (const auto list : {&Step::tasks, &Step::gpus, &Step::memory_mb}) {
      if (random() % 2 == 0) continue;
      for (size_t i = 0; i < step.hosts.size(); ++i) (step.*list).push_back(random() % 3);
    }
    const Step small = packed(step);
    EXPECT_EQ(is_packed(small), step.hosts.size() >= 4 && seed % 10 != 0) << seed;
    EXPECT_EQ(reserves_gpus(small), !step.gpus.empty()) << seed;
    const auto back = unpacked(shared_step(packed(with_plain_counts(small))));
    EXPECT_FALSE(is_packed(*back));
    EXPECT_EQ(back->hosts, step.hosts) << seed;
    EXPECT_EQ(back->tasks, step.tasks) << seed;
    EXPECT_EQ(back->gpus, step.gpus) << seed;
    EXPECT_EQ(back->memory_mb, step.memory_mb) << seed;
  }
}

TEST(PackedStep, MalformedCountsGiveNoLists) {
  for (const char* counts : {"x", "20;;1(x21);", "20;;1(x19);", "20;;1(x;", "20;;1(x-1);",
                             "99999999999;;1(x99999999999);", ";;;;;;"}) {
    Step step;
    step.packed_hosts = std::string("n[0-999999999]");
    step.packed_counts = std::string(counts);
    const auto plain = unpacked(shared_step(step));
    EXPECT_TRUE(plain->tasks.empty()) << counts;
    EXPECT_LE(plain->hosts.size(), 20) << counts;
  }
}

}  // namespace
}  // namespace xce
