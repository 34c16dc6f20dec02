#include "e2e/sim/fault_sim/shrink.h"

#include <algorithm>
#include <utility>

namespace xce::sim {

// Leaves out ever smaller slices, from the end, because late events are rarely the cause.
std::vector<size_t> shrink(std::vector<size_t> events,
                           const std::function<bool(const std::vector<size_t>&)>& fails,
                           size_t most_runs) {
  size_t runs = 0;
  for (size_t slice = (events.size() + 1) / 2; slice > 0;) {
    bool reduced = false;
    for (size_t end = events.size(); end > 0; end -= std::min(end, slice)) {
      if (runs++ == most_runs) return events;
      std::vector<size_t> rest = events;
      const auto last = rest.begin() + static_cast<std::ptrdiff_t>(end);
      rest.erase(last - static_cast<std::ptrdiff_t>(std::min(end, slice)), last);
      if (!fails(rest)) continue;
      events = std::move(rest);
      reduced = true;
    }
    if (slice > 1 || !reduced) slice /= 2;
  }
  return events;
}

}  // namespace xce::sim
