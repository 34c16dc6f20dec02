#include "e2e/sim/fault_sim/os/fiber.h"

#include <link.h>

#include <cstddef>
#include <cstring>

namespace xce::sim {
namespace {

constexpr size_t kStackBytes = size_t{1} << 20;

Fiber* running_fiber = nullptr;

std::vector<std::unique_ptr<consensus::Stack>>& spare_stacks() {
  static auto* const stacks = new std::vector<std::unique_ptr<consensus::Stack>>;
  return *stacks;
}

std::unique_ptr<consensus::Stack> take_stack() {
  if (spare_stacks().empty()) return std::make_unique<consensus::Stack>(kStackBytes);
  std::unique_ptr<consensus::Stack> stack = std::move(spare_stacks().back());
  spare_stacks().pop_back();
  return stack;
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
    : main_(std::move(main)),
      stack_(take_stack()),
      coroutine_(stack_.get(), [this] { run(); }),
      thread_locals_(thread_local_block().initial) {}

Fiber::~Fiber() { spare_stacks().push_back(std::move(stack_)); }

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
  coroutine_.resume();
  swap_thread_locals();
  running_fiber = caller;
}

void Fiber::run() {
  std::exchange(main_, nullptr)();
  while (!exits_.empty()) {
    const auto [destructor, object] = exits_.back();
    exits_.pop_back();
    destructor(object);
  }
}

}  // namespace xce::sim
