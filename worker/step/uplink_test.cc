#include "worker/step/uplink.h"

#include <gtest/gtest.h>

namespace xce::worker {
namespace {

TEST(Uplink, GivesUpOnACommandThatIsUnreachableForAMinute) {
  const int64_t before_ms = stream::steady_ms();
  Uplink uplink({std::string(32, 'k'), 0, {}}, 0, 1);  // no address leads to the command
  const int64_t after_ms = stream::steady_ms();
  stream::Turn turn;
  std::vector<std::string> messages;
  uplink.join(&turn, &messages);
  EXPECT_FALSE(uplink.gone(before_ms + 60'000));
  EXPECT_TRUE(uplink.gone(after_ms + 60'001));
}

}  // namespace
}  // namespace xce::worker
