#include "common/net/lendable_loop.h"

#include <poll.h>
#include <sys/epoll.h>
#include <unistd.h>

#include <cerrno>

static_assert(UV_VERSION_HEX >= 0x012c02,
              "uv_backend_timeout must return 0 while new watchers await registration");

namespace xce::net {

LendableLoop::~LendableLoop() {
  if (gate_ >= 0) close(gate_);
}

int LendableLoop::open(uv_loop_t* loop, const LoopWaker* waker) {
  loop_ = loop;
  waker_ = waker;
  if (gate_ < 0) gate_ = epoll_create1(EPOLL_CLOEXEC);
  return gate_ >= 0 && watch(EPOLL_CTL_ADD, EPOLLIN) == 0 ? 0 : -errno;
}

int LendableLoop::watch(int operation, uint32_t events) const {
  epoll_event event = {};
  event.events = events;
  return epoll_ctl(gate_, operation, uv_backend_fd(loop_), &event);
}

// The loop time at which the loop has work even without I/O.
uint64_t LendableLoop::next_due_ms() const {
  const int timeout_ms = uv_backend_timeout(loop_);
  return timeout_ms < 0 ? UINT64_MAX : uv_now(loop_) + static_cast<uint64_t>(timeout_ms);
}

void LendableLoop::run() {
  std::unique_lock<std::mutex> lock(mutex_);
  running_ = true;
  while (uv_run(loop_, UV_RUN_NOWAIT) != 0) {
    uv_update_time(loop_);
    const int timeout_ms = uv_backend_timeout(loop_);
    if (timeout_ms == 0) continue;
    wakes_at_ms_ = next_due_ms();
    lock.unlock();
    epoll_event event;
    epoll_wait(gate_, &event, 1, timeout_ms);
    lock.lock();
  }
  running_ = false;
}

LendableLoop::Loan::Loan(LendableLoop* lender)
    : lender_(lender), lock_(lender->mutex_, std::try_to_lock) {
  if (!lock_.owns_lock()) return;
  if (lender_->running_) uv_update_time(lender_->loop_);
  if (!lender_->running_ || uv_backend_timeout(lender_->loop_) == 0) {
    lock_.unlock();
    return;
  }
  lender_->borrower_ = std::this_thread::get_id();
  lender_->watch(EPOLL_CTL_MOD, 0);
}

LendableLoop::Loan::~Loan() {
  if (!lock_.owns_lock()) return;
  lender_->borrower_ = std::thread::id();
  const bool is_due_sooner = lender_->next_due_ms() < lender_->wakes_at_ms_;
  lender_->watch(EPOLL_CTL_MOD, EPOLLIN);
  if (is_due_sooner) lender_->waker_->wake();
}

bool LendableLoop::Loan::wait_for_event() {
  pollfd backend = {uv_backend_fd(lender_->loop_), POLLIN, 0};
  const bool has_event = poll(&backend, 1, uv_backend_timeout(lender_->loop_)) > 0;
  uv_update_time(lender_->loop_);
  return has_event;
}

}  // namespace xce::net
