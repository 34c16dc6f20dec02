#include "model/types/task_indices.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "model/types/job.h"

namespace xce {

TaskIndices::TaskIndices(const std::vector<uint32_t>& indices) {
  for (size_t i = 0; i < indices.size();) {
    IndexRange range{indices[i], 1, 1};
    size_t next = i + 1;
    if (next < indices.size() && indices[next] > indices[i]) {
      const uint32_t step = indices[next] - indices[i];
      while (next < indices.size() && indices[next] > indices[next - 1] &&
             indices[next] - indices[next - 1] == step)
        ++next;
      if (step == 1 || next - i > 2) range = {indices[i], static_cast<uint32_t>(next - i), step};
    }
    ranges_.push_back(range);
    i += range.count;
  }
  ranges_.shrink_to_fit();
  count();
}

TaskIndices::TaskIndices(std::vector<IndexRange> ranges) : ranges_(std::move(ranges)) { count(); }

void TaskIndices::count() {
  ends_.reserve(ranges_.size());
  uint32_t end = 0;
  for (const IndexRange& range : ranges_) ends_.push_back(end += range.count);
}

size_t TaskIndices::range_at(uint32_t place) const {
  return static_cast<size_t>(std::upper_bound(ends_.begin(), ends_.end(), place) - ends_.begin());
}

uint32_t TaskIndices::at(uint32_t place) const {
  const size_t i = range_at(place);
  if (i == ranges_.size()) return 0;
  return ranges_[i].first + (place - (ends_[i] - ranges_[i].count)) * ranges_[i].step;
}

std::vector<IndexRange> TaskIndices::part(uint32_t place, uint32_t count, size_t max_ranges) const {
  std::vector<IndexRange> out;
  for (size_t i = range_at(place); i < ranges_.size() && count > 0 && out.size() < max_ranges;
       ++i) {
    const uint32_t skipped = place - (ends_[i] - ranges_[i].count);
    const uint32_t n = std::min(count, ranges_[i].count - skipped);
    out.push_back({ranges_[i].first + skipped * ranges_[i].step, n, ranges_[i].step});
    place += n;
    count -= n;
  }
  return out;
}

std::string text_of(const std::vector<IndexRange>& ranges, uint32_t tasks) {
  std::string out;
  uint32_t told = 0;
  for (const IndexRange& range : ranges) {
    absl::StrAppend(&out, out.empty() ? "" : ",", range.first);
    if (range.count > 1)
      absl::StrAppend(&out, "-", uint64_t{range.first} + uint64_t{range.count - 1} * range.step);
    if (range.count > 1 && range.step != 1) absl::StrAppend(&out, ":", range.step);
    told += range.count;
  }
  if (told < tasks) absl::StrAppend(&out, ",...");
  return out;
}

Job part_of(const Job& record, JobId first, uint32_t count) {
  Job part = record;
  part.id = first;
  part.tasks = count;
  if (record.indices.empty()) return part;
  part.indices_at = record.indices_at + static_cast<uint32_t>(first - record.id);
  part.array_index = record.indices.get().at(part.indices_at);
  if (count == 1) {
    part.indices.clear();
    part.indices_at = 0;
  }
  return part;
}

}  // namespace xce
