// A function that runs on a stack of its own, so that it can stop midway and continue later on the
// same thread. Not thread safe.
#ifndef XCE_CONTROLLER_CONSENSUS_CORE_COROUTINE_H_
#define XCE_CONTROLLER_CONSENSUS_CORE_COROUTINE_H_

#include <ucontext.h>

#include <cstddef>
#include <functional>

namespace xce::consensus {

// Memory for one coroutine at a time. Only the pages that are used count.
class Stack {
 public:
  explicit Stack(size_t bytes);  // aborts if there is no address space
  Stack(const Stack&) = delete;
  Stack& operator=(const Stack&) = delete;
  ~Stack();

  char* data() const { return data_; }
  size_t bytes() const { return bytes_; }

 private:
  char* const data_;
  const size_t bytes_;
};

class Coroutine {
 public:
  // The stack must outlive this object. `main` must not throw.
  Coroutine(const Stack* stack, std::function<void()> main);
  Coroutine(const Coroutine&) = delete;
  Coroutine& operator=(const Coroutine&) = delete;
  // If `main` has not returned, its local variables are never destroyed.
  ~Coroutine();

  // Runs `main` until it calls suspend() or returns. Another coroutine may call this.
  void resume();
  // Returns control from `main` to the caller of resume().
  void suspend();
  bool finished() const { return finished_; }

 private:
  static void start(unsigned high, unsigned low);

  const Stack* const stack_;
  std::function<void()> main_;
  ucontext_t context_{}, caller_{};
  bool finished_ = false;
  // For the sanitizers, which must be told when the stack changes.
  [[maybe_unused]] const void* caller_stack_ = nullptr;
  [[maybe_unused]] size_t caller_stack_bytes_ = 0;
  [[maybe_unused]] void *tsan_fiber_ = nullptr, *tsan_caller_ = nullptr;
};

}  // namespace xce::consensus

#endif  // XCE_CONTROLLER_CONSENSUS_CORE_COROUTINE_H_
