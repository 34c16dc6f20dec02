#include "scheduler/policy/placement/start_times.h"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <map>
#include <set>
#include <utility>

namespace xce::sched {
namespace {

constexpr int kMostGaps = 8;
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
  // A host is of no use with room for fewer than `least_tasks`.
  TimeFinder(const Demand& asks, int64_t least_tasks, int64_t duration_ms, int64_t from_ms)
      : asks_(asks),
        least_tasks_(least_tasks),
        duration_ms_(duration_ms),
        held_ms_(held_ms(asks.need, duration_ms)),
        from_ms_(from_ms) {}

  // A host that cannot run the job may still be in its exclusive rack.
  void add(const HostProfile& profile, bool is_allowed) {
    const HostSlot& host = profile.host();
    int64_t before = 0;
    for (const HostProfile::Step& step : profile.steps()) {
      int64_t tasks = is_allowed ? asks_.tasks_in(step.free, host.total, step.idle) : 0;
      if (tasks < least_tasks_) tasks = 0;
      changes_.push_back({std::max(step.from_ms, from_ms_), tasks - before,
                          (tasks != 0 ? 1 : 0) - (before != 0 ? 1 : 0)});
      before = tasks;
      if (step.is_planned_start) ends_.insert(step.from_ms - std::min(held_ms_, step.from_ms));
    }
    if (!host.kept.empty()) reserved_hosts_.try_emplace(host.kept, &host);
  }

  std::vector<Stretch> take() {
    std::sort(changes_.begin(), changes_.end(),
              [](const Change& a, const Change& b) { return a.time_ms < b.time_ms; });
    shortages_ = shortages_of(changes_, *asks_.shape());
    for (const Change& change : changes_) add_time(change.time_ms);
    if (times_.empty()) return {};
    const int64_t relaxed_ms = std::max(asks_.racks.max_racks_until_ms, times_.front());
    add_time(relaxed_ms);
    add_reservations({times_.front(), changes_.back().time_ms, relaxed_ms});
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

  // Adds the next changes of the host's reservations, and returns the first end of one, or kNever.
  int64_t add_edges(const HostSlot& host, int64_t time_ms, std::set<int64_t>* ends) {
    int64_t first_ms = kNever;
    for (const auto& kept : host.kept) {
      const Occurrence next = kept->times.next(time_ms);
      if (next.end_ms <= time_ms || host.admits(*kept, asks_.need.owner)) continue;
      if (next.start_ms - time_ms >= duration_ms_) ends->insert(next.start_ms - duration_ms_);
      add_time(next.end_ms);
      first_ms = std::min(first_ms, next.end_ms);
    }
    return first_ms;
  }

  void add_reservations(const std::set<int64_t>& origins_ms) {
    std::set<int64_t> ends;
    for (const auto& [kept, host] : reserved_hosts_) {
      for (int64_t time_ms : origins_ms) {
        for (int i = 0; i < kMostGaps && time_ms != kNever; ++i) {
          time_ms = unreserved_ms(*host, asks_.need, time_ms, duration_ms_);
          add_time(time_ms);
          if (time_ms != kNever) time_ms = add_edges(*host, time_ms, &ends);
        }
      }
    }
    while (ends.size() > kMostReservedEnds) ends.erase(std::prev(ends.end()));
    ends_.merge(ends);
  }

  const Demand& asks_;
  const int64_t least_tasks_, duration_ms_, held_ms_, from_ms_;
  std::vector<Change> changes_;
  std::map<decltype(HostSlot::kept), const HostSlot*> reserved_hosts_;  // one of each kind
  Shortages shortages_;
  std::vector<int64_t> times_;
  std::set<int64_t> ends_;  // of stretches
};

}  // namespace

std::vector<Stretch> start_times(const std::vector<HostProfile>& profiles, const Demand& asks,
                                 const Where& where, int64_t duration_ms, int64_t from_ms) {
  int64_t most_tasks = 0;  // on one host
  for (const HostProfile& profile : profiles) {
    const HostSlot& host = profile.host();
    if (!where.allows(host)) continue;
    most_tasks = std::max<int64_t>(most_tasks, asks.tasks_in(host.total, host.total, true));
  }
  const Shape& shape = *asks.shape();
  const int64_t other_hosts = std::min(shape.max_nodes, shape.tasks) - int64_t{1};
  const int64_t on_others =
      std::max<int64_t>(other_hosts, 0) * std::min<int64_t>(most_tasks, shape.tasks);
  TimeFinder finder(asks, shape.tasks - on_others, duration_ms, from_ms);
  for (const HostProfile& profile : profiles) {
    const bool is_allowed = where.allows(profile.host());
    if (is_allowed || asks.racks.exclusive) finder.add(profile, is_allowed);
  }
  return finder.take();
}

}  // namespace xce::sched
