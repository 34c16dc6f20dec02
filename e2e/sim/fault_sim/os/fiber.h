// A function with a stack and thread_local variables of its own, which runs only when it is resumed.
#ifndef XCE_E2E_SIM_FAULT_SIM_OS_FIBER_H_
#define XCE_E2E_SIM_FAULT_SIM_OS_FIBER_H_

#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "controller/consensus/core/coroutine.h"

namespace xce::sim {

class Fiber {
 public:
  explicit Fiber(std::function<void()> main);
  Fiber(const Fiber&) = delete;
  Fiber& operator=(const Fiber&) = delete;
  ~Fiber();

  // Runs the fiber until it suspends itself or returns. Another fiber may call this.
  void resume();
  bool finished() const { return coroutine_.finished(); }

  // The running fiber, or null.
  static Fiber* current();
  // Returns control from the running fiber to the caller of resume().
  void suspend() { coroutine_.suspend(); }
  // Registers the destructor of one of this fiber's thread_local variables.
  void at_exit(void (*destructor)(void*), void* object) { exits_.emplace_back(destructor, object); }

 private:
  void run();
  void swap_thread_locals();

  std::function<void()> main_;
  std::unique_ptr<consensus::Stack> stack_;
  consensus::Coroutine coroutine_;
  std::vector<char> thread_locals_;  // while the fiber runs: those of its caller
  std::vector<std::pair<void (*)(void*), void*>> exits_;
};

}  // namespace xce::sim

#endif  // XCE_E2E_SIM_FAULT_SIM_OS_FIBER_H_
