#include "e2e/sim/fault_sim/os/process.h"

#include <gtest/gtest.h>

#include <chrono>
#include <condition_variable>
#include <cstdlib>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

namespace xce::sim {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using std::chrono::steady_clock;

class ProcessTest : public testing::Test {
 protected:
  uint64_t now_ms() const { return world_.now() / kMs; }

  World world_{1, false};
  Clock clock_{&world_};
  std::mutex mutex_;
  std::condition_variable changed_;
  Process process_{&world_, &clock_, {{"NAME", "simulated"}}};
};

TEST_F(ProcessTest, ThreadsWaitInSimulatedTime) {
  uint64_t timed_out_ms = 0, notified_ms = 0, joined_ms = 0;
  process_.spawn([&] {
    bool done = false;
    std::thread other([&] {
      std::this_thread::sleep_for(seconds(3600));
      done = true;
      changed_.notify_one();
      std::this_thread::sleep_for(seconds(1));
    });
    std::unique_lock<std::mutex> lock(mutex_);
    EXPECT_FALSE(changed_.wait_for(lock, seconds(5), [&] { return done; }));
    timed_out_ms = now_ms();
    changed_.wait(lock, [&] { return done; });
    notified_ms = now_ms();
    other.join();
    joined_ms = now_ms();
  });
  world_.run_until(4000 * kSecond);
  EXPECT_EQ(timed_out_ms, 5000U);
  EXPECT_EQ(notified_ms, 3'600'000U);
  EXPECT_EQ(joined_ms, 3'601'000U);
}

TEST_F(ProcessTest, ASlowClockLengthensWaits) {
  const Clock slow(&world_, 50);
  Process process(&world_, &slow);
  steady_clock::duration measured{};
  uint64_t true_ms = 0;
  process.spawn([&] {
    const auto began = steady_clock::now();
    std::this_thread::sleep_for(seconds(1));
    measured = steady_clock::now() - began;
    true_ms = now_ms();
  });
  world_.run_until(10 * kSecond);
  EXPECT_EQ(measured / milliseconds(1), 1000);
  EXPECT_EQ(true_ms, 2000U);
}

TEST_F(ProcessTest, EachThreadHasItsOwnThreadLocals) {
  std::vector<std::string> seen;
  for (const char* const name : {"a", "b"}) {
    process_.spawn([&seen, name] {
      thread_local std::string text(30, '.');
      text += name;
      Process::sleep(name[0] * kMs);
      seen.push_back(text.substr(29));
    });
  }
  world_.run_until(kSecond);
  EXPECT_EQ(seen, (std::vector<std::string>{".a", ".b"}));
}

TEST_F(ProcessTest, HasItsOwnEnvironment) {
  process_.enter([] {
    EXPECT_STREQ(std::getenv("NAME"), "simulated");
    EXPECT_EQ(std::getenv("PATH"), nullptr);
  });
  EXPECT_NE(std::getenv("PATH"), nullptr);
}

TEST_F(ProcessTest, RunsNothingWhileFrozen) {
  uint64_t thread_ms = 0, event_ms = 0;
  process_.spawn([&] {
    Process::sleep(kSecond);
    thread_ms = now_ms();
  });
  process_.after(kSecond, [&] { event_ms = now_ms(); });
  world_.at(500 * kMs, [&] { process_.set_frozen(true); });
  world_.at(7 * kSecond, [&] { process_.set_frozen(false); });
  world_.run_until(10 * kSecond);
  EXPECT_EQ(thread_ms, 7000U);
  EXPECT_EQ(event_ms, 7000U);
}

TEST_F(ProcessTest, EndsAtOnceAndDropsItsEvents) {
  bool returned = false, event_ran = false, stopped = false;
  process_.spawn([&] {
    std::unique_lock<std::mutex> lock(mutex_);
    changed_.wait(lock, [&] { return stopped; });
    changed_.wait_for(lock, seconds(60), [] { return false; });
    returned = true;
  });
  process_.after(2 * kSecond, [&] { event_ran = true; });
  world_.run_until(kSecond);
  process_.end([&] {
    stopped = true;
    changed_.notify_all();
  });
  EXPECT_TRUE(returned);
  world_.run_until(100 * kSecond);
  EXPECT_FALSE(event_ran);
}

}  // namespace
}  // namespace xce::sim
