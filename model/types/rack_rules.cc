#include "model/types/rack_rules.h"

#include <algorithm>
#include <set>

#include "absl/strings/ascii.h"
#include "model/codes/racks.h"

namespace xce {
namespace {

bool is_digit(char c) { return absl::ascii_isdigit(static_cast<unsigned char>(c)); }

bool is_name_character(char c) {
  return absl::ascii_isalnum(static_cast<unsigned char>(c)) || c == '_' || c == '.' || c == '-' ||
         c == ':';
}

// Removes the leading digits, and returns them without leading zeros.
std::string_view take_number(std::string_view* text) {
  size_t end = 0;
  while (end < text->size() && is_digit((*text)[end])) ++end;
  std::string_view number = text->substr(0, end);
  text->remove_prefix(end);
  while (!number.empty() && number.front() == '0') number.remove_prefix(1);
  return number;
}

// Removes the first part of a location and its separator, and returns the part.
std::string_view take_part(std::string_view* location) {
  const std::string_view part = location->substr(0, location->find('/'));
  location->remove_prefix(std::min(location->size(), part.size() + 1));
  return part;
}

// Compares runs of digits by value. "r01" and "r1" are equal.
int compare_naturally(std::string_view a, std::string_view b) {
  while (!a.empty() && !b.empty()) {
    if (is_digit(a.front()) && is_digit(b.front())) {
      const std::string_view in_a = take_number(&a), in_b = take_number(&b);
      if (in_a.size() != in_b.size()) return in_a.size() < in_b.size() ? -1 : 1;
      if (in_a != in_b) return in_a.compare(in_b);
      continue;
    }
    if (a.front() != b.front()) return a.compare(b);
    a.remove_prefix(1);
    b.remove_prefix(1);
  }
  return a.compare(b);
}

uint32_t divide_rounding_up(uint32_t count, uint32_t size) {
  return count / size + (count % size == 0 ? 0 : 1);
}

// The number of block sizes that are too small for that many hosts.
uint32_t levels_below(uint64_t hosts, absl::Span<const uint32_t> block_sizes) {
  uint32_t level = 0;
  while (level < block_sizes.size() && block_sizes[level] < hosts) ++level;
  return level;
}

uint32_t level_holding(uint64_t hosts, absl::Span<const uint32_t> block_sizes) {
  const uint32_t level = levels_below(hosts, block_sizes);
  return level == block_sizes.size() ? kClusterLevel : level;
}

size_t count_groups(absl::Span<const std::string_view> locations, uint32_t level) {
  std::set<std::string_view> groups;
  for (const std::string_view location : locations) groups.insert(group_of(location, level));
  return groups.size();
}

bool meets_segments(const RackRules& rules, absl::Span<const std::string_view> locations) {
  if (locations.size() % rules.segment != 0) return false;
  for (size_t place = 0; place < locations.size(); ++place)
    if (locations[place] != locations[place - place % rules.segment]) return false;
  return !rules.spread || count_groups(locations, 0) == locations.size() / rules.segment;
}

}  // namespace

bool is_valid_location(std::string_view location) {
  if (location.empty() || location.size() > kMaxLocationBytes || location.back() == '/')
    return false;
  for (uint32_t parts = 0; !location.empty(); ++parts) {
    const std::string_view part = take_part(&location);
    if (parts == kMaxLocationParts || part.empty() ||
        !std::all_of(part.begin(), part.end(), is_name_character))
      return false;
  }
  return true;
}

std::string_view group_of(std::string_view location, uint32_t level) {
  for (; level > 0; --level) {
    const size_t separator = location.rfind('/');
    if (separator == std::string_view::npos) return "";
    location = location.substr(0, separator);
  }
  return location;
}

bool precedes_in_network(std::string_view a, std::string_view b) {
  while (!a.empty() && !b.empty()) {
    const std::string_view in_a = take_part(&a), in_b = take_part(&b);
    if (in_a == in_b) continue;
    const int order = compare_naturally(in_a, in_b);
    return order == 0 ? in_a < in_b : order < 0;
  }
  return a.empty() && !b.empty();
}

bool has_rack_options(const JobOptions& options) {
  return options.max_racks != 0 || options.max_racks_wait_s != 0 || options.segment != 0 ||
         options.spread_segments || options.consolidate_segments || options.exclusive_racks;
}

CodedText check_rack_options(const JobOptions& options, uint32_t min_hosts, uint32_t max_hosts) {
  if (options.max_racks == 0 && options.max_racks_wait_s != 0) return code::kRackWaitWithoutLimit();
  if (options.segment == 0) {
    const bool needs_size = options.spread_segments || options.consolidate_segments;
    return needs_size ? code::kSegmentSizeMissing() : CodedText();
  }
  const uint32_t segments = divide_rounding_up(min_hosts, options.segment);
  if (segments > 1 && uint64_t{segments} * options.segment > max_hosts)
    return code::kHostsNotMultipleOfSegment(min_hosts, options.segment);
  if (options.spread_segments && options.max_racks != 0 && options.max_racks_wait_s == 0 &&
      segments > options.max_racks)
    return code::kSegmentsExceedRackLimit(segments, options.max_racks);
  return {};
}

bool fills_segments(const JobOptions& options, uint32_t hosts) {
  return options.segment == 0 || hosts <= options.segment || hosts % options.segment == 0;
}

std::optional<int64_t> max_racks_expiry_ms(const Job& job) {
  const JobOptions& options = job.spec.options;
  if (options.max_racks == 0 || options.max_racks_wait_s == 0) return std::nullopt;
  const int64_t since_ms = job.eligible_ms != 0 ? job.eligible_ms : job.submit_ms;
  return since_ms + int64_t{options.max_racks_wait_s} * 1000;
}

uint32_t max_racks_at(const Job& job, int64_t now_ms) {
  const std::optional<int64_t> expiry_ms = max_racks_expiry_ms(job);
  return expiry_ms && now_ms >= *expiry_ms ? 0 : job.spec.options->max_racks;
}

RackRules rack_rules_for(const JobOptions& options, uint32_t hosts, uint32_t max_racks,
                         absl::Span<const uint32_t> block_sizes) {
  RackRules rules;
  if (hosts <= 1) return rules;
  rules.max_racks = max_racks;
  if (options.segment != 0) {
    rules.segment = std::min(options.segment, hosts);
    rules.spread = options.spread_segments;
    if (!options.consolidate_segments) return rules;
    // Without block sizes, the size of a group is unknown, so the racks must be siblings.
    rules.within_level = 1;
    if (block_sizes.empty()) return rules;
    const uint64_t room = rules.spread ? uint64_t{hosts / rules.segment} * block_sizes[0] : hosts;
    rules.within_level = level_holding(room, block_sizes);
    return rules;
  }
  rules.within_level = level_holding(hosts, block_sizes);
  if (const uint32_t below = levels_below(hosts, block_sizes); below != 0) {
    rules.counted_level = below - 1;
    rules.max_groups = divide_rounding_up(hosts, std::max(1U, block_sizes[below - 1]));
  }
  return rules;
}

bool meets(const RackRules& rules, absl::Span<const std::string_view> locations) {
  if (rules.segment != 0 && !meets_segments(rules, locations)) return false;
  if (rules.max_racks != 0 && count_groups(locations, 0) > rules.max_racks) return false;
  if (rules.max_groups != 0 && count_groups(locations, rules.counted_level) > rules.max_groups)
    return false;
  return rules.within_level == kClusterLevel || count_groups(locations, rules.within_level) <= 1;
}

}  // namespace xce
