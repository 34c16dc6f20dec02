// The indices of an array's tasks, in the order of their ids: as many ranges as it takes, so that
// 0-99999 costs no more than one index. PURE.
#ifndef XCE_MODEL_TYPES_TASK_INDICES_H_
#define XCE_MODEL_TYPES_TASK_INDICES_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "model/types/members.h"

namespace xce {

struct IndexRange {
  XCE_MEMBERS(IndexRange);
};

inline constexpr size_t kShownRanges = 32;  // of a record, in pushes and lists

class TaskIndices {
 public:
  using value_type = IndexRange;
  TaskIndices() = default;
  explicit TaskIndices(const std::vector<uint32_t>& indices);
  explicit TaskIndices(std::vector<IndexRange> ranges);

  bool empty() const { return ends_.empty(); }
  uint32_t size() const { return ends_.empty() ? 0 : ends_.back(); }
  // How many ranges part() gives, if it may give them all.
  size_t ranges(uint32_t place, uint32_t count) const {
    return count == 0 || place >= size()
               ? 0
               : range_at(std::min(place + count, size()) - 1) - range_at(place) + 1;
  }
  // The index of the task at this place, counted from 0; 0 beyond the end.
  uint32_t at(uint32_t place) const;
  // The indices of `count` tasks from a place on; at most so many ranges.
  std::vector<IndexRange> part(uint32_t place, uint32_t count, size_t max_ranges) const;

 private:
  void count();
  size_t range_at(uint32_t place) const;

  std::vector<IndexRange> ranges_;
  std::vector<uint32_t> ends_;  // tasks up to the end of each range
};

// "0-9,12,20-40:2"; ends with ",..." when these are fewer than `tasks`.
std::string text_of(const std::vector<IndexRange>& ranges, uint32_t tasks);

}  // namespace xce

#endif  // XCE_MODEL_TYPES_TASK_INDICES_H_
