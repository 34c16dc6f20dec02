#include "scheduler/policy/placement/start_times.h"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <set>
#include <utility>

namespace xce::sched {
namespace {

constexpr int kMostOccurrences = 4;
constexpr size_t kMostReservedEnds = 64;

// A change of the room on one host.
struct Change {
  int64_t time_ms = 0;
  int64_t tasks = 0, hosts = 0;
};

// From when until when the hosts together lack room for the job, in ascending order.
using Shortages = std::vector<std::pair<int64_t, int64_t>>;

Shortages shortages_of(const std::vector<Change>& sorted, const Shape& shape) {
  Shortages all;
  int64_t tasks = 0, hosts = 0;
  for (size_t i = 0; i < sorted.size(); ++i) {
    tasks += sorted[i].tasks;
    hosts += sorted[i].hosts;
    const int64_t next_ms = i + 1 < sorted.size() ? sorted[i + 1].time_ms : kNever;
    if (next_ms != sorted[i].time_ms && (tasks < shape.tasks || hosts < shape.nodes)) {
      all.emplace_back(sorted[i].time_ms, next_ms);
    }
  }
  return all;
}

bool overlaps(const Shortages& shortages, int64_t from_ms, int64_t until_ms) {
  const auto first = std::partition_point(shortages.begin(), shortages.end(),
                                          [from_ms](auto each) { return each.second <= from_ms; });
  return first != shortages.end() && first->first < until_ms;
}

class TimeFinder {
 public:
  TimeFinder(const Demand& asks, int64_t duration_ms, int64_t from_ms)
      : asks_(asks),
        duration_ms_(duration_ms),
        held_ms_(held_ms(asks.need, duration_ms)),
        from_ms_(from_ms) {}

  // A host that cannot run the job may still be in its exclusive rack.
  void add(const HostProfile& profile, bool is_allowed) {
    const HostSlot& host = profile.host();
    int64_t before = 0;
    for (const HostProfile::Step& step : profile.steps()) {
      const int64_t tasks = is_allowed ? asks_.tasks_in(step.free, host.total, step.idle) : 0;
      changes_.push_back({std::max(step.from_ms, from_ms_), tasks - before,
                          (tasks != 0 ? 1 : 0) - (before != 0 ? 1 : 0)});
      before = tasks;
      if (step.is_planned_start) ends_.insert(step.from_ms - std::min(held_ms_, step.from_ms));
    }
    for (const auto& kept : host.kept) {
      if (!host.admits(*kept, asks_.need.owner)) reservations_.insert(kept.get());
    }
  }

  std::vector<Stretch> take() {
    std::sort(changes_.begin(), changes_.end(),
              [](const Change& a, const Change& b) { return a.time_ms < b.time_ms; });
    shortages_ = shortages_of(changes_, *asks_.shape());
    for (const Change& change : changes_) add_time(change.time_ms);
    if (times_.empty()) return {};
    add_reservations({times_.front(), changes_.back().time_ms});
    add_time(asks_.racks.max_racks_until_ms);
    std::sort(times_.begin(), times_.end());
    times_.erase(std::unique(times_.begin(), times_.end()), times_.end());
    std::vector<Stretch> stretches;
    for (auto first = times_.begin(); first != times_.end();) {
      const auto end = ends_.lower_bound(*first);
      const auto last =
          end == ends_.end() ? times_.end() : std::upper_bound(first, times_.end(), *end);
      stretches.emplace_back(std::exchange(first, last), last);
    }
    return stretches;
  }

 private:
  void add_time(int64_t time_ms) {
    if (time_ms >= from_ms_ && time_ms != kNever &&
        !overlaps(shortages_, time_ms, later(time_ms, held_ms_))) {
      times_.push_back(time_ms);
    }
  }

  void add_reservations(const std::set<int64_t>& origins_ms) {
    std::set<int64_t> ends;
    for (const HostReservation* const kept : reservations_) {
      for (int64_t time_ms : origins_ms) {
        for (int i = 0; i < kMostOccurrences; ++i) {
          const Occurrence next = kept->times.next(time_ms);
          if (next.end_ms <= time_ms) break;
          if (next.start_ms - time_ms >= duration_ms_) ends.insert(next.start_ms - duration_ms_);
          add_time(time_ms = next.end_ms);
        }
      }
    }
    while (ends.size() > kMostReservedEnds) ends.erase(std::prev(ends.end()));
    ends_.merge(ends);
  }

  const Demand& asks_;
  const int64_t duration_ms_, held_ms_, from_ms_;
  std::vector<Change> changes_;
  std::set<const HostReservation*> reservations_;
  Shortages shortages_;
  std::vector<int64_t> times_;
  std::set<int64_t> ends_;  // of stretches
};

}  // namespace

std::vector<Stretch> start_times(const std::vector<HostProfile>& profiles, const Demand& asks,
                                 const Where& where, int64_t duration_ms, int64_t from_ms) {
  TimeFinder finder(asks, duration_ms, from_ms);
  for (const HostProfile& profile : profiles) {
    const bool is_allowed = where.allows(profile.host());
    if (is_allowed || asks.racks.exclusive) finder.add(profile, is_allowed);
  }
  return finder.take();
}

}  // namespace xce::sched
