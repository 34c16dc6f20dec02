// Nobody waits for a call that hangs longer than he said.
#include "common/base/detached.h"

#include <gtest/gtest.h>
#include <signal.h>

#include <atomic>
#include <future>
#include <memory>
#include <string>

namespace xce {
namespace {

using std::chrono::milliseconds;

TEST(Detached, AnAnswerInTimeIsReturned) {
  EXPECT_EQ(call_within(milliseconds(10'000), [] { return std::string("yes"); }), "yes");
}

TEST(Detached, ACallThatHangsIsLeftAlone) {
  const auto answer = std::make_shared<std::promise<void>>();
  const auto ended = std::make_shared<std::atomic<bool>>(false);
  const auto got = call_within(milliseconds(20), [answer, ended] {
    answer->get_future().wait();
    return ended->exchange(true);
  });
  EXPECT_EQ(got, std::nullopt);
  EXPECT_FALSE(*ended);
  answer->set_value();
  while (!*ended) continue;  // it goes on, and nobody minds
}

TEST(Detached, SignalsAreForTheProgramsOwnThreads) {
  const auto blocked = call_within(milliseconds(10'000), [] {
    sigset_t now;
    pthread_sigmask(SIG_SETMASK, nullptr, &now);
    return sigismember(&now, SIGTERM);
  });
  EXPECT_EQ(blocked, 1);
}

}  // namespace
}  // namespace xce
