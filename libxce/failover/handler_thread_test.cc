#include "libxce/failover/handler_thread.h"

#include <capnp/serialize.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <csignal>
#include <future>
#include <string>
#include <vector>

#include "model/schema/client.capnp.h"

namespace xce::client {
namespace {

// A batch is one word, its revision. Batch 1 has events until it is interrupted or released.
class HandlerThreadTest : public testing::Test {
 protected:
  static PushLimits room_for_one_batch() { return {/*bytes=*/1}; }

  void add(uint64_t revision) { handlers_.add_batch({revision}, revision); }
  void begin_endless_batch() {
    add(1);
    has_begun_.get_future().wait();
  }
  void add_action(const std::string& name) {
    handlers_.add_urgent_action([this, name] { handled_.push_back(name); });
  }
  void handle(const Words& words, absl::FunctionRef<bool()> is_interrupted) {
    EXPECT_TRUE(handlers_.is_current());
    if (words.size() > 1) {
      capnp::FlatArrayMessageReader message(
          kj::arrayPtr(reinterpret_cast<const capnp::word*>(words.data()), words.size()));
      const auto push = message.getRoot<wire::ServerMessage>().getPush();
      EXPECT_EQ(push.getEvents()[0].getGap(), push.getRevision());
      handled_.push_back("gap" + std::to_string(push.getRevision()));
      return;
    }
    handled_.push_back(std::to_string(words[0]));
    if (words[0] != 1) return;
    has_begun_.set_value();
    const std::future<void> released = released_.get_future();
    while (!is_interrupted())
      if (released.wait_for(std::chrono::milliseconds(1)) == std::future_status::ready) return;
  }

  using Handled = std::vector<std::string>;
  Handled handled_;  // read only while the thread is idle
  std::promise<void> has_begun_, released_;
  HandlerThread handlers_{
      room_for_one_batch(),
      [this](const Words& words, auto is_interrupted) { handle(words, is_interrupted); },
      [this] { handled_.emplace_back("after gap"); }};
};

TEST_F(HandlerThreadTest, AwaitsThePushesThatItRunsOnItsOwnThread) {
  add(2);
  handlers_.await_pushes();
  EXPECT_EQ(handled_, Handled{"2"});
  EXPECT_FALSE(handlers_.is_current());
}

TEST_F(HandlerThreadTest, ABusyHandlerBlocksNoProducerAndGetsAGap) {
  begin_endless_batch();
  for (uint64_t revision = 2; revision <= 100; ++revision) add(revision);
  released_.set_value();
  handlers_.await_pushes();
  EXPECT_EQ(handled_, (Handled{"1", "gap99", "after gap", "100"}));
}

TEST_F(HandlerThreadTest, AnUrgentActionInterruptsABatch) {
  begin_endless_batch();
  add(2);
  add_action("lost");
  handlers_.await_pushes();
  EXPECT_EQ(handled_, (Handled{"1", "gap2", "after gap", "lost"}));
}

TEST_F(HandlerThreadTest, AStopRunsTheRemainingActionsAndReleasesWaiters) {
  begin_endless_batch();
  add(2);
  std::thread waiter([this] { handlers_.await_pushes(); });
  add_action("lost");
  handlers_.join();
  waiter.join();
  handlers_.await_pushes();
  EXPECT_EQ(handled_.back(), "lost");
  EXPECT_EQ(std::count(handled_.begin(), handled_.end(), "2"), 0);
}

TEST(LibraryThread, TakesNoSignals) {
  const auto blocks_sigterm = [] {
    sigset_t blocked;
    pthread_sigmask(SIG_BLOCK, nullptr, &blocked);
    return sigismember(&blocked, SIGTERM) == 1;
  };
  start_library_thread("test", [&] { EXPECT_TRUE(blocks_sigterm()); }).join();
  EXPECT_FALSE(blocks_sigterm());
}

}  // namespace
}  // namespace xce::client
