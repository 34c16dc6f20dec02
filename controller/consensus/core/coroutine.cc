// Boost.Context 1.74 is not used because it does not report its switches to ThreadSanitizer.
#include "controller/consensus/core/coroutine.h"

#include <sys/mman.h>

#include <cstdint>
#include <utility>

#include "common/base/check.h"

#ifdef __SANITIZE_ADDRESS__
#include <sanitizer/asan_interface.h>
#define XCE_IF_ASAN(statement) statement
#else
#define XCE_IF_ASAN(statement)
#endif
#ifdef __SANITIZE_THREAD__
#include <sanitizer/tsan_interface.h>
#define XCE_IF_TSAN(statement) statement
#else
#define XCE_IF_TSAN(statement)
#endif

namespace xce::consensus {
namespace {

constexpr size_t kGuardBytes = size_t{64} << 10;

char* map_stack(size_t bytes) {
  void* const memory = mmap(nullptr, kGuardBytes + bytes, PROT_READ | PROT_WRITE,
                            MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE | MAP_STACK, -1, 0);
  if (memory == MAP_FAILED || mprotect(memory, kGuardBytes, PROT_NONE) != 0)
    abort_because("no memory for a stack");
  return static_cast<char*>(memory) + kGuardBytes;
}

}  // namespace

Stack::Stack(size_t bytes) : data_(map_stack(bytes)), bytes_(bytes) {}

Stack::~Stack() { munmap(data_ - kGuardBytes, kGuardBytes + bytes_); }

Coroutine::Coroutine(const Stack* stack, std::function<void()> main)
    : stack_(stack), main_(std::move(main)) {
  getcontext(&context_);
  context_.uc_stack.ss_sp = stack_->data();
  context_.uc_stack.ss_size = stack_->bytes();
  const uint64_t self = reinterpret_cast<uintptr_t>(this);  // makecontext() passes only ints
  makecontext(&context_, reinterpret_cast<void (*)()>(&Coroutine::start), 2,
              static_cast<unsigned>(self >> 32), static_cast<unsigned>(self));
  XCE_IF_TSAN(tsan_fiber_ = __tsan_create_fiber(0));
}

// NOLINTNEXTLINE(modernize-use-equals-default): only without sanitizers
Coroutine::~Coroutine() {
  XCE_IF_TSAN(__tsan_destroy_fiber(tsan_fiber_));
  XCE_IF_ASAN(__asan_unpoison_memory_region(stack_->data(), stack_->bytes()));
}

void Coroutine::resume() {
  [[maybe_unused]] void* fake_stack = nullptr;
  XCE_IF_ASAN(__sanitizer_start_switch_fiber(&fake_stack, stack_->data(), stack_->bytes()));
  XCE_IF_TSAN(tsan_caller_ = __tsan_get_current_fiber());
  XCE_IF_TSAN(__tsan_switch_to_fiber(tsan_fiber_, 0));
  swapcontext(&caller_, &context_);
  XCE_IF_ASAN(__sanitizer_finish_switch_fiber(fake_stack, nullptr, nullptr));
}

void Coroutine::suspend() {
  [[maybe_unused]] void* fake_stack = nullptr;
  XCE_IF_ASAN(__sanitizer_start_switch_fiber(finished_ ? nullptr : &fake_stack, caller_stack_,
                                             caller_stack_bytes_));
  XCE_IF_TSAN(__tsan_switch_to_fiber(tsan_caller_, 0));
  swapcontext(&context_, &caller_);
  XCE_IF_ASAN(__sanitizer_finish_switch_fiber(fake_stack, &caller_stack_, &caller_stack_bytes_));
}

void Coroutine::start(unsigned high, unsigned low) {
  // NOLINTNEXTLINE(performance-no-int-to-ptr): see the constructor
  auto* const self = reinterpret_cast<Coroutine*>(uint64_t{high} << 32 | low);
  XCE_IF_ASAN(
      __sanitizer_finish_switch_fiber(nullptr, &self->caller_stack_, &self->caller_stack_bytes_));
  std::exchange(self->main_, nullptr)();
  self->finished_ = true;
  self->suspend();
}

}  // namespace xce::consensus
