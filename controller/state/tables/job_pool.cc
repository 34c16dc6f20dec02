#include "controller/state/tables/job_pool.h"

#include <array>
#include <cstdint>
#include <new>
#include <utility>

namespace xce::state {

class JobPool::Block {
 public:
  Block() = default;
  Block(const Block&) = delete;
  Block& operator=(const Block&) = delete;
  ~Block() {
    while (!empty()) release(&slots_[static_cast<size_t>(__builtin_ctzll(used_))].job);
  }

  bool empty() const { return used_ == 0; }
  bool full() const { return used_ == ~uint64_t{0} >> (64 - kSlots); }

  Job* make(Job&& job) {
    const auto index = static_cast<size_t>(__builtin_ctzll(~used_));
    used_ |= uint64_t{1} << index;
    return new (&slots_[index].job) Job(std::move(job));
  }

  void release(Job* job) {
    const auto index = static_cast<size_t>(reinterpret_cast<Slot*>(job) - slots_.data());
    used_ &= ~(uint64_t{1} << index);
    job->~Job();
  }

 private:
#ifdef __SANITIZE_ADDRESS__
  static constexpr size_t kSlots = 1;  // so that the sanitizer sees each use after a release
#else
  static constexpr size_t kSlots = 16;  // one request may keep 32 KiB at most
#endif
  union Slot {
    Slot() {}   // NOLINT(modernize-use-equals-default): that would be deleted
    ~Slot() {}  // NOLINT(modernize-use-equals-default)
    Job job;
  };

  std::array<Slot, kSlots> slots_;
  uint64_t used_ = 0;  // one bit per slot
};

JobPool::JobPool() = default;
JobPool::~JobPool() = default;

Job* JobPool::make(Job&& job) {
  if (with_room_.empty()) {
    auto added = std::make_unique<Block>();
    Block* const address = added.get();
    blocks_.emplace(address, std::move(added));
    with_room_.insert(address);
  }
  Block& block = **with_room_.begin();
  Job* const made = block.make(std::move(job));
  if (block.full()) with_room_.erase(with_room_.begin());
  return made;
}

void JobPool::release(Job* job) {
  const auto found = blocks_.lower_bound(job);
  Block& block = *found->second;
  if (block.full()) with_room_.insert(&block);
  block.release(job);
  if (!block.empty()) return;
  with_room_.erase(&block);
  blocks_.erase(found);
}

}  // namespace xce::state
