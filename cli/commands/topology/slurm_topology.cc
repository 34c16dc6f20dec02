#include "cli/commands/topology/slurm_topology.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "cli/commands/import/slurm_syntax.h"
#include "common/base/status_macros.h"
#include "model/configuration/topology_check.h"
#include "model/types/host_names.h"
#include "model/types/rack_rules.h"

namespace xce::cli {
namespace {

using absl::InvalidArgumentError;
using absl::StrCat;

constexpr size_t kMaxExpandedBytes = size_t{64} << 20;

absl::Status check_name(const std::string& name) {
  if (is_valid_location(name) && !absl::StrContains(name, '/')) return absl::OkStatus();
  return InvalidArgumentError(StrCat("invalid name '", name.substr(0, kMaxLocationBytes),
                                     "': use letters, digits and _.-:"));
}

size_t longest_word(const std::string& list) {
  size_t longest = 1;
  for (const std::string& word : split_host_list(list)) longest = std::max(longest, word.size());
  return longest;
}

absl::Status take_line(const std::vector<Setting>& settings, SlurmTopology* to) {
  static const auto* const keys_by_kind = new std::map<std::string, std::set<std::string>>{
      {"switchname", {"nodes", "switches", "linkspeed"}},  // Slurm ignores LinkSpeed too
      {"blockname", {"nodes"}},
      {"blocksizes", {}}};
  const Setting& first = settings.front();
  const auto kind = keys_by_kind->find(absl::AsciiStrToLower(first.key));
  if (kind == keys_by_kind->end())
    return InvalidArgumentError(
        StrCat("'", first.key, "' is not supported; expected SwitchName, BlockName or BlockSizes"));
  std::map<std::string, std::string> values;
  for (auto it = settings.begin() + 1; it != settings.end(); ++it) {
    const std::string key = absl::AsciiStrToLower(it->key);
    if (kind->second.count(key) == 0)
      return InvalidArgumentError(StrCat(first.key, " has no setting '", it->key, "'"));
    if (!values.emplace(key, it->value).second)
      return InvalidArgumentError(StrCat(it->key, " is given twice"));
  }
  if (kind->first == "switchname")
    return to->add_switch(first.value, values["nodes"], values["switches"]);
  if (kind->first == "blockname") return to->add_block(first.value, values["nodes"]);
  for (const absl::string_view size : absl::StrSplit(first.value, ','))
    RETURN_IF_ERROR(to->add_block_size(std::string(size)));
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::vector<std::string>> SlurmTopology::expand(const std::string& list) {
  ASSIGN_OR_RETURN(const HostNames names, HostNames::parse(list));
  const size_t room = std::min(
      {kMaxTopologyHosts, kMaxLinks - links_, (kMaxExpandedBytes - bytes_) / longest_word(list)});
  std::vector<std::string> all = names.expand(room + 1);
  size_t bytes = list.size();
  for (const std::string& name : all) bytes += name.size();
  if (all.size() > room || bytes > kMaxExpandedBytes - bytes_)
    return InvalidArgumentError(StrCat("the lists are limited to ", kMaxTopologyHosts,
                                       " names each, and to ", kMaxLinks, " names and ",
                                       kMaxExpandedBytes >> 20, " MiB together"));
  links_ += all.size();
  bytes_ += bytes;
  return all;
}

absl::Status SlurmTopology::add_switch(const std::string& name, const std::string& nodes,
                                       const std::string& children) {
  RETURN_IF_ERROR(check_name(name));
  Switch one{name, {}, {}};
  ASSIGN_OR_RETURN(one.hosts, expand(nodes));
  ASSIGN_OR_RETURN(one.children, expand(children));
  switches_.push_back(std::move(one));
  return absl::OkStatus();
}

absl::Status SlurmTopology::add_block(const std::string& name, const std::string& nodes) {
  RETURN_IF_ERROR(check_name(name));
  ASSIGN_OR_RETURN(std::vector<std::string> hosts, expand(nodes));
  blocks_.push_back({name, std::move(hosts), {}});
  return absl::OkStatus();
}

absl::Status SlurmTopology::add_block_size(const std::string& text) {
  uint32_t size = 0;
  if (!absl::SimpleAtoi(text, &size) || size == 0)
    return InvalidArgumentError(StrCat("'", text, "' is not a block size"));
  if (!block_sizes_.empty() && (size <= block_sizes_.back() || size % block_sizes_.back() != 0))
    return InvalidArgumentError(
        StrCat("block size ", size, " is not a larger multiple of ", block_sizes_.back()));
  if (block_sizes_.size() == kMaxLocationParts)
    return InvalidArgumentError(StrCat("the limit is ", kMaxLocationParts, " block sizes"));
  block_sizes_.push_back(size);
  return absl::OkStatus();
}

// The size of the smallest block, doubled for as long as there are enough blocks.
std::vector<uint32_t> SlurmTopology::default_block_sizes() const {
  size_t smallest = kMaxTopologyHosts;
  for (const Switch& block : blocks_)
    if (!block.hosts.empty()) smallest = std::min(smallest, block.hosts.size());
  std::vector<uint32_t> sizes;
  for (size_t count = 1; count <= blocks_.size() && sizes.size() < kMaxLocationParts; count *= 2)
    sizes.push_back(static_cast<uint32_t>(smallest * count));
  return sizes;
}

absl::StatusOr<ImportedTopology> SlurmTopology::convert() const {
  if (blocks_.empty() && block_sizes_.empty()) return topology_of_switches(switches_);
  if (!switches_.empty())
    return InvalidArgumentError("a topology has switches or blocks, not both");
  ImportedTopology result;
  std::vector<uint32_t>& sizes = result.topology.block_sizes;
  sizes = block_sizes_.empty() ? default_block_sizes() : block_sizes_;
  if (block_sizes_.empty())
    result.warnings.push_back(StrCat("no block sizes are given, so they start at ", sizes[0],
                                     ", the size of the smallest block, and double"));
  for (size_t place = 0; place < blocks_.size(); ++place) {
    if (blocks_[place].hosts.empty()) continue;
    std::string location = blocks_[place].name;
    for (auto size = sizes.begin() + 1; size != sizes.end(); ++size)
      location = StrCat("group", *size, "-", place / (*size / sizes[0]) + 1, "/", location);
    result.topology.racks.push_back({location, fold(blocks_[place].hosts)});
  }
  return result;
}

absl::StatusOr<ImportedTopology> read_topology_conf(std::string_view text) {
  SlurmTopology topology;
  for (const ConfigLine& line : config_lines(text, Comments::kAnywhere)) {
    const absl::Status taken = take_line(conf_settings(line.text), &topology);
    if (!taken.ok())
      return InvalidArgumentError(StrCat("line ", line.number, ": ", taken.message()));
  }
  return topology.convert();
}

}  // namespace xce::cli
