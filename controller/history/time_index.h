// Lets a query by time skip most of the history. For each block of kBodyRange job IDs, it keeps the
// earliest and latest times at which those jobs were submitted and ended. IDs rise with time, so
// few blocks overlap a short period. Pure, and not thread safe.
#ifndef XCE_CONTROLLER_HISTORY_TIME_INDEX_H_
#define XCE_CONTROLLER_HISTORY_TIME_INDEX_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "model/types/command.h"

namespace xce::history {

// The bounds of the times of some jobs, all inclusive.
struct TimeBounds {
  int64_t first_submit_ms = 0, last_submit_ms = 0, first_end_ms = 0, last_end_ms = 0;

  static TimeBounds of(int64_t submit_ms, int64_t end_ms) {
    return {submit_ms, submit_ms, end_ms, end_ms};
  }
  static TimeBounds all() { return {INT64_MIN, INT64_MAX, INT64_MIN, INT64_MAX}; }

  std::string encode() const;
  static std::optional<TimeBounds> decode(std::string_view bytes);
};

class TimeIndex {
 public:
  // Whether the index can narrow down this filter.
  static bool serves(const JobFilter& filter);

  // Widens the bounds of the block of this ID.
  void add(JobId id, const TimeBounds& bounds);
  // Removes the blocks that begin below this ID, and returns their first IDs.
  std::vector<JobId> remove_below(JobId id);
  // Returns the blocks that add() has changed since the last call, by their first IDs.
  std::map<JobId, TimeBounds> take_changes() { return std::exchange(changes_, {}); }

  // Returns the nearest ID in the filter's direction, `id` included, whose block may hold a match.
  std::optional<JobId> next_candidate(JobId id, const JobFilter& filter) const;

 private:
  std::map<JobId, TimeBounds> blocks_, changes_;  // by first ID
};

}  // namespace xce::history

#endif  // XCE_CONTROLLER_HISTORY_TIME_INDEX_H_
