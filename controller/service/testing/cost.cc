#include "controller/service/testing/cost.h"

#include <malloc.h>

#include <algorithm>
#include <atomic>
#include <cstdlib>
#include <new>

namespace {

std::atomic<uint64_t> allocations{0};
std::atomic<int64_t> bytes{0}, peak{0};
// Plain, since the functions of std::atomic count their steps, too.
uint64_t steps_ever = 0, fuse = 0;

void* counted(size_t n) {
  void* const at = std::malloc(n);
  if (at == nullptr) throw std::bad_alloc();
  allocations.fetch_add(1, std::memory_order_relaxed);
  const int64_t now = bytes += static_cast<int64_t>(malloc_usable_size(at));
  if (now > peak.load(std::memory_order_relaxed)) peak.store(now, std::memory_order_relaxed);
  return at;
}

void give_back(void* at) {
  if (at == nullptr) return;
  bytes -= static_cast<int64_t>(malloc_usable_size(at));
  std::free(at);
}

}  // namespace

void* operator new(size_t n) { return counted(n); }
void* operator new[](size_t n) { return counted(n); }
// A sanitizer has its own nothrow form, whose memory must not reach free().
void* operator new(size_t n, const std::nothrow_t&) noexcept try {
  return counted(n);
} catch (const std::bad_alloc&) {
  return nullptr;
}
void operator delete(void* at) noexcept { give_back(at); }
void operator delete[](void* at) noexcept { give_back(at); }
void operator delete(void* at, size_t) noexcept { give_back(at); }
void operator delete[](void* at, size_t) noexcept { give_back(at); }

#ifndef __clang__  // whose fuzzer has its own
// g++ -fsanitize-coverage=trace-pc calls it at each basic block.
extern "C" __attribute__((no_sanitize_coverage)) void __sanitizer_cov_trace_pc() {
  const uint64_t now = __atomic_load_n(&steps_ever, __ATOMIC_RELAXED) + 1;
  __atomic_store_n(&steps_ever, now, __ATOMIC_RELAXED);
  if (now == __atomic_load_n(&fuse, __ATOMIC_RELAXED)) std::abort();  // see Meter
}
#endif

namespace xce::service::testing {

uint64_t steps() { return steps_ever; }

Meter::Meter() : steps_(steps_ever), allocations_(allocations), bytes_(bytes) {
  peak = bytes_;
  fuse = steps_ + kMostSteps;
}
Meter::~Meter() { fuse = 0; }

Cost Meter::read() const {
  return {steps_ever - steps_, allocations - allocations_, peak - bytes_, bytes - bytes_};
}

}  // namespace xce::service::testing
