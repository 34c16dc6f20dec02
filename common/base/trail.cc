#include "common/base/trail.h"

#include <algorithm>
#include <map>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "common/base/host_port.h"

namespace xce {
namespace {

constexpr const char* kTrailSeparator = "; ";
constexpr const char* kTrailTimeMark = " at ";

}  // namespace

void append_to_trail(const TrailEntry& entry, int64_t elapsed_ms, std::string* trail) {
  absl::StrAppend(trail, trail->empty() ? "" : kTrailSeparator, entry.address, " ", entry.outcome,
                  kTrailTimeMark, elapsed_ms, " ms");
}

std::vector<TrailEntry> parse_trail(const std::string& trail) {
  std::vector<TrailEntry> entries;
  const std::vector<std::string> items = absl::StrSplit(trail, kTrailSeparator, absl::SkipEmpty());
  for (const std::string_view item : items) {
    const size_t space = item.find(' ');
    if (space == std::string_view::npos) continue;  // cut off: the trail has a limited size
    const std::string_view rest = item.substr(space + 1);
    entries.push_back({std::string(item.substr(0, space)),
                       std::string(rest.substr(0, rest.rfind(kTrailTimeMark)))});
  }
  return entries;
}

std::string outcomes_by_candidate(const std::string& trail) {
  std::vector<std::string> order;
  std::map<std::string, std::vector<std::pair<std::string, int>>> outcomes;
  for (const TrailEntry& entry : parse_trail(trail)) {
    const std::string& candidate = entry.address;
    const std::string_view what = entry.outcome;
    auto [it, fresh] = outcomes.try_emplace(candidate);
    if (fresh) order.push_back(candidate);
    auto same = std::find_if(it->second.begin(), it->second.end(),
                             [what](const auto& o) { return o.first == what; });
    if (same != it->second.end()) {
      ++same->second;
    } else {
      it->second.emplace_back(std::string(what), 1);
    }
  }
  std::vector<std::string> words;
  for (const std::string& candidate : order) {
    std::vector<std::string> parts;
    for (const auto& [what, times] : outcomes[candidate])
      parts.push_back(times > 1 ? absl::StrCat(what, " (", times, " times)") : what);
    words.push_back(absl::StrCat(candidate, " ", absl::StrJoin(parts, ", ")));
  }
  return absl::StrJoin(words, "; ");
}

std::string candidate_line(int index, int count, const std::string& host, uint16_t port) {
  return absl::StrCat("controller candidate ", index + 1, " of ", count, ": ",
                      address_text(host, port));
}

std::string unreached_line(int attempt, const std::string& trail, bool waiting) {
  return absl::StrCat(
      "no controller is available yet (attempt ", attempt, "): ",
      trail.empty() ? "timed out before any controller was tried" : outcomes_by_candidate(trail),
      waiting ? "; waiting for a cluster" : "");
}

}  // namespace xce
