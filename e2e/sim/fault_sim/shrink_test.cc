#include "e2e/sim/fault_sim/shrink.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <numeric>

namespace xce::sim {
namespace {

std::vector<size_t> first(size_t count) {
  std::vector<size_t> events(count);
  std::iota(events.begin(), events.end(), 0);
  return events;
}

bool has(const std::vector<size_t>& events, size_t event) {
  return std::count(events.begin(), events.end(), event) != 0;
}

TEST(Shrink, KeepsOnlyTheEventsThatTheFailureNeeds) {
  const auto fails = [](const auto& kept) {
    return has(kept, 0) && has(kept, 17) && has(kept, 58);
  };
  EXPECT_EQ(shrink(first(60), fails, 1000), (std::vector<size_t>{0, 17, 58}));
}

TEST(Shrink, RemovesAnEventOnceAnotherOneIsGone) {
  const auto fails = [](const auto& kept) {
    return has(kept, 1) && (has(kept, 2) || !has(kept, 0));
  };
  EXPECT_EQ(shrink(first(3), fails, 1000), std::vector<size_t>{1});
}

TEST(Shrink, StopsAfterTheGivenNumberOfRuns) {
  size_t runs = 0;
  const auto fails = [&runs](const auto& kept) { return ++runs != 0 && kept.size() == 60; };
  EXPECT_EQ(shrink(first(60), fails, 7).size(), 60U);
  EXPECT_EQ(runs, 7U);
}

}  // namespace
}  // namespace xce::sim
