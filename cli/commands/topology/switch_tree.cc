#include "cli/commands/topology/switch_tree.h"

#include <algorithm>
#include <map>
#include <numeric>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/base/status_macros.h"
#include "model/types/host_names.h"
#include "model/types/rack_rules.h"

namespace xce::cli {
namespace {

constexpr size_t kMaxLeavesPerHost = 32;

// Switches are known by their positions in network order, and a group by its first switch.
class SwitchTree {
 public:
  explicit SwitchTree(std::vector<Switch> switches)
      : switches_(std::move(switches)), merged_into_(switches_.size()) {
    std::sort(switches_.begin(), switches_.end(),
              [](const Switch& a, const Switch& b) { return precedes_in_network(a.name, b.name); });
    std::iota(merged_into_.begin(), merged_into_.end(), 0);
  }

  absl::StatusOr<ImportedTopology> convert() {
    RETURN_IF_ERROR(index_links());
    merge_leaves();
    for (uint32_t level = 0; level < kMaxLocationParts; ++level) merge_parents();
    std::map<size_t, std::vector<std::string>> hosts;
    for (const auto& [host, leaves] : leaves_) hosts[rack_among(leaves)].push_back(host);
    ImportedTopology result;
    std::set<std::string> roots;
    for (const auto& [rack, names] : hosts) {
      ASSIGN_OR_RETURN(const std::string location, location_of(rack));
      result.topology.racks.push_back({location, fold(names)});
      roots.insert(location.substr(0, location.find('/')));
    }
    std::sort(
        result.topology.racks.begin(), result.topology.racks.end(),
        [](const Rack& a, const Rack& b) { return precedes_in_network(a.location, b.location); });
    if (merges_ != 0)
      result.warnings.push_back(absl::StrCat(
          "switches that share hosts or child switches were merged: ", switches_.size(), " became ",
          switches_.size() - merges_));
    if (roots.size() > 1)
      result.warnings.push_back(absl::StrCat("the network has ", roots.size(),
                                             " unconnected parts, and a job may span them; to "
                                             "prevent that, give each part its own queue"));
    return result;
  }

 private:
  absl::Status index_links() {
    std::map<std::string, size_t> positions;
    for (size_t one = 0; one < switches_.size(); ++one) {
      if (!positions.emplace(switches_[one].name, one).second)
        return absl::InvalidArgumentError(
            absl::StrCat("switch ", switches_[one].name, " is defined twice"));
    }
    for (size_t one = 0; one < switches_.size(); ++one) {
      for (const std::string& child : switches_[one].children) {
        const auto found = positions.find(child);
        if (found == positions.end())
          return absl::InvalidArgumentError(absl::StrCat("switch ", switches_[one].name, " names ",
                                                         child, ", which is not defined"));
        uplinks_.emplace_back(found->second, one);
      }
      for (const std::string& host : switches_[one].hosts) {
        std::vector<size_t>& leaves = leaves_[host];
        if (leaves.size() == kMaxLeavesPerHost)
          return absl::InvalidArgumentError(
              absl::StrCat("host ", host, " is on more than ", kMaxLeavesPerHost, " switches"));
        leaves.push_back(one);
      }
    }
    return absl::OkStatus();
  }

  size_t group(size_t one) {
    while (merged_into_[one] != one) one = merged_into_[one] = merged_into_[merged_into_[one]];
    return one;
  }

  void merge(size_t a, size_t b) {
    const size_t first = std::min(group(a), group(b)), second = std::max(group(a), group(b));
    if (first == second) return;
    merged_into_[second] = first;
    ++merges_;
  }

  // One host with links into two racks must not join those racks.
  void merge_leaves() {
    std::map<std::pair<size_t, size_t>, size_t> shared;
    for (const auto& [host, leaves] : leaves_) {
      for (size_t a = 0; a < leaves.size(); ++a)
        for (size_t b = a + 1; b < leaves.size(); ++b) ++shared[{leaves[a], leaves[b]}];
    }
    for (const auto& [pair, hosts] : shared) {
      const auto [a, b] = pair;
      if (2 * hosts > std::min(switches_[a].hosts.size(), switches_[b].hosts.size())) merge(a, b);
    }
  }

  // A merge can require another one a level higher, so call it once per level.
  void merge_parents() {
    parents_.clear();
    for (const auto& [child, parent] : uplinks_)
      if (group(child) != group(parent))
        merge(parents_.emplace(group(child), parent).first->second, parent);
  }

  // The rack to which a host has the most links.
  size_t rack_among(const std::vector<size_t>& leaves) {
    std::map<size_t, size_t> links;
    for (const size_t leaf : leaves) ++links[group(leaf)];
    const auto has_fewer = [](const auto& a, const auto& b) { return a.second < b.second; };
    return std::max_element(links.begin(), links.end(), has_fewer)->first;
  }

  absl::StatusOr<std::string> location_of(size_t rack) {
    std::string location = switches_[rack].name;
    size_t at = rack;
    for (uint32_t parts = 1; parents_.count(at) != 0; ++parts) {
      if (parts == kMaxLocationParts)
        return absl::InvalidArgumentError(absl::StrCat("the switches above ", switches_[rack].name,
                                                       " form a loop, or more than ",
                                                       kMaxLocationParts, " levels"));
      at = group(parents_.at(at));
      location = absl::StrCat(switches_[at].name, "/", location);
    }
    return location;
  }

  std::vector<Switch> switches_;
  std::vector<size_t> merged_into_;
  size_t merges_ = 0;
  std::vector<std::pair<size_t, size_t>> uplinks_;                   // child and parent
  std::map<std::string, std::vector<size_t>, NetworkOrder> leaves_;  // by host
  std::map<size_t, size_t> parents_;                                 // by group
};

}  // namespace

absl::StatusOr<ImportedTopology> topology_of_switches(std::vector<Switch> switches) {
  return SwitchTree(std::move(switches)).convert();
}

}  // namespace xce::cli
