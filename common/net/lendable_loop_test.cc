#include "common/net/lendable_loop.h"

#include <atomic>
#include <chrono>
#include <future>
#include <memory>
#include <thread>

#include "gtest/gtest.h"

namespace xce::net {
namespace {

constexpr std::chrono::seconds kPatience(30);

class LendableLoopTest : public testing::Test {
 protected:
  LendableLoopTest() {
    uv_loop_init(&uv_);
    uv_timer_init(&uv_, &timer_);
    waker_.open(&uv_, [this] {
      ++wake_ups_;
      if (!stopping_) return;
      uv_close(reinterpret_cast<uv_handle_t*>(&timer_), nullptr);
      waker_.close();
    });
    EXPECT_EQ(lender_.open(&uv_, &waker_), 0);
    EXPECT_FALSE(LendableLoop::Loan(&lender_)) << "the loop does not run yet";
    thread_ = std::thread([this] { lender_.run(); });
  }
  ~LendableLoopTest() override {
    stopping_ = true;
    waker_.wake();
    thread_.join();
    EXPECT_FALSE(LendableLoop::Loan(&lender_)) << "the loop has ended";
    EXPECT_EQ(uv_loop_close(&uv_), 0);
  }

  std::unique_ptr<LendableLoop::Loan> borrow() {
    for (;; std::this_thread::yield())
      if (auto loan = std::make_unique<LendableLoop::Loan>(&lender_); *loan) return loan;
  }

  std::future<std::thread::id> start_timer(uint64_t delay_ms) {
    timer_.data = &fired_;
    const auto fire = [](uv_timer_t* timer) {
      static_cast<decltype(fired_)*>(timer->data)->set_value(std::this_thread::get_id());
    };
    uv_timer_start(&timer_, fire, delay_ms, 0);
    return fired_.get_future();
  }

  uv_loop_t uv_ = {};
  uv_timer_t timer_ = {};
  LoopWaker waker_;
  LendableLoop lender_;
  std::atomic<int> wake_ups_{0};
  std::atomic<bool> stopping_{false};
  std::promise<std::thread::id> fired_;
  std::thread thread_;
};

TEST_F(LendableLoopTest, HasOneBorrowerAtATime) {
  auto loan = borrow();
  EXPECT_TRUE(lender_.is_borrowed_by_this_thread());
  std::thread([this] {
    EXPECT_FALSE(LendableLoop::Loan(&lender_));
    EXPECT_FALSE(lender_.is_borrowed_by_this_thread());
  }).join();
  loan.reset();
  EXPECT_FALSE(lender_.is_borrowed_by_this_thread());
}

TEST_F(LendableLoopTest, AnEventWakesTheBorrowerAndIsHandledAfterTheLoan) {
  auto loan = borrow();
  waker_.wake();
  EXPECT_TRUE(loan->wait_for_event());
  EXPECT_EQ(wake_ups_, 0);
  loan.reset();
  const auto deadline = std::chrono::steady_clock::now() + kPatience;
  while (wake_ups_ == 0 && std::chrono::steady_clock::now() < deadline) std::this_thread::yield();
  EXPECT_EQ(wake_ups_, 1);
}

TEST_F(LendableLoopTest, ATimerThatTheBorrowerStartsFiresOnTheLoopsThread) {
  auto loan = borrow();
  auto fired = start_timer(1);
  loan.reset();
  ASSERT_EQ(fired.wait_for(kPatience), std::future_status::ready);
  EXPECT_EQ(fired.get(), thread_.get_id());
}

TEST_F(LendableLoopTest, TheBorrowerStopsWaitingWhenATimerIsDue) {
  auto loan = borrow();
  auto fired = start_timer(5);
  EXPECT_FALSE(loan->wait_for_event());
  loan.reset();
  EXPECT_EQ(fired.wait_for(kPatience), std::future_status::ready);
}

}  // namespace
}  // namespace xce::net
