#include "controller/fault_sim/os/fiber.h"

#include <link.h>
#include <sys/mman.h>

#include <algorithm>
#include <cstdlib>
#include <cstring>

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

namespace xce::sim {
namespace {

constexpr size_t kStackBytes = size_t{1} << 20, kGuardBytes = size_t{64} << 10;

Fiber* running_fiber = nullptr;

std::vector<char*>& spare_stacks() {
  static std::vector<char*> stacks;
  return stacks;
}

char* take_stack() {
  if (!spare_stacks().empty()) {
    char* const stack = spare_stacks().back();
    spare_stacks().pop_back();
    return stack;
  }
  void* const memory = mmap(nullptr, kGuardBytes + kStackBytes, PROT_READ | PROT_WRITE,
                            MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
  if (memory == MAP_FAILED || mprotect(memory, kGuardBytes, PROT_NONE) != 0) std::abort();
  return static_cast<char*>(memory) + kGuardBytes;
}

// The program's own thread_local variables, without those of shared libraries.
struct ThreadLocalBlock {
  char* data = nullptr;
  std::vector<char> initial;
};

int find_block(dl_phdr_info* program, size_t /*size*/, void* out) {
  auto* const block = static_cast<ThreadLocalBlock*>(out);
  for (size_t i = 0; i < program->dlpi_phnum; ++i) {
    const auto& segment = program->dlpi_phdr[i];
    if (segment.p_type != PT_TLS) continue;
    block->data = static_cast<char*>(program->dlpi_tls_data);
    // NOLINTNEXTLINE(performance-no-int-to-ptr): the loader reports addresses as numbers
    const auto* const image = reinterpret_cast<const char*>(program->dlpi_addr + segment.p_vaddr);
    block->initial.assign(image, image + segment.p_filesz);
    block->initial.resize(segment.p_memsz);
  }
  return 1;  // the program is listed first
}

const ThreadLocalBlock& thread_local_block() {
  static const ThreadLocalBlock block = [] {
    ThreadLocalBlock found;
    dl_iterate_phdr(find_block, &found);
    return found;
  }();
  return block;
}

}  // namespace

Fiber::Fiber(std::function<void()> main)
    : main_(std::move(main)), stack_(take_stack()), thread_locals_(thread_local_block().initial) {
  getcontext(&context_);
  context_.uc_stack.ss_sp = stack_;
  context_.uc_stack.ss_size = kStackBytes;
  makecontext(&context_, &Fiber::start, 0);
  XCE_IF_TSAN(tsan_fiber_ = __tsan_create_fiber(0));
}

Fiber::~Fiber() {
  XCE_IF_TSAN(__tsan_destroy_fiber(tsan_fiber_));
  XCE_IF_ASAN(__asan_unpoison_memory_region(stack_, kStackBytes));
  spare_stacks().push_back(stack_);
}

Fiber* Fiber::current() { return running_fiber; }

void Fiber::swap_thread_locals() {
  static std::vector<char> spare(thread_locals_.size());
  if (spare.empty()) return;
  std::memcpy(spare.data(), thread_local_block().data, spare.size());
  std::memcpy(thread_local_block().data, thread_locals_.data(), spare.size());
  spare.swap(thread_locals_);
}

void Fiber::resume() {
  Fiber* const caller = std::exchange(running_fiber, this);
  swap_thread_locals();
  [[maybe_unused]] void* fake_stack = nullptr;
  XCE_IF_ASAN(__sanitizer_start_switch_fiber(&fake_stack, stack_, kStackBytes));
  XCE_IF_TSAN(tsan_caller_ = __tsan_get_current_fiber());
  XCE_IF_TSAN(__tsan_switch_to_fiber(tsan_fiber_, 0));
  swapcontext(&caller_, &context_);
  XCE_IF_ASAN(__sanitizer_finish_switch_fiber(fake_stack, nullptr, nullptr));
  swap_thread_locals();
  running_fiber = caller;
}

void Fiber::suspend() {
  [[maybe_unused]] void* fake_stack = nullptr;
  XCE_IF_ASAN(__sanitizer_start_switch_fiber(finished_ ? nullptr : &fake_stack, caller_stack_,
                                             caller_stack_bytes_));
  XCE_IF_TSAN(__tsan_switch_to_fiber(tsan_caller_, 0));
  swapcontext(&context_, &caller_);
  XCE_IF_ASAN(__sanitizer_finish_switch_fiber(fake_stack, &caller_stack_, &caller_stack_bytes_));
}

void Fiber::start() {
  Fiber* const self = running_fiber;
  XCE_IF_ASAN(
      __sanitizer_finish_switch_fiber(nullptr, &self->caller_stack_, &self->caller_stack_bytes_));
  std::exchange(self->main_, nullptr)();
  while (!self->exits_.empty()) {
    const auto [destructor, object] = self->exits_.back();
    self->exits_.pop_back();
    destructor(object);
  }
  self->finished_ = true;
  self->suspend();
}

}  // namespace xce::sim
