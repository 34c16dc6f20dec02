// Wakes a libuv loop from another thread. It replaces uv_async_t, whose receiver spins until the
// sender has returned from its system call; that is long whenever the receiver got the sender's core.
//
// open() and close() belong to the loop's thread. Any thread may call wake() after open(), also after
// close(). Call it without holding a lock that the woken thread needs.
#ifndef XCE_COMMON_NET_LOOP_WAKER_H_
#define XCE_COMMON_NET_LOOP_WAKER_H_

#include <uv.h>

#include <functional>

namespace xce::net {

class LoopWaker {
 public:
  LoopWaker() = default;
  LoopWaker(const LoopWaker&) = delete;
  LoopWaker& operator=(const LoopWaker&) = delete;
  ~LoopWaker();  // closes it, if it is open

  // `run` is called on the loop after one or more wake(), and may destroy this object. Returns 0 or
  // a negative errno.
  int open(uv_loop_t* loop, std::function<void()> run);
  void close();
  void wake() const;

 private:
  struct Handle;
  Handle* handle_ = nullptr;  // freed by the loop
  int fd_ = -1;
};

}  // namespace xce::net

#endif  // XCE_COMMON_NET_LOOP_WAKER_H_
