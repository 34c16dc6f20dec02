// One user asks for as much as he can, on many connections, and reads all of it. What others submit
// meanwhile is acknowledged about as soon as without him, and the controller's memory stays small.
#include <algorithm>
#include <atomic>
#include <string>
#include <thread>
#include <vector>

#include "e2e/framework/sanitized.h"
#include "e2e/features/hostile.h"

namespace xce::e2e {
namespace {

using wire::Request;

class HostileLoad : public HostileTest {
 protected:
  static constexpr int kConnections = 8, kJobs = 900;
  static constexpr milliseconds kPhase{2500};
  // The attackers take their part of this machine's processors, too.
  static constexpr double kFactor = 2, kNoiseMs = 25;

  void SetUp() override {
    HostileTest::SetUp();
    ASSERT_NO_FATAL_FAILURE(start_one());
    const auto his = mallory();
    for (int i = 0; i < kJobs; ++i)
      jobs_.push_back(submit(his.get(), 1, [](wire::JobSpec::Builder spec) {
        spec.setComment(std::string(3000, 'c'));
      }));
  }

  // Ann's median wait while each connection does `attack` again and again.
  double wait_ms(const std::function<void(TestClient*)>& attack) {
    std::atomic<bool> stop{false};
    std::vector<std::thread> threads;
    // All connect first, or the user's own load could keep the last ones from taking part.
    std::vector<std::unique_ptr<TestClient>> clients;
    for (int i = 0; attack && i < kConnections; ++i) clients.push_back(mallory());
    for (const auto& each : clients)
      threads.emplace_back([&, client = each.get()] {
        while (!stop && client->connected()) attack(client);
      });
    std::vector<double> waits;
    Client ann(cluster_->masters(), kAnswerMs);
    const auto end = Clock::now() + kPhase;
    while (Clock::now() < end || waits.size() < 5) {
      const auto began = Clock::now();
      EXPECT_GT(ann.submit("true", "hers", cluster_->dir()), 0);
      waits.push_back(std::chrono::duration<double, std::milli>(Clock::now() - began).count());
    }
    stop = true;
    for (std::thread& thread : threads) thread.join();
    std::nth_element(waits.begin(), waits.begin() + waits.size() / 2, waits.end());
    return waits[waits.size() / 2];
  }
  void expect_no_harm(const std::function<void(TestClient*)>& attack) {
    const double without = wait_ms(nullptr), with = wait_ms(attack);
    fprintf(stderr,
            "median wait %.1f ms without him, %.1f ms with him; controller's peak %ld MiB\n",
            without, with, static_cast<long>(memory_peak_mb()));
    if (kSanitized) return;  // the bounds hold for the time and memory of a normal build
    EXPECT_LE(with, kFactor * without + kNoiseMs);
    EXPECT_LT(memory_peak_mb(), 700);
  }
  std::vector<uint64_t> jobs_;
};

// Sends `n` requests at once, then reads the answers.
void burst(TestClient* client, int n, const std::function<void(Request::Builder)>& fill) {
  uint64_t last = 0;
  for (int i = 0; i < n; ++i) last = client->send(fill);
  while (last != 0) {
    const auto message = client->receive(20000);
    if (message == nullptr || (message->is_reply() && message->reply().getSeq() == last)) return;
  }
}

TEST_F(HostileLoad, LongListsForOneHoldUpNobody) {
  expect_no_harm([](TestClient* client) {
    burst(client, 100,
          [](Request::Builder request) { request.initOp().initJobList().setFull(true); });
  });
}

TEST_F(HostileLoad, StaleListsForOneHoldUpNobody) {
  expect_no_harm([](TestClient* client) {
    burst(client, 100, [](Request::Builder request) {
      request.setStaleOk(true);
      request.initOp().initJobList().setFull(true);
    });
  });
}

// Each change is told to all who listen.
TEST_F(HostileLoad, ManyChangesThatManyHearOfHoldUpNobody) {
  std::vector<std::unique_ptr<TestClient>> listeners;
  for (int i = 0; i < 100; ++i) {
    listeners.push_back(mallory());
    listeners.back()->call([](Request::Builder request) { request.initOp().initSubscribe(); });
  }
  std::atomic<bool> stop{false};
  std::thread reader([&] {
    while (!stop) {
      for (const auto& listener : listeners) listener->drop_received();
      std::this_thread::sleep_for(milliseconds(1));  // else it takes a processor for itself
    }
  });
  expect_no_harm([this](TestClient* client) {
    bool held = false;
    burst(client, 20, [&](Request::Builder request) {
      held = !held;
      control(request, held ? wire::JobAction::RELEASE : wire::JobAction::HOLD, jobs_);
    });
  });
  stop = true;
  reader.join();
}

}  // namespace
}  // namespace xce::e2e
