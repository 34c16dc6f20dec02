// A function with a stack and thread_local variables of its own, which runs only when it is resumed.
#ifndef XCE_CONTROLLER_FAULT_SIM_OS_FIBER_H_
#define XCE_CONTROLLER_FAULT_SIM_OS_FIBER_H_

#include <ucontext.h>

#include <cstddef>
#include <functional>
#include <utility>
#include <vector>

namespace xce::sim {

class Fiber {
 public:
  explicit Fiber(std::function<void()> main);
  Fiber(const Fiber&) = delete;
  Fiber& operator=(const Fiber&) = delete;
  ~Fiber();

  // Runs the fiber until it suspends itself or returns. Another fiber may call this.
  void resume();
  bool finished() const { return finished_; }

  // The running fiber, or null.
  static Fiber* current();
  // Returns control from the running fiber to the caller of resume().
  void suspend();
  // Registers the destructor of one of this fiber's thread_local variables.
  void at_exit(void (*destructor)(void*), void* object) { exits_.emplace_back(destructor, object); }

 private:
  static void start();
  void swap_thread_locals();

  std::function<void()> main_;
  char* const stack_;
  ucontext_t context_{}, caller_{};
  std::vector<char> thread_locals_;  // while the fiber runs: those of its caller
  std::vector<std::pair<void (*)(void*), void*>> exits_;
  bool finished_ = false;
  // For the sanitizers, which must be told when the stack changes.
  const void* caller_stack_ = nullptr;
  size_t caller_stack_bytes_ = 0;
  void *tsan_fiber_ = nullptr, *tsan_caller_ = nullptr;
};

}  // namespace xce::sim

#endif  // XCE_CONTROLLER_FAULT_SIM_OS_FIBER_H_
