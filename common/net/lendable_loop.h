// A libuv loop that another thread can borrow while the loop is idle.
//
// A thread that hands a request to the loop's thread and waits for the reply causes two extra
// wake-ups. If it borrows the loop, it can send the request and read the reply itself. The loop's
// thread waits on a second epoll descriptor that contains the loop's own, and a loan disables that
// entry, so no event wakes the loop's thread until the loan ends.
#ifndef XCE_COMMON_NET_LENDABLE_LOOP_H_
#define XCE_COMMON_NET_LENDABLE_LOOP_H_

#include <uv.h>

#include <atomic>
#include <cstdint>
#include <mutex>
#include <thread>

#include "common/net/loop_waker.h"

namespace xce::net {

class LendableLoop {
 public:
  // Exclusive use of the loop and its handles. libuv runs no callback during a loan.
  class Loan {
   public:
    // Never waits. Any thread but the loop's own and the current borrower.
    explicit Loan(LendableLoop* lender);
    ~Loan();
    Loan(const Loan&) = delete;
    Loan& operator=(const Loan&) = delete;

    // False if the loop is not running, is busy or has a timer due.
    explicit operator bool() const { return lock_.owns_lock(); }
    // Waits until the loop has work. Returns false after a timer or a signal, and true after I/O.
    bool wait_for_event();

   private:
    LendableLoop* const lender_;
    std::unique_lock<std::mutex> lock_;
  };

  LendableLoop() = default;
  ~LendableLoop();
  LendableLoop(const LendableLoop&) = delete;
  LendableLoop& operator=(const LendableLoop&) = delete;

  // `waker` belongs to `loop`, and both outlive run(). Returns 0 or -errno.
  int open(uv_loop_t* loop, const LoopWaker* waker);
  // Runs the loop on this thread until it has no active handles, as uv_run does.
  void run();
  bool is_borrowed_by_this_thread() const { return borrower_ == std::this_thread::get_id(); }

 private:
  int watch(int operation, uint32_t events) const;
  uint64_t next_due_ms() const;

  uv_loop_t* loop_ = nullptr;
  const LoopWaker* waker_ = nullptr;
  int gate_ = -1;  // the second epoll descriptor
  std::atomic<std::thread::id> borrower_{};

  std::mutex mutex_;  // held by the thread that uses the loop; guards the two below
  bool running_ = false;
  uint64_t wakes_at_ms_ = 0;  // loop time at which the loop's thread stops waiting
};

}  // namespace xce::net

#endif  // XCE_COMMON_NET_LENDABLE_LOOP_H_
