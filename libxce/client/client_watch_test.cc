// The whole client against scripted controllers on real loopback sockets: silence, losses, pushes.
#include <atomic>
#include <cerrno>
#include <chrono>
#include <condition_variable>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "gtest/gtest.h"
#include "libxce/client/testing/client_fixture.h"
#include "xce/client.h"

namespace xce::client {
namespace {

TEST(Watch, SilentPrimaryIsLeftForOneThatServes) {
  std::atomic<bool> taken_over{false};
  MockMaster second([&](const Seen&) { return taken_over ? Answer() : status(E_XCE_NOMASTER); });
  MockMaster first(serve);
  Client client({first.port(), second.port()}, 10000);
  ASSERT_EQ(xcecli_start(client), 0);
  first.freeze();
  taken_over = true;
  const int64_t before = clock_ms();
  EXPECT_EQ(client.submit(), 0) << error().message;
  EXPECT_LT(clock_ms() - before, 2500) << "expected about 300 ms";
  EXPECT_GE(second.count(Which::JOB_SUBMIT), 1u);
  EXPECT_TRUE(second.seen().back().resent);
  first.thaw();
}

TEST(Watch, SlowPrimaryIsKeptWhileNoOtherServes) {
  MockMaster standby([](const Seen&) { return status(E_XCE_NOMASTER); });
  MockMaster slow(serve);
  Client client({slow.port(), standby.port()}, 10000);
  ASSERT_EQ(xcecli_start(client), 0);
  slow.freeze();
  std::thread thaw([&] {
    standby.wait_for(Which::HELLO, 2);  // it has been probed twice
    slow.thaw();
  });
  EXPECT_EQ(client.submit(), 0) << error().message;
  thaw.join();
  EXPECT_EQ(xcecli_generation(client), 1u);
}

TEST(Watch, SilentCandidateDoesNotEatTheBudget) {
  MockMaster silent(serve);
  silent.freeze();
  MockMaster primary(serve);
  Client client({silent.port(), primary.port()}, 10000);
  const int64_t before = clock_ms();
  EXPECT_EQ(xcecli_start(client), 0) << error().message;
  EXPECT_LT(clock_ms() - before, 1800) << "expected about 250 ms";
  EXPECT_EQ(client.list(), 0);
  silent.thaw();
}

TEST(Watch, FireAndForgetReconnectsADeadConnectionAndRaisesTheGeneration) {
  MockMaster second(serve);
  auto first = std::make_unique<MockMaster>(serve);
  Client client({first->port(), second.port()});
  ASSERT_EQ(xcecli_start(client), 0);
  EXPECT_EQ(xcecli_heartbeat(client), 0);
  ASSERT_TRUE(first->wait_for(Which::HEARTBEAT, 1));
  first->kill();
  const int64_t deadline = clock_ms() + 5000;
  while (xcecli_generation(client) == 1 && clock_ms() < deadline) xcecli_wakeup(client);
  EXPECT_EQ(xcecli_generation(client), 2u);
  EXPECT_TRUE(second.wait_for(Which::WAKEUP, 1));
  second.kill();
  int rc = 0;
  while (rc == 0 && clock_ms() < deadline) rc = xcecli_heartbeat(client);
  EXPECT_EQ(rc, -E_XCE_NOT_READY);
  EXPECT_LT(clock_ms(), deadline) << "it waited for a primary";
}

TEST(Watch, FireAndForgetDiesWithItsConnectionAndIsCounted) {
  auto master = std::make_unique<MockMaster>(serve);
  Client client({master->port()});
  ASSERT_EQ(xcecli_start(client), 0);
  ASSERT_EQ(xcecli_heartbeat(client), 0);
  ASSERT_TRUE(master->wait_for(Which::HEARTBEAT, 1));
  master->kill();
  const int64_t deadline = clock_ms() + 5000;
  int rc = 0;
  while (rc == 0 && clock_ms() < deadline) rc = xcecli_wakeup(client);
  EXPECT_EQ(rc, -E_XCE_NOT_READY);
  const int64_t before = clock_ms();
  for (int i = 0; i < 100; ++i) EXPECT_EQ(xcecli_heartbeat(client), -E_XCE_NOT_READY);
  EXPECT_LT(clock_ms() - before, 3000) << "it must not wait for a primary";
  char stats[1024];
  xcecli_stats_json(client, stats, sizeof stats);
  EXPECT_NE(std::strstr(stats, "\"ff_dropped\":101"), nullptr) << stats;
}

// The requests are larger than what sockets take: the client still writes some of them when it
// leaves the silent controller, and these writes fail only after that.
TEST(Watch, ALateErrorOfAnOldConnectionLeavesTheNewOneAlone) {
  constexpr int kRequests = 16;
  std::atomic<bool> taken_over{false};
  std::atomic<int> written{0};  // whole requests, to the first
  MockMaster second([&](const Seen&) { return taken_over ? Answer() : status(E_XCE_NOMASTER); });
  auto first = std::make_unique<MockMaster>([&](const Seen& seen) {
    written += seen.which == Which::JOB_SUBMIT;
    return taken_over ? status(E_XCE_NOMASTER) : Answer();
  });
  Client client({first->port(), second.port()}, 20000);
  ASSERT_EQ(xcecli_start(client), 0);
  first->freeze();
  taken_over = true;
  const std::string script = "#!/bin/sh\n" + std::string(1'000'000, '#');
  std::vector<std::thread> threads;
  for (int i = 0; i < kRequests; ++i)
    threads.emplace_back([&] {
      xce_job_spec_t spec;
      xce_job_spec_init(&spec);
      spec.script = script.data();
      spec.script_len = script.size();
      EXPECT_EQ(xcecli_jobsub(client, &spec, nullptr), 0) << error().message;
    });
  for (std::thread& thread : threads) thread.join();
  first->thaw();  // its answers come now, for calls that are over
  for (int i = 0; i < 20; ++i) EXPECT_EQ(client.list(), 0) << error().message;
  const int64_t give_up = clock_ms() + 5000;  // it reads what was sent before it sees the end
  while (first->open_connections() != 0 && clock_ms() < give_up) std::this_thread::yield();
  EXPECT_EQ(first->open_connections(), 0u) << "what comes late must find nobody";
  first.reset();
  EXPECT_LT(written, kRequests) << "no write has failed: this shows nothing";
  EXPECT_EQ(client.list(), 0) << error().message;
  EXPECT_EQ(xcecli_generation(client), 2u) << "the connection to the second was left";
}

struct PushProbe {
  std::mutex mu;
  std::condition_variable cv;
  uint64_t revision = 0, id = 0;
  int inner = 0;
  static void take(xcecli_ctx_t ctx, const xce_event_t* event, void* arg) {
    auto* self = static_cast<PushProbe*>(arg);
    std::lock_guard<std::mutex> lock(self->mu);
    self->inner = xcecli_hello(ctx, nullptr);
    self->revision = event->revision;
    self->id = event->kind == XCE_EVENT_JOB_REMOVED ? event->id : 0;
    self->cv.notify_all();
  }
};

TEST(Watch, PushesReachTheHandler) {
  MockMaster master(serve);
  Client client({master.port()});
  PushProbe probe;
  xcecli_set_push_handler(client, &PushProbe::take, &probe);
  ASSERT_EQ(xcecli_start(client), 0);
  ASSERT_EQ(xcecli_subscribe(client, 0), 0);
  master.push_removed(9, 17);
  std::unique_lock<std::mutex> lock(probe.mu);
  ASSERT_TRUE(
      probe.cv.wait_for(lock, std::chrono::seconds(5), [&] { return probe.revision == 9; }));
  EXPECT_EQ(probe.id, 17u);
  EXPECT_EQ(probe.inner, -EDEADLK);
}

struct LossProbe {
  std::mutex mu;
  std::condition_variable cv;
  int losses = 0;
  static void take(xcecli_ctx_t, void* arg) {
    auto* self = static_cast<LossProbe*>(arg);
    std::lock_guard<std::mutex> lock(self->mu);
    ++self->losses;
    self->cv.notify_all();
  }
};

TEST(Watch, AnIdleContextLearnsOfTheLossOfItsConnection) {
  MockMaster first(serve), second(serve);
  Client client({first.port(), second.port()});
  LossProbe probe;
  xcecli_set_disconnect_handler(client, &LossProbe::take, &probe);
  ASSERT_EQ(xcecli_start(client), 0);
  first.kill();
  {
    std::unique_lock<std::mutex> lock(probe.mu);
    ASSERT_TRUE(
        probe.cv.wait_for(lock, std::chrono::seconds(5), [&] { return probe.losses == 1; }));
  }
  EXPECT_EQ(xcecli_hello(client, nullptr), 0);
  EXPECT_EQ(xcecli_generation(client), 2u);
}

// A context that takes pushes, and learns from its handler that the connection is lost.
class Subscriber {
 public:
  explicit Subscriber(std::vector<uint16_t> ports) : client_(std::move(ports)) {
    xcecli_set_push_handler(
        client_, [](xcecli_ctx_t, const xce_event_t*, void*) {}, nullptr);
    xcecli_set_disconnect_handler(
        client_, [](xcecli_ctx_t, void* arg) { static_cast<Subscriber*>(arg)->lost(); }, this);
  }
  ~Subscriber() { xcecli_stop(client_); }
  operator xcecli_ctx_t() const { return client_; }  // NOLINT: reads as the C API does
  // Whether the connection is lost within `ms`, with no call in flight.
  bool loses_it_within(int ms) {
    std::unique_lock<std::mutex> lock(mu_);
    return changed_.wait_for(lock, std::chrono::milliseconds(ms), [&] { return lost_; });
  }

 private:
  void lost() {
    std::lock_guard<std::mutex> lock(mu_);
    lost_ = true;
    changed_.notify_all();
  }
  std::mutex mu_;
  std::condition_variable changed_;
  bool lost_ = false;
  Client client_;
};

// A caller reads the refusal itself, because the context is idle.
TEST(Watch, TheDisconnectHandlerNeverRunsOnACallersThread) {
  std::atomic<int> lists{0};
  MockMaster master([&](const Seen& seen) {
    const bool refuses = seen.which == Which::JOB_LIST && ++lists % 2 == 1;
    return refuses ? status(E_XCE_STANDBY) : Answer();
  });
  struct Calls {
    const std::thread::id caller = std::this_thread::get_id();
    std::atomic<int> all{0}, on_caller{0};
  } calls;
  Client client({master.port()});
  const auto count = [](xcecli_ctx_t, void* arg) {
    auto* const counts = static_cast<Calls*>(arg);
    ++counts->all;
    counts->on_caller += std::this_thread::get_id() == counts->caller;
  };
  xcecli_set_disconnect_handler(client, count, &calls);
  ASSERT_EQ(xcecli_start(client), 0) << error().message;
  for (int i = 0; i < 20; ++i) ASSERT_EQ(client.list(), 0) << error().message;
  EXPECT_EQ(calls.all, 20);
  EXPECT_EQ(calls.on_caller, 0);
}

TEST(Watch, AnIdleSubscriberLearnsThatItsPrimaryIsSilent) {
  MockMaster alone(serve);
  Subscriber subscriber({alone.port()});
  ASSERT_EQ(xcecli_start(subscriber), 0);
  EXPECT_FALSE(subscriber.loses_it_within(1500)) << "it answers pings";
  alone.freeze();
  EXPECT_TRUE(subscriber.loses_it_within(10000)) << "expected about 5 s";
  alone.thaw();
}

TEST(Watch, AnIdleSubscriberMovesSoonerWhenAnotherServes) {
  std::atomic<bool> taken_over{false};
  MockMaster second([&](const Seen&) { return taken_over ? Answer() : status(E_XCE_NOMASTER); });
  MockMaster first(serve);
  Subscriber subscriber({first.port(), second.port()});
  ASSERT_EQ(xcecli_start(subscriber), 0);
  first.freeze();
  taken_over = true;
  const int64_t before = clock_ms();
  EXPECT_TRUE(subscriber.loses_it_within(10000));
  EXPECT_LT(clock_ms() - before, 3800) << "expected about 2 s: before it would be given up anyway";
  EXPECT_EQ(xcecli_hello(subscriber, nullptr), 0) << "and the next call is at the other";
  EXPECT_EQ(xcecli_generation(subscriber), 2u);
  first.thaw();
}

// Two controllers take turns as primary while eight threads write. Each turn costs one connection:
// the end of an old one does not end the new one.
TEST(Watch, EachChangeOfThePrimaryCostsOneConnection) {
  constexpr int kThreads = 8, kEach = 250, kTurn = 50;
  std::mutex mu;
  std::set<uint64_t> done;
  const auto controller = [&](size_t number) {
    return [&, number](const Seen& seen) {
      std::lock_guard<std::mutex> lock(mu);
      if (done.size() / kTurn % 2 != number) return status(E_XCE_STANDBY);
      if (seen.which == Which::JOB_SUBMIT) done.insert(seen.op_seq);
      return Answer();
    };
  };
  MockMaster first(controller(0)), second(controller(1));
  Client client({first.port(), second.port()});
  ASSERT_EQ(xcecli_start(client), 0);
  std::vector<std::thread> threads;
  for (int t = 0; t < kThreads; ++t)
    threads.emplace_back([&] {
      for (int i = 0; i < kEach; ++i) EXPECT_EQ(client.submit(), 0) << error().message;
    });
  for (std::thread& t : threads) t.join();
  EXPECT_EQ(done.size(), size_t{kThreads * kEach});
  EXPECT_EQ(xcecli_generation(client), uint64_t{kThreads * kEach / kTurn});
}

// The next of the list does not answer, and the one after it is faster.
TEST(Watch, TheLogNamesTheControllerThatServesInstead) {
  LogLines log;
  MockMaster first(serve), silent(serve), third(serve);
  Client client({first.port(), silent.port(), third.port()}, 10000);
  ASSERT_EQ(xcecli_start(client), 0);
  silent.freeze();
  first.kill();
  EXPECT_EQ(client.submit(), 0) << error().message;
  EXPECT_TRUE(log.has(XCE_LOG_INFO, "connected to 127.0.0.1:" + std::to_string(third.port())));
  silent.thaw();
}

}  // namespace
}  // namespace xce::client
