#include "e2e/sim/planning/grades.h"

#include <algorithm>
#include <set>
#include <string_view>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_format.h"

namespace xce::planning {
namespace {

struct QualityGroup {
  const char* name;  // as on the performance page
  std::vector<std::string_view> kinds;
};

const std::vector<QualityGroup>& quality_groups() {
  static const auto* const groups = new std::vector<QualityGroup>{
      {"Free room is used at once",
       {"idle", "idle beside a shorter gap", "idle behind a job for a future reservation",
        "idle behind a job that a reservation excludes",
        "limit kept for a job behind a reservation", "a place of the conservative plan is late"}},
      {"Room is made at once",
       {"guarantee not delivered at once", "does not preempt at once",
        "a later job does not preempt", "preempts for one task at a time"}},
      {"Victims come from the lowest queue", {"a lower queue has victims"}},
      {"A job gets the best hosts",
       {"cheaper hosts are free", "lighter hosts are free", "takes an awaited reservation"}},
      {"Pools start the cheapest hosts, for the first job",
       {"cheaper hosts fit", "hosts of a pool are taken from their job",
        "passes the job for which a pool was kept"}},
      {"The order is exact within a pass", {"wrong order within a pass"}},
      {"Estimates are exact", {"no estimate", "wrong estimate"}},
      {"Reasons and advice are true",
       {"false reason", "why blames only a reservation", "wrong dry run",
        "a suggestion does not help", "a suggestion is refused"}}};
  return *groups;
}

const QualityGroup* group_of(std::string_view kind) {
  const auto group = absl::c_find_if(quality_groups(), [kind](const QualityGroup& one) {
    return absl::c_linear_search(one.kinds, kind);
  });
  return group == quality_groups().end() ? nullptr : &*group;
}

uint64_t count_of(const std::map<std::string, uint64_t>& counts, const std::string& key) {
  const auto found = counts.find(key);
  return found == counts.end() ? 0 : found->second;
}

}  // namespace

bool breaks_safety(const Finding& finding) { return group_of(finding.kind) == nullptr; }

void Tally::add_site(const Findings& findings) {
  std::set<std::string> groups;
  for (const Finding& finding : findings) {
    ++sites_by_kind_[finding.kind];
    if (const QualityGroup* const group = group_of(finding.kind)) groups.insert(group->name);
  }
  for (const std::string& group : groups) ++sites_by_group_[group];
  ++sites_;
  sites_with_misses_ += groups.empty() ? 0 : 1;
  unsafe_sites_ += absl::c_any_of(findings, breaks_safety) ? 1 : 0;
}

uint64_t Tally::sites_with(const std::string& kind) const { return count_of(sites_by_kind_, kind); }

std::string Tally::text() const {
  std::string text = "Quality, as the share of sites with a miss:\n";
  const auto add_kinds = [&](const QualityGroup* group) {
    for (const auto& [kind, sites] : sites_by_kind_) {
      if (group_of(kind) == group) absl::StrAppendFormat(&text, "%18d sites: %s\n", sites, kind);
    }
  };
  const auto add_rate = [&](uint64_t sites, const char* name) {
    const double share = static_cast<double>(sites) / std::max(static_cast<double>(sites_), 1.0);
    absl::StrAppendFormat(&text, "%8.3f %%  %s\n", 100 * share, name);
  };
  for (const QualityGroup& group : quality_groups()) {
    add_rate(count_of(sites_by_group_, group.name), group.name);
    add_kinds(&group);
  }
  add_rate(sites_with_misses_, "Any of these");
  absl::StrAppendFormat(&text, "Safety: %d sites failed\n", unsafe_sites_);
  add_kinds(nullptr);
  return text;
}

}  // namespace xce::planning
