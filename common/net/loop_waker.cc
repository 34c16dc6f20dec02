#include "common/net/loop_waker.h"

#include <sys/eventfd.h>
#include <unistd.h>

#include <cerrno>
#include <memory>
#include <utility>

namespace xce::net {

struct LoopWaker::Handle {
  int fd;
  std::function<void()> run;
  uv_poll_t poll = {};
};

LoopWaker::~LoopWaker() {
  close();
  if (fd_ >= 0) ::close(fd_);
}

int LoopWaker::open(uv_loop_t* loop, std::function<void()> run) {
  fd_ = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
  if (fd_ < 0) return -errno;
  auto handle = std::make_unique<Handle>(Handle{fd_, std::move(run)});
  if (const int rc = uv_poll_init(loop, &handle->poll, fd_); rc != 0) return rc;
  handle_ = handle.release();
  handle_->poll.data = handle_;
  return uv_poll_start(&handle_->poll, UV_READABLE, [](uv_poll_t* poll, int, int) {
    const auto* const woken = static_cast<Handle*>(poll->data);
    if (eventfd_t count = 0; eventfd_read(woken->fd, &count) == 0) woken->run();
  });
}

void LoopWaker::close() {
  if (handle_ == nullptr) return;
  uv_close(reinterpret_cast<uv_handle_t*>(&std::exchange(handle_, nullptr)->poll),
           [](uv_handle_t* closed) { delete static_cast<Handle*>(closed->data); });
}

void LoopWaker::wake() const { eventfd_write(fd_, 1); }

}  // namespace xce::net
