#include "controller/service/writes/dispatch_gate.h"

#include <algorithm>
#include <cstddef>
#include <utility>
#include <variant>

#include "libxce/failover/worker_search.h"

namespace xce::service {
namespace {

constexpr size_t kMaxWaitingDispatches = 16;  // a scheduler sends one at a time

}  // namespace

// A wait ends as soon as its hosts have joined, so only a dead host costs all of this time.
void DispatchGate::restart(uint64_t now_ms, uint32_t spread_ms) {
  search_end_ms_ = now_ms + static_cast<uint64_t>(client::worker_search_ms(spread_ms));
}

// The repetition of a decision that was applied must still succeed.
bool DispatchGate::needs_absent_host(const Dispatch& item) const {
  const auto is_absent = [this](const Alloc& alloc) { return hosts_->has_yet_to_join(alloc.host); };
  if (std::none_of(item.allocs.begin(), item.allocs.end(), is_absent)) return false;
  const Job* const job = state_->job(item.job);
  return job == nullptr || job->attempt != item.attempt;
}

bool DispatchGate::must_wait(const Request& write, uint64_t now_ms) const {
  const std::vector<Dispatch>& items = std::get<Dispatches>(std::get<Op>(write.what)).items;
  return now_ms < search_end_ms_ &&
         std::any_of(items.begin(), items.end(),
                     [this](const Dispatch& item) { return needs_absent_host(item); });
}

bool DispatchGate::pass(Request* write, uint64_t now_ms) {
  auto* const dispatches = std::get_if<Dispatches>(&std::get<Op>(write->what));
  if (dispatches == nullptr) return true;
  if (waiting_.size() < kMaxWaitingDispatches && must_wait(*write, now_ms)) {
    waiting_.push_back(std::move(*write));
    return false;
  }
  for (Dispatch& item : dispatches->items)
    if (needs_absent_host(item)) item.attempt = 0;  // they count from 1
  return true;
}

std::vector<Request> DispatchGate::take_due(uint64_t now_ms) {
  std::vector<Request> due;
  for (Request& write : take_all())
    (must_wait(write, now_ms) ? waiting_ : due).push_back(std::move(write));
  return due;
}

std::vector<Request> DispatchGate::take_all() { return std::exchange(waiting_, {}); }

}  // namespace xce::service
