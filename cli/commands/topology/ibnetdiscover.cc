#include "cli/commands/topology/ibnetdiscover.h"

#include <algorithm>
#include <deque>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "cli/commands/import/slurm_syntax.h"
#include "cli/commands/topology/switch_tree.h"
#include "common/base/status_macros.h"
#include "model/types/host_names.h"
#include "model/types/rack_rules.h"

namespace xce::cli {
namespace {

struct FabricSwitch {
  std::string name;
  std::set<std::string> hosts, neighbors;  // neighbors: IDs of switches
  size_t adapters = 0;
};

struct Fabric {
  std::map<std::string, FabricSwitch> switches;  // by ID, such as "S-2c5eab0300b87b40"
  size_t unnamed_adapters = 0;
};

bool is_plain_name(const std::string& name) {
  return is_valid_location(name) && !absl::StrContains(name, '/');
}

// A managed switch describes itself as "MF0;NAME:MODEL/U1".
std::string switch_name(const std::string& description) {
  const size_t start = description.find(';') + 1;
  return description.substr(start, description.find(':', start) - start);
}

// "" for an adapter that still has its vendor's description, or was named too early during boot.
std::string host_name(const std::string& description) {
  const std::vector<std::string> words = absl::StrSplit(description, ' ', absl::SkipEmpty());
  if (words.empty() || words.size() > 2) return "";
  const std::string name = words[0].substr(0, words[0].find('.'));
  return is_plain_name(name) && name != "localhost" ? name : "";
}

void add_link(const std::string& id, const std::string& description, FabricSwitch* from,
              Fabric* fabric) {
  if (absl::StartsWith(id, "S-")) from->neighbors.insert(id);
  // An aggregation node is a part of the switch.
  if (!absl::StartsWith(id, "H-") || absl::StrContains(description, "Aggregation Node")) return;
  ++from->adapters;
  if (std::string host = host_name(description); !host.empty())
    from->hosts.insert(std::move(host));
  else
    ++fabric->unnamed_adapters;
}

// The sections of the switches list every link, so those of the adapters are skipped.
absl::StatusOr<Fabric> read_fabric(std::string_view text) {
  Fabric fabric;
  FabricSwitch* current = nullptr;
  for (const ConfigLine& line : config_lines(text, Comments::kWholeLines)) {
    const bool is_switch = absl::StartsWith(line.text, "Switch"), is_port = line.text[0] == '[';
    if (!is_port) current = nullptr;
    if (!is_switch && current == nullptr) continue;
    const std::vector<std::string> quoted = absl::StrSplit(line.text, '"');
    if (quoted.size() < 5)
      return absl::InvalidArgumentError(absl::StrCat(
          "line ", line.number, ": expected an ID and a description, each in double quotes"));
    if (is_port) {
      add_link(quoted[1], quoted[3], current, &fabric);
      continue;
    }
    current = &fabric.switches[quoted[1]];
    current->name = switch_name(quoted[3]);
  }
  return fabric;
}

// Unmanaged switches all have the same description, so they go by their IDs.
absl::Status make_names_unique(Fabric* fabric) {
  std::map<std::string, size_t> uses;
  for (const auto& [id, one] : fabric->switches) ++uses[one.name];
  for (auto& [id, one] : fabric->switches) {
    if (uses[one.name] > 1 || !is_plain_name(one.name)) one.name = id;
    if (!is_plain_name(one.name))
      return absl::InvalidArgumentError(absl::StrCat("invalid switch ID '", id, "'"));
  }
  return absl::OkStatus();
}

absl::Status check_links(const Fabric& fabric) {
  for (const auto& [id, one] : fabric.switches) {
    for (const std::string& neighbor : one.neighbors)
      if (fabric.switches.count(neighbor) == 0)
        return absl::InvalidArgumentError(
            absl::StrCat("switch ", neighbor, " has a link but no section; is the file complete?"));
  }
  return absl::OkStatus();
}

using Distances = std::map<std::string, int>;  // in links, by ID; only of reachable switches

Distances distances_from(const std::vector<std::string>& starts, const Fabric& fabric) {
  Distances distances;
  for (const std::string& id : starts) distances[id] = 0;
  for (std::deque<std::string> reached(starts.begin(), starts.end()); !reached.empty();
       reached.pop_front()) {
    const int next = distances.at(reached.front()) + 1;
    for (const std::string& id : fabric.switches.at(reached.front()).neighbors)
      if (distances.emplace(id, next).second) reached.push_back(id);
  }
  return distances;
}

// Of the switches that have adapters. `from` is the one at distance 0.
std::string farthest_switch(const std::string& from, const Distances& distances,
                            const Fabric& fabric) {
  std::string farthest = from;
  for (const auto& [id, distance] : distances)
    if (fabric.switches.at(id).adapters != 0 && distance > distances.at(farthest)) farthest = id;
  return farthest;
}

// Management servers are often plugged into a spine or core switch. Such a switch has fewer
// adapters than neighbors, and is nearer to both ends of the network than they are apart.
std::vector<std::string> find_leaves(const Fabric& fabric) {
  std::vector<std::string> leaves;
  std::set<std::string> seen;
  for (const auto& [start, first] : fabric.switches) {
    if (first.adapters == 0 || seen.count(start) != 0) continue;
    const std::string end = farthest_switch(start, distances_from({start}, fabric), fabric);
    const Distances from_end = distances_from({end}, fabric);
    const std::string other_end = farthest_switch(end, from_end, fabric);
    const Distances from_other_end = distances_from({other_end}, fabric);
    for (const auto& [id, distance] : from_end) {
      const FabricSwitch& one = fabric.switches.at(id);
      const bool is_inner = std::max(distance, from_other_end.at(id)) < from_end.at(other_end);
      const bool is_new = seen.insert(id).second;
      if (is_new && one.adapters != 0 && !(is_inner && one.adapters < one.neighbors.size()))
        leaves.push_back(id);
    }
  }
  return leaves;
}

// Each link is listed at both of its ends, unless the file was edited.
void add_reverse_links(Fabric* fabric) {
  for (const auto& [id, one] : fabric->switches)
    for (const std::string& neighbor : one.neighbors)
      fabric->switches.at(neighbor).neighbors.insert(id);
}

}  // namespace

absl::StatusOr<ImportedTopology> read_ibnetdiscover(std::string_view text) {
  ASSIGN_OR_RETURN(Fabric fabric, read_fabric(text));
  RETURN_IF_ERROR(make_names_unique(&fabric));
  RETURN_IF_ERROR(check_links(fabric));
  add_reverse_links(&fabric);
  const Distances levels = distances_from(find_leaves(fabric), fabric);
  std::vector<Switch> switches;
  std::set<std::string> above_leaves;  // hosts
  for (const auto& [id, level] : levels) {
    const FabricSwitch& one = fabric.switches.at(id);
    switches.push_back({one.name, {}, {}});
    if (level == 0)
      switches.back().hosts.assign(one.hosts.begin(), one.hosts.end());
    else
      above_leaves.insert(one.hosts.begin(), one.hosts.end());
    for (const std::string& neighbor : one.neighbors)
      if (levels.at(neighbor) == level - 1)
        switches.back().children.push_back(fabric.switches.at(neighbor).name);
  }
  for (const Switch& one : switches)
    for (const std::string& host : one.hosts) above_leaves.erase(host);
  ASSIGN_OR_RETURN(ImportedTopology result, topology_of_switches(std::move(switches)));
  if (!above_leaves.empty())
    result.warnings.push_back(
        "hosts that are connected only to spine or core switches get no rack: " +
        fold(std::vector<std::string>(above_leaves.begin(), above_leaves.end())));
  if (fabric.unnamed_adapters != 0)
    result.warnings.push_back(absl::StrCat(
        "adapters whose descriptions name no host were skipped: ", fabric.unnamed_adapters));
  return result;
}

}  // namespace xce::cli
