#include "scheduler/policy/placement/first_slot.h"

#include <algorithm>
#include <utility>

#include "scheduler/policy/placement/selector.h"

namespace xce::sched {
namespace {

class SlotSearch {
 public:
  SlotSearch(const Future& future, const Demand& asks, const Where& where, int64_t duration_ms)
      : future_(future), asks_(asks), where_(where), duration_ms_(duration_ms) {}

  Timeline::Slot run() const {
    Timeline::Slot found = asks_.shape() != nullptr ? first_planned() : first_equal();
    if (asks_.shape() == nullptr && is_taken_by_then(found)) found = first_planned();
    if (found.starts_ms == kNever &&
        !has_gap(needs_on(found, asks_), future_.now_ms, duration_ms_)) {
      return {};
    }
    if (found.hosts.empty() || asks_.licenses() == nullptr) return found;
    const int64_t from_ms = found.starts_ms == kNever ? future_.now_ms : found.starts_ms;
    const int64_t free_ms =
        future_.profile_of(future_.pool.licenses())
            .earliest(*asks_.licenses(), from_ms, held_ms(asks_.need, duration_ms_));
    if (free_ms == kNever) return {};
    if (free_ms <= found.starts_ms) return found;
    found.starts_ms = free_ms;
    if (!is_taken_by_then(found)) return found;
    Timeline::Slot other = plan().find(asks_, where_, duration_ms_, free_ms);
    return other.starts_ms != kNever ? other : found;
  }

 private:
  Timeline plan() const { return Timeline(future_, asks_.racks.exclusive ? Where() : where_); }

  Offer offer_of(const HostSlot& host, const Need& need) const {
    if (!host.could_fit(need)) return {};
    const int64_t now_ms = future_.now_ms;
    const auto claimed = future_.claimed.find(&host);
    const int64_t start_ms = claimed == future_.claimed.end()
                                 ? earliest_on(host, need, now_ms, duration_ms_)
                                 : claimed->second.earliest(need, now_ms, duration_ms_);
    if (start_ms == kNever && !has_gap(host, need, now_ms, duration_ms_)) return {};
    const uint32_t missing_cpus = need.cpus - std::min(need.cpus, host.free.cpus);
    return {&host, need.tasks, missing_cpus, start_ms == kNever ? kNever : start_ms - now_ms};
  }

  // The hosts that are free first. Those that are free at an unknown time come last.
  Timeline::Slot first_equal() const {
    const auto offer = [this](const HostSlot& host, const Demand& part) {
      return offer_of(host, part.need);
    };
    const auto not_before = [&](int64_t time_ms) {
      Selection first = select_hosts(asks_, where_, each_host(future_.pool, time_ms, offer));
      const int64_t start_ms = first.hosts.empty() ? kNever : later(future_.now_ms, first.cost);
      return Timeline::Slot{std::move(first), std::max(start_ms, time_ms)};
    };
    Timeline::Slot slot = not_before(future_.now_ms);
    const int64_t relaxed_ms = asks_.racks.max_racks_until_ms;
    if (relaxed_ms <= future_.now_ms || slot.starts_ms <= relaxed_ms) return slot;
    Timeline::Slot relaxed = not_before(relaxed_ms);
    return slot.hosts.empty() || relaxed.starts_ms < slot.starts_ms ? relaxed : slot;
  }

  // A host that is free early may be reserved or claimed by the time the last one is free.
  bool is_taken_by_then(const Timeline::Slot& slot) const {
    if (slot.starts_ms == kNever) return false;
    const auto is_taken = [&](const HostNeed& each) {
      const auto& [host, need] = each;
      const auto claimed = future_.claimed.find(host);
      if (claimed != future_.claimed.end()) {
        return claimed->second.earliest(need, slot.starts_ms, duration_ms_) != slot.starts_ms;
      }
      return host->excludes(need, slot.starts_ms, later(slot.starts_ms, duration_ms_)) != nullptr;
    };
    const std::vector<HostNeed> needs = needs_on(slot, asks_);
    return std::any_of(needs.begin(), needs.end(), is_taken);
  }

  Timeline::Slot first_planned() const {
    Timeline::Slot slot = plan().find_hosts(asks_, where_, duration_ms_, future_.now_ms);
    if (slot.starts_ms != kNever) return slot;
    return {select_hosts(asks_, where_, idle_hosts(future_.pool)), kNever};
  }

  const Future& future_;
  const Demand& asks_;
  const Where& where_;
  const int64_t duration_ms_;
};

}  // namespace

Timeline::Slot first_slot(const Future& future, const Demand& asks, const Where& where,
                          int64_t duration_ms) {
  return SlotSearch(future, asks, where, duration_ms).run();
}

}  // namespace xce::sched
