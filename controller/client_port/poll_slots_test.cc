#include "controller/client_port/poll_slots.h"

#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <set>

namespace xce::service {
namespace {

// The pause that each of these commands gets after ten minutes.
uint32_t settled_pause_ms(size_t commands) {
  PollSlots slots;
  std::multiset<uint64_t> due;
  for (size_t i = 0; i < commands; ++i) due.insert(0);
  uint32_t pause_ms = 0;
  while (*due.begin() < 600'000) {
    const uint64_t now_ms = due.extract(due.begin()).value();
    pause_ms = slots.book(now_ms);
    due.insert(now_ms + pause_ms);
  }
  return pause_ms;
}

TEST(PollSlots, ThePauseGrowsWithTheNumberOfWaitingCommands) {
  EXPECT_EQ(settled_pause_ms(100), 1000U);
  EXPECT_EQ(settled_pause_ms(1000), 4000U);
  EXPECT_EQ(settled_pause_ms(50'000), 60'000U);
}

}  // namespace
}  // namespace xce::service
