// The reflector's thread: the hook, stopping, and a C program against scripted controllers on real
// loopback sockets.
#include "libxce/client/reflector.h"

#include <atomic>
#include <condition_variable>
#include <memory>
#include <mutex>
#include <thread>

#include "gtest/gtest.h"
#include "libxce/client/testing/client_fixture.h"

namespace xce::client {
namespace {

template <typename Condition>
bool eventually(Condition condition) {
  const int64_t end = clock_ms() + 10'000;
  while (!condition()) {
    if (clock_ms() > end) return false;
    std::this_thread::sleep_for(std::chrono::milliseconds(1));
  }
  return true;
}

// A member whose joins wait while the gate is closed, and the link that it hangs on.
class Gated : public Link, public Reflector::Member {
 public:
  void attach(Reflector*) override {}
  uint64_t generation() override { return generation_; }
  std::string current_master() override { return "a:1"; }
  std::string last_error() override { return "as the test wishes"; }

  using Link::hello;
  int hello(bool* joined) override {
    ++calls_;
    *joined = joined_ == generation_;
    return 0;
  }
  int join(Index* revision) override {
    ++calls_;
    ++joins_;
    joined_ = generation_.load();
    *revision = 7;
    return eventually([this] { return open_.load(); }) ? 0 : -ETIMEDOUT;
  }
  void event(Index, Push) override {}

  std::atomic<uint64_t> generation_{1}, joined_{0};
  std::atomic<int> calls_{0}, joins_{0};
  std::atomic<bool> open_{true};
};

// A2.2: while a call is stuck, too; and the join that it asks for is made afterwards.
TEST(Reflector, TheHookSetsAFlagAndReturns) {
  Gated member;
  member.open_ = false;
  Reflector reflector(&member, &member, 60'000);
  std::thread thread([&] { EXPECT_EQ(reflector.run(), -ECANCELED); });
  ASSERT_TRUE(eventually([&] { return member.joins_ == 1; }));
  const int calls = member.calls_;
  const int64_t before = clock_ms();
  member.generation_ = 2;
  reflector.connected();
  EXPECT_LT(clock_ms() - before, 1000);
  EXPECT_EQ(member.calls_, calls) << "no I/O from the hook";
  member.open_ = true;
  EXPECT_TRUE(eventually([&] { return member.joins_ == 2 && reflector.in_step(); }));
  // In the pause between two hellos, too.
  member.generation_ = 3;
  reflector.connected();
  EXPECT_TRUE(eventually([&] { return member.joins_ == 3 && reflector.in_step(); }));
  reflector.stop();
  thread.join();
}

// Else it could take it for one that came after that state.
TEST(Reflector, AGapIsToldBeforeTheStateIsTakenForIt) {
  struct : Gated {
    int take_state(Index) override { return ++taken, 0; }
    void event(Index, Push) override {
      EXPECT_EQ(reflector->sync(), 0);
      EXPECT_EQ(taken, 1);
    }
    Reflector* reflector = nullptr;
    int taken = 0;
  } member;
  Reflector reflector(&member, &member, 60'000);
  member.reflector = &reflector;
  ASSERT_EQ(reflector.sync(), 0);
  reflector.push(9, Gap{9});
  EXPECT_EQ(reflector.sync(), 0);
  EXPECT_EQ(member.taken, 2);
}

// A C program that follows the cluster.
class Program {
 public:
  explicit Program(std::vector<uint16_t> ports, int hello_interval_ms = 50)
      : hello_interval_ms_(hello_interval_ms), client_(std::move(ports), 1000) {}
  ~Program() { stop(); }

  void start() {
    thread_ = std::thread([this] {
      xce_reflector_t reflector = {};
      reflector.role = HostRole_user;
      reflector.hello_interval_ms = hello_interval_ms_;
      reflector.failed = [](void* self, const xce_error_t* error) {
        auto* program = static_cast<Program*>(self);
        program->last_failure_ = error->status;
        ++program->failures_;
        return program->patient_.load();
      };
      reflector.in_step = [](void* self, uint64_t) { ++static_cast<Program*>(self)->in_step_; };
      reflector.event = [](void* self, const xce_event_t* event) {
        auto* program = static_cast<Program*>(self);
        ++(event->kind == XCE_EVENT_GAP ? program->gaps_ : program->events_);
      };
      result_ = xcecli_reflect(client_, &reflector, this);
    });
  }
  int stop() {
    xcecli_stop(client_);
    return wait();
  }
  int wait() {
    if (thread_.joinable()) thread_.join();
    return result_;
  }

  const int hello_interval_ms_;
  Client client_;
  std::atomic<int> in_step_{0}, gaps_{0}, events_{0}, failures_{0}, last_failure_{0};
  std::atomic<bool> patient_{true};

 private:
  std::thread thread_;
  int result_ = 0;
};

// A2.1, A2.4, A5.1: it joins the next primary, asks for what it has missed, and says where it is.
TEST(Reflect, AfterAFailoverPushesGoOnWhereTheyHadCome) {
  LogLines log;
  MockMaster second(serve);
  auto first = std::make_unique<MockMaster>(serve);
  const std::string before = "127.0.0.1:" + std::to_string(first->port());
  const std::string after = "127.0.0.1:" + std::to_string(second.port());
  Program program({first->port(), second.port()});
  program.start();
  ASSERT_TRUE(eventually([&] { return program.in_step_ == 1; }));
  EXPECT_EQ(program.gaps_, 1) << "read the state";
  EXPECT_TRUE(log.has(XCE_LOG_INFO, "joined the cluster through " + before + " at revision 7"));
  EXPECT_EQ(first->count(Which::SUBSCRIBE), 0u);
  first->push_removed(12, 42);
  ASSERT_TRUE(eventually([&] { return program.events_ == 1; }));
  first->kill();
  ASSERT_TRUE(eventually([&] { return program.in_step_ == 2; }));
  EXPECT_TRUE(log.has(XCE_LOG_INFO, "connected to " + after + " instead of " + before +
                                        "; last failed attempt: " + before + " ECONN"));
  EXPECT_TRUE(log.has(XCE_LOG_INFO, "joined the cluster through " + after));
  ASSERT_EQ(second.count(Which::SUBSCRIBE), 1u);
  for (const Seen& seen : second.seen())
    EXPECT_EQ(seen.from, seen.which == Which::SUBSCRIBE ? 12u : 0u);
  EXPECT_EQ(program.gaps_, 1);
  EXPECT_EQ(program.stop(), -ECANCELED);
}

TEST(Reflect, AsksForNoEventAgainAfterAGap) {
  MockMaster master(serve);
  Program program({master.port()});
  program.start();
  ASSERT_TRUE(eventually([&] { return program.in_step_ == 1; }));
  master.push_gap(12);
  ASSERT_TRUE(eventually([&] { return program.in_step_ == 2; }));
  EXPECT_EQ(program.gaps_, 2);
  EXPECT_EQ(master.count(Which::SUBSCRIBE), 0U);
}

// The connection is repaired by a call of another thread: the join comes after that call, and by
// itself.
TEST(Reflect, JoinsAfterACallThatReconnected) {
  std::atomic<int> refusals{0};
  MockMaster master([&](const Seen& seen) {
    return seen.which == Which::JOIN && refusals > 0 && refusals-- > 0 ? status(E_XCE_BUSY)
                                                                       : Answer();
  });
  Program program({master.port()});
  program.start();
  ASSERT_TRUE(eventually([&] { return program.in_step_ == 1; }));
  refusals = 3;
  master.drop_connections();
  EXPECT_EQ(program.client_.submit(), 0);
  EXPECT_TRUE(eventually([&] { return program.in_step_ >= 2; }));
  EXPECT_GE(master.count(Which::JOIN), 5u);
  EXPECT_EQ(program.last_failure_, -E_XCE_BUSY);
}

TEST(Reflect, WithoutControllersItSaysSoAndGoesOnOrGivesUp) {
  LogLines log;
  DeadPort dead;
  Program program({dead.port()});
  program.start();
  EXPECT_TRUE(eventually([&] { return program.failures_ == 2; }));
  EXPECT_EQ(program.last_failure_, -E_XCE_NOT_READY);
  EXPECT_TRUE(log.has(XCE_LOG_WARN, "no controller is available yet (attempt 1): " +
                                        dead.address() + " ECONNREFUSED"));
  program.patient_ = false;
  EXPECT_EQ(program.wait(), -E_XCE_NOT_READY);
  EXPECT_EQ(program.in_step_, 0);
}

TEST(Reflect, ARefusalIsLoggedOnceAndTriedAgain) {
  LogLines log;
  std::atomic<bool> refuse{true};
  MockMaster master([&](const Seen& seen) {
    return seen.which == Which::JOIN && refuse ? status(E_XCE_PERM) : Answer();
  });
  Program program({master.port()});
  program.start();
  ASSERT_TRUE(eventually([&] { return program.failures_ == 3; }));
  EXPECT_TRUE(log.has(XCE_LOG_ERROR,
                      "the controllers refused the request to join the cluster: says the mock"));
  refuse = false;
  EXPECT_TRUE(eventually([&] { return program.in_step_ == 1; }));
}

// Also in the longest pause, after a refusal: five intervals.
TEST(Reflect, EndsAtOnceWhenItsContextIsStopped) {
  MockMaster master(
      [](const Seen& seen) { return status(seen.which == Which::JOIN ? E_XCE_PERM : 0); });
  Program program({master.port()}, 4000);
  program.start();
  ASSERT_TRUE(eventually([&] { return program.failures_ == 1; }));
  std::this_thread::sleep_for(std::chrono::milliseconds(50));  // the pause has begun
  const int64_t before = clock_ms();
  EXPECT_EQ(program.stop(), -ECANCELED);
  EXPECT_LT(clock_ms() - before, 1000);
}

}  // namespace
}  // namespace xce::client
