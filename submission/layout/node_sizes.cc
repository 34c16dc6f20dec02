#include "submission/layout/node_sizes.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"

namespace xce::layout {
namespace {

struct NodeSizes {
  uint32_t first = 0, last = 0, step = 1;
};

// "4", "2-8" or "2-8:2".
std::optional<NodeSizes> parse_node_sizes(absl::string_view text) {
  const std::vector<absl::string_view> stepped = absl::StrSplit(text, ':');
  const std::vector<absl::string_view> ends = absl::StrSplit(stepped.front(), '-');
  NodeSizes sizes;
  if (ends.size() > 2 || stepped.size() > ends.size() ||
      !absl::SimpleAtoi(ends.front(), &sizes.first) ||
      !absl::SimpleAtoi(ends.back(), &sizes.last) ||
      (stepped.size() == 2 && !absl::SimpleAtoi(stepped.back(), &sizes.step)) || sizes.first == 0 ||
      sizes.last < sizes.first || sizes.step == 0) {
    return std::nullopt;
  }
  return sizes;
}

}  // namespace

bool read_node_sizes(absl::string_view text, Request* request) {
  std::vector<std::pair<uint32_t, uint32_t>> ranges;
  bool has_gaps = false;
  for (const absl::string_view item : absl::StrSplit(text, ',')) {
    const std::optional<NodeSizes> sizes = parse_node_sizes(item);
    if (!sizes) return false;
    ranges.emplace_back(sizes->first, sizes->step == 1 ? sizes->last : sizes->first);
    has_gaps = has_gaps || (sizes->step > 1 && sizes->last - sizes->first >= sizes->step);
  }
  std::sort(ranges.begin(), ranges.end());
  uint32_t last = ranges.front().second;
  for (const auto& range : ranges) {
    has_gaps = has_gaps || range.first - 1 > last;
    last = std::max(last, range.second);
  }
  request->min_nodes = ranges.front().first;
  request->max_nodes = has_gaps ? request->min_nodes : last;
  request->drops_node_sizes = has_gaps;
  return true;
}

}  // namespace xce::layout
