#include "worker/agent/sampler.h"

#include <gtest/gtest.h>

#include <algorithm>

namespace xce::worker {
namespace {

TEST(Sampler, AJobCountsWithItsStepsAndIsKnownAfterItsEnd) {
  Sampler sampler;
  sampler.add(5000, {{7, 7, 10, 100, {1, 2}}, {8, 7, 4000, 900}}, {0, 100, 50});
  sampler.add(10000, {{7, 7, 30, 100, {1, 2}}}, {});
  sampler.add(15000, {}, {});
  EXPECT_EQ(sampler.lines(7), "5000 4010 1000 75\n10000 4030 100 -1\n");
  for (JobId id = 100; id <= 100 + Sampler::kMaxEndedJobs; ++id) sampler.add(20000, {{id, id}}, {});
  EXPECT_EQ(sampler.lines(7), "");
}

TEST(Sampler, ALongJobKeepsFewSamplesAndItsPeak) {
  Sampler sampler;
  for (uint64_t i = 1; i <= 20000; ++i)
    sampler.add(static_cast<int64_t>(i) * 5000, {{7, 7, i, i == 7001 ? 999999u : 1}}, {});
  const std::string lines = sampler.lines(7);
  EXPECT_LT(std::count(lines.begin(), lines.end(), '\n'), Sampler::kMaxSamples);
  EXPECT_NE(lines.find(" 999999 -1\n"), lines.npos);
  EXPECT_NE(lines.find("100000000 20000 1 -1\n"), lines.npos);
}

}  // namespace
}  // namespace xce::worker
