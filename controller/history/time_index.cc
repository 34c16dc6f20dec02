#include "controller/history/time_index.h"

#include <algorithm>
#include <cstring>
#include <iterator>

#include "controller/history/record.h"

namespace xce::history {
namespace {

// Whether [first, last] overlaps [since, until), where 0 means no bound.
bool overlaps(int64_t first, int64_t last, int64_t since, int64_t until) {
  return (since == 0 || last >= since) && (until == 0 || first < until);
}

bool may_hold_match(const TimeBounds& block, const JobFilter& filter) {
  return overlaps(block.first_end_ms, block.last_end_ms, filter.since_ms, filter.until_ms) &&
         overlaps(block.first_submit_ms, block.last_submit_ms, filter.submitted_since_ms,
                  filter.submitted_until_ms);
}

TimeBounds joined(const TimeBounds& a, const TimeBounds& b) {
  return {std::min(a.first_submit_ms, b.first_submit_ms),
          std::max(a.last_submit_ms, b.last_submit_ms), std::min(a.first_end_ms, b.first_end_ms),
          std::max(a.last_end_ms, b.last_end_ms)};
}

}  // namespace

std::string TimeBounds::encode() const {
  return {reinterpret_cast<const char*>(this), sizeof *this};
}

std::optional<TimeBounds> TimeBounds::decode(std::string_view bytes) {
  TimeBounds bounds;
  if (bytes.size() != sizeof bounds) return std::nullopt;
  std::memcpy(&bounds, bytes.data(), sizeof bounds);
  return bounds;
}

bool TimeIndex::serves(const JobFilter& filter) {
  return filter.since_ms != 0 || filter.until_ms != 0 || filter.submitted_since_ms != 0 ||
         filter.submitted_until_ms != 0;
}

void TimeIndex::add(JobId id, const TimeBounds& bounds) {
  const auto [block, is_new] = blocks_.try_emplace(range_of(id), bounds);
  const TimeBounds wider = joined(block->second, bounds);
  if (is_new || std::memcmp(&wider, &block->second, sizeof wider) != 0)
    changes_[block->first] = block->second = wider;
}

std::vector<JobId> TimeIndex::remove_below(JobId id) {
  std::vector<JobId> removed;
  for (auto it = blocks_.begin(); it != blocks_.end() && it->first < id; it = blocks_.erase(it)) {
    removed.push_back(it->first);
    changes_.erase(it->first);
  }
  return removed;
}

std::optional<JobId> TimeIndex::next_candidate(JobId id, const JobFilter& filter) const {
  const auto may_match = [&filter](const auto& block) {
    return may_hold_match(block.second, filter);
  };
  if (filter.descending) {
    const auto first = std::make_reverse_iterator(blocks_.upper_bound(id));
    const auto block = std::find_if(first, blocks_.rend(), may_match);
    if (block == blocks_.rend()) return std::nullopt;
    return std::min(id, block->first + kBodyRange - 1);
  }
  const auto block = std::find_if(blocks_.lower_bound(range_of(id)), blocks_.end(), may_match);
  if (block == blocks_.end()) return std::nullopt;
  return std::max(id, block->first);
}

}  // namespace xce::history
