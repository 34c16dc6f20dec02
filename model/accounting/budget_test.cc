#include "model/accounting/budget.h"

#include <gtest/gtest.h>

namespace xce {
namespace {

uint64_t billing(const char* weights, const std::vector<Alloc>& allocs) {
  return BillingWeights::parse(weights).value().of(allocs)[Resources::kBilling];
}

TEST(BillingWeights, SumTheWeightedResourcesAndRoundDown) {
  const std::vector<Alloc> job = {{"n1", 4, 8192, {{"gpu:h100", 2}}}, {"n2", 3, 2048, {}}};
  EXPECT_EQ(billing("", job), 7U);
  EXPECT_EQ(billing("CPU=1.0,Mem=0.25G,GRES/gpu=2.0", job), 13U);  // 7 + 2.5 + 4
  EXPECT_EQ(billing("gres/gpu:h100=10,gres/gpu:a100=5", job), 20U);
  EXPECT_EQ(billing("node=.5,mem=1", job), 10241U);
  EXPECT_EQ(billing("cpu=0", job), 0U);
  EXPECT_EQ(billing("gres/gpu=100", {{"n1", 1, 0, {{"gpu:t4", 1, {0}, 250'000}}}}), 25U);
}

TEST(BillingWeights, RefuseWhatTheyCannotCount) {
  for (const char* text : {"cpu", "cpu=", "cpu=-1", "cpu=1e3", "cpu=1G", "disk=1", "cpu=1,,mem=1",
                           "cpu=1234567", "mem=G"})
    EXPECT_FALSE(BillingWeights::parse(text).ok()) << text;
}

TEST(Usage, SaturatesInsteadOfWrapping) {
  Resources rates;
  rates[Resources::kMemory] = uint64_t{1} << 60;
  std::vector<TimeUsed> used;
  add_used(rates, 1000, &used);
  add_used(rates, 1, &used);
  EXPECT_EQ(used_seconds(used, "mem"), UINT64_MAX);
  EXPECT_EQ(used_seconds(used, "cpu"), 0U);
}

}  // namespace
}  // namespace xce
