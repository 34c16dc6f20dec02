// What a C program sees when its push handler cannot keep up with a flood of events.
#include <gtest/gtest.h>

#include <chrono>
#include <condition_variable>
#include <cstring>
#include <mutex>
#include <thread>
#include <utility>

#include "libxce/client/testing/client_fixture.h"

namespace xce::client {
namespace {

constexpr uint64_t kFlood = 2000;
constexpr std::chrono::milliseconds kPerEvent{20};

class SlowHandler : public testing::Test {
 protected:
  struct Handled {
    uint64_t revision = 0;  // of the last event or gap
    uint64_t events = 0, gaps = 0, losses = 0;
    uint64_t revision_at_loss = 0, losses_at_reconnect = 0;
  };

  void TearDown() override { xcecli_ctx_free(ctx_); }

  void start(xce_host_role_t role) {
    xce_client_config_t config;
    xce_client_config_init(&config);
    config.role = role;
    std::strcpy(config.name, "slow");
    for (const MockMaster* master : {&first_, &second_}) {
      std::strcpy(config.masters[config.nmasters], "127.0.0.1");
      config.master_ports[config.nmasters++] = master->port();
    }
    ASSERT_EQ(xcecli_ctx_init(&ctx_, &config), 0);
    xcecli_set_push_handler(ctx_, on_push, this);
    xcecli_set_disconnect_handler(ctx_, on_loss, this);
    xcecli_set_reconnect_handler(ctx_, on_reconnect, this);
    ASSERT_EQ(xcecli_start(ctx_), 0);
  }
  void flood() {
    for (uint64_t revision = 1; revision <= kFlood; ++revision) first_.push_removed(revision, 1);
  }
  // The reply follows the pushes on the connection, so they have all been read when this returns.
  void flood_and_say_hello() {
    flood();
    ASSERT_EQ(xcecli_hello(ctx_, nullptr), 0) << error().message;
  }
  Handled handled() {
    const std::lock_guard<std::mutex> lock(mutex_);
    return handled_;
  }
  bool wait_for_loss() {
    std::unique_lock<std::mutex> lock(mutex_);
    return lost_.wait_for(lock, std::chrono::seconds(30), [this] { return handled_.losses > 0; });
  }

  MockMaster first_{serve}, second_{serve};
  xcecli_ctx_t ctx_ = nullptr;

 private:
  static void on_push(xcecli_ctx_t /*ctx*/, const xce_event_t* event, void* arg) {
    auto* const self = static_cast<SlowHandler*>(arg);
    std::this_thread::sleep_for(kPerEvent);
    const std::lock_guard<std::mutex> lock(self->mutex_);
    Handled& handled = self->handled_;
    const bool is_gap = event->kind == XCE_EVENT_GAP;
    EXPECT_TRUE(is_gap || event->revision == handled.revision + 1) << "an event is missing";
    handled.revision = event->revision;
    ++(is_gap ? handled.gaps : handled.events);
  }
  static void on_loss(xcecli_ctx_t /*ctx*/, void* arg) {
    auto* const self = static_cast<SlowHandler*>(arg);
    const std::lock_guard<std::mutex> lock(self->mutex_);
    ++self->handled_.losses;
    self->handled_.revision_at_loss = self->handled_.revision;
    self->lost_.notify_all();
  }
  static int on_reconnect(xcecli_ctx_t /*ctx*/, void* arg) {
    auto* const self = static_cast<SlowHandler*>(arg);
    const std::lock_guard<std::mutex> lock(self->mutex_);
    self->handled_.losses_at_reconnect = self->handled_.losses;
    return 0;
  }

  std::mutex mutex_;
  std::condition_variable lost_;
  Handled handled_;
};

TEST_F(SlowHandler, DelaysNoReply) {
  start(HostRole_user);
  flood_and_say_hello();
  EXPECT_LT(handled().revision, kFlood);
  EXPECT_EQ(xcecli_generation(ctx_), 1U);
}

TEST_F(SlowHandler, GetsAGapAndThenTheLossBeforeTheNextConnection) {
  start(HostRole_user);
  flood_and_say_hello();
  first_.kill();
  ASSERT_EQ(xcecli_hello(ctx_, nullptr), 0) << error().message;
  EXPECT_EQ(handled().gaps, 1U);
  EXPECT_EQ(handled().revision_at_loss, kFlood);
  EXPECT_EQ(handled().losses_at_reconnect, 1U);
  EXPECT_LT(handled().events, kFlood / 10) << "the failover waited for the backlog";
}

TEST_F(SlowHandler, GetsNothingOfASubscriptionAfterItsEnd) {
  start(HostRole_user);
  flood();
  ASSERT_EQ(xcecli_unsubscribe(ctx_), 0);
  EXPECT_EQ(handled().revision, kFlood);
  EXPECT_EQ(handled().gaps, 1U);
  EXPECT_EQ(handled().losses, 0U);
}

TEST_F(SlowHandler, OfAWorkerGetsThePushesOrAGapBeforeEachReply) {
  start(HostRole_worker);
  flood_and_say_hello();
  EXPECT_EQ(handled().revision, kFlood);
  EXPECT_EQ(handled().gaps, 1U);
}

TEST_F(SlowHandler, OfSingleJobsLosesItsConnectionAfterAGap) {
  start(HostRole_user);
  const uint64_t job = 1;
  flood();
  ASSERT_EQ(xcecli_subscribe_jobs(ctx_, &job, 1), 0);
  ASSERT_TRUE(wait_for_loss());
  EXPECT_EQ(handled().gaps, 1U);
}

TEST_F(SlowHandler, DoesNotWorkOffItsBacklogWhenTheContextIsFreed) {
  start(HostRole_user);
  flood_and_say_hello();
  xcecli_ctx_free(std::exchange(ctx_, nullptr));
  EXPECT_LT(handled().events, kFlood / 10);
}

}  // namespace
}  // namespace xce::client
