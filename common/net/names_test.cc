#include "common/net/names.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <atomic>
#include <condition_variable>
#include <cstring>
#include <list>
#include <mutex>

#include "common/net/address.h"

namespace xce::net {
namespace {

// A name server that answers when it is told to.
struct Server {
  std::mutex mutex;
  std::condition_variable changed;
  bool answers = false;
  int asked = 0;
};
Server* server = nullptr;

Addresses ask(const std::string&, uint16_t port) {
  std::unique_lock<std::mutex> lock(server->mutex);
  ++server->asked;
  server->changed.wait(lock, [] { return server->answers; });
  sockaddr_storage address;
  numeric_address("192.0.2.7", port, &address);
  return {address};
}

// Its thread outlives the test, so it must not read `server`.
Addresses never_answer(const std::string&, uint16_t) {
  while (true) pause();
}

Addresses find_nothing(const std::string&, uint16_t) { return {}; }

// Each answer has another address.
Addresses keep_moving(const std::string&, uint16_t port) {
  const std::lock_guard<std::mutex> lock(server->mutex);
  sockaddr_storage address;
  numeric_address("192.0.2." + std::to_string(++server->asked), port, &address);
  return {address};
}

class NamesTest : public testing::Test {
 protected:
  NamesTest() {
    static auto* const servers = new std::list<Server>;  // they outlive the look-ups' threads
    server = &servers->emplace_back();
    uv_loop_init(&loop_);
  }
  ~NamesTest() override {
    uv_run(&loop_, UV_RUN_DEFAULT);
    EXPECT_EQ(0, uv_loop_close(&loop_));
  }
  void run_until(const bool* done) {
    uv_timer_t keeps_running;
    uv_timer_init(&loop_, &keeps_running);
    uv_timer_start(
        &keeps_running, [](uv_timer_t*) {}, 10, 10);
    while (!*done) uv_run(&loop_, UV_RUN_ONCE);
    uv_close(reinterpret_cast<uv_handle_t*>(&keeps_running), nullptr);
    uv_run(&loop_, UV_RUN_NOWAIT);
  }
  uv_loop_t loop_;
};

TEST_F(NamesTest, OneLookUpServesAllWhoWaitForAName) {
  Names names(&loop_, &ask);
  EXPECT_TRUE(names.known("head", 9990).empty());
  EXPECT_TRUE(names.known("head", 9990).empty());
  bool first = false, second = false;
  EXPECT_TRUE(names.wait("head", 9990, [&] { first = true; }));
  EXPECT_TRUE(names.wait("head", 9990, [&] { second = true; }));
  {
    std::lock_guard<std::mutex> lock(server->mutex);
    server->answers = true;
  }
  server->changed.notify_all();
  run_until(&second);
  EXPECT_TRUE(first);
  EXPECT_EQ(1, server->asked);
  EXPECT_EQ(1u, names.known("head", 9990).size());
  EXPECT_FALSE(names.wait("head", 9990, [] {})) << "the answer is there";
}

TEST_F(NamesTest, ACallerThatKeepsDialingSoonGetsTheNewAddress) {
  Names names(&loop_, &keep_moving);
  bool answered = false;
  names.known("head", 9990);
  ASSERT_TRUE(names.wait("head", 9990, [&] { answered = true; }));
  run_until(&answered);
  const sockaddr_storage first = names.known("head", 9990).at(0);
  const uint64_t lease_end_ms = uv_now(&loop_) + 30'000;
  bool moved = false;
  while (!moved && uv_now(&loop_) < lease_end_ms) {
    usleep(10'000);
    uv_run(&loop_, UV_RUN_NOWAIT);
    answered = false;
    if (names.wait("head", 9990, [&] { answered = true; })) run_until(&answered);
    moved = std::memcmp(&first, names.known("head", 9990).data(), sizeof first) != 0;
  }
  EXPECT_TRUE(moved);
}

TEST_F(NamesTest, ADeadNameServerHoldsUpNeitherNumbersNorTheEnd) {
  Names names(&loop_, &never_answer);
  EXPECT_TRUE(names.known("head", 9990).empty());
  EXPECT_EQ(1u, names.known("192.0.2.1", 9990).size());
  EXPECT_EQ(1u, names.known("::1", 9990).size());
}

TEST_F(NamesTest, ANameThatIsNotFoundIsTold) {
  Names names(&loop_, &find_nothing);
  EXPECT_TRUE(names.known("nobody", 1).empty());
  bool told = false;
  EXPECT_TRUE(names.wait("nobody", 1, [&] { told = true; }));
  run_until(&told);
  EXPECT_TRUE(names.known("nobody", 1).empty());
  EXPECT_FALSE(names.wait("nobody", 1, [] {})) << "asked again only after a while";
}

}  // namespace
}  // namespace xce::net
