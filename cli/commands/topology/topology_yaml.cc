#include "cli/commands/topology/topology_yaml.h"

#include <yaml-cpp/yaml.h>

#include <algorithm>
#include <initializer_list>
#include <optional>
#include <set>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/commands/topology/slurm_topology.h"
#include "common/base/status_macros.h"

namespace xce::cli {
namespace {

using absl::StrCat;
using YAML::Node;

// The functions below report errors as yaml-cpp does, so that all of them name their lines.
[[noreturn]] void fail(const Node& at, const std::string& message) {
  throw YAML::Exception(at.Mark(), message);
}

void require_ok(const Node& at, const absl::Status& status) {
  if (!status.ok()) fail(at, std::string(status.message()));
}

void require_keys_among(const Node& map, std::initializer_list<absl::string_view> known) {
  const std::string expected = absl::StrJoin(known, ", ");
  if (!map.IsMap()) fail(map, "expected a mapping with the keys " + expected);
  std::set<std::string> seen;
  for (const auto& entry : map) {
    const std::string key = entry.first.Scalar();
    if (std::find(known.begin(), known.end(), key) == known.end())
      fail(entry.first, StrCat("unknown key '", key, "'; the keys here are ", expected));
    if (!seen.insert(key).second) fail(entry.first, key + " is given twice");
  }
}

bool is_missing(const Node& node) { return !node.IsDefined() || node.IsNull(); }

std::string text_at(const Node& map, const char* key) {
  const Node value = map[key];
  if (is_missing(value)) return "";
  if (!value.IsScalar()) fail(value, StrCat(key, " must be one text, such as n[1-8],m3"));
  return value.Scalar();
}

bool flag_at(const Node& map, const char* key) {
  const Node value = map[key];
  bool flag = false;
  if (!is_missing(value) && !YAML::convert<bool>::decode(value, flag))
    fail(value, StrCat(key, " must be true or false"));
  return flag;
}

Node list_at(const Node& map, const char* key) {
  const Node value = map[key];
  if (is_missing(value)) return Node(YAML::NodeType::Sequence);
  if (!value.IsSequence()) fail(value, StrCat(key, " must be a list"));
  return value;
}

absl::StatusOr<ImportedTopology> convert_entry(const Node& entry) {
  const Node tree = entry["tree"], block = entry["block"];
  if (is_missing(tree) && is_missing(block))
    fail(entry, StrCat("topology '", text_at(entry, "topology"),
                       "' is not supported, because it is neither a tree nor made of blocks"));
  SlurmTopology topology;
  if (!is_missing(tree)) {
    require_keys_among(tree, {"switches"});
    for (const Node& one : list_at(tree, "switches")) {
      require_keys_among(one, {"switch", "children", "nodes"});
      require_ok(one, topology.add_switch(text_at(one, "switch"), text_at(one, "nodes"),
                                          text_at(one, "children")));
    }
  }
  if (!is_missing(block)) {
    require_keys_among(block, {"block_sizes", "blocks"});
    for (const Node& size : list_at(block, "block_sizes"))
      require_ok(size, topology.add_block_size(size.Scalar()));
    for (const Node& one : list_at(block, "blocks")) {
      require_keys_among(one, {"block", "nodes"});
      require_ok(one, topology.add_block(text_at(one, "block"), text_at(one, "nodes")));
    }
  }
  return topology.convert();
}

absl::StatusOr<ImportedTopology> convert_chosen(const Node& all, const std::string& name) {
  if (!all.IsSequence() || all.size() == 0) fail(all, "expected a list of topologies");
  std::optional<Node> chosen;
  for (const Node& entry : all) {
    require_keys_among(entry,
                       {"topology", "cluster_default", "tree", "block", "flat", "ring", "torus3d"});
    const bool matches =
        name.empty() ? flag_at(entry, "cluster_default") : text_at(entry, "topology") == name;
    if (matches && !chosen) chosen.emplace(entry);
  }
  if (!chosen && !name.empty())
    return absl::InvalidArgumentError(StrCat("there is no topology '", name, "'"));
  const Node entry = chosen.value_or(all[0]);
  ASSIGN_OR_RETURN(ImportedTopology result, convert_entry(entry));
  if (all.size() > 1)
    result.warnings.push_back(StrCat("a cluster has one topology, so only '",
                                     text_at(entry, "topology"), "' of the ", all.size(),
                                     " in this file is used, for all queues"));
  return result;
}

}  // namespace

absl::StatusOr<ImportedTopology> read_topology_yaml(std::string_view text,
                                                    const std::string& name) {
  try {
    return convert_chosen(YAML::Load(std::string(text)), name);
  } catch (const YAML::ParserException& error) {
    return absl::InvalidArgumentError(
        StrCat("line ", error.mark.line + 1, ": invalid YAML: ", error.msg));
  } catch (const YAML::Exception& error) {
    return absl::InvalidArgumentError(
        error.mark.is_null() ? error.msg : StrCat("line ", error.mark.line + 1, ": ", error.msg));
  }
}

}  // namespace xce::cli
