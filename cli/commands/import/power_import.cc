#include "cli/commands/import/power_import.h"

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "cli/commands/import/node_shape.h"
#include "cli/commands/import/slurm_syntax.h"
#include "model/configuration/pool_rules.h"
#include "model/configuration/records.h"
#include "model/text/parse.h"
#include "model/text/words.h"

namespace xce::cli {
namespace {

constexpr uint32_t kNeverS = UINT32_MAX;
constexpr uint32_t kLongestIdleS = 30 * 24 * 3600, kLongestCallS = 3600;
constexpr uint32_t kStopMarginS = 30;  // for the scripts, besides the wait of SuspendTimeout

constexpr struct PowerKey {
  const char* name;
  bool of_partitions;  // too
  const char* xce;
} kPowerKeys[] = {
    {"ResumeProgram", false, "the pools' setting resume_program"},
    {"SuspendProgram", false, "the pools' setting suspend_program"},
    {"ResumeFailProgram", false, "the pools' setting resume_fail_program"},
    {"SuspendTime", true, "the pools' idle time"},
    {"ResumeTimeout", true, "the pools' join timeout"},
    {"SuspendTimeout", true, "the pools' setting suspend_timeout"},
    {"SuspendExcNodes", false, "listed nodes are in no pool; a count becomes spares of their pool"},
    {"SuspendExcParts", false, "the nodes of these partitions are in no pool"}};

const PowerKey* power_key(const Setting& setting) {
  for (const PowerKey& key : kPowerKeys)
    if (same_word(key.name, setting.key)) return &key;
  return nullptr;
}

absl::StatusOr<int64_t> power_seconds(const Setting& setting) {
  if (same_word(setting.key, "SuspendTime"))
    for (const char* never : {"INFINITE", "UNLIMITED", "NONE", "-1"})
      if (same_word(setting.value, never)) return kNeverS;
  return parse_number(setting.value, 0, INT32_MAX);
}

bool is_out_of_service(const std::string& state) {
  return !state.empty() && !same_word(state, "CLOUD") && !same_word(state, "UNKNOWN") &&
         !same_word(state, "IDLE");
}

// "slurm-gpu" for gpu-01. The prefix keeps an import from replacing a pool that was added by hand.
std::string pool_name_for(const std::string& node, const std::vector<Pool>& taken) {
  constexpr size_t kMaxStemBytes = 32;
  std::string stem = "slurm-" + node.substr(0, kMaxStemBytes);
  stem.erase(stem.find_last_not_of("0123456789-_.") + 1);
  std::string name = stem;
  const auto has_name = [&name](const Pool& pool) { return pool.name == name; };
  for (int i = 2; std::any_of(taken.begin(), taken.end(), has_name); ++i)
    name = absl::StrCat(stem, "-", i);
  return name;
}

}  // namespace

bool PowerImport::take_global(const Setting& setting) {
  if (power_key(setting) == nullptr) return false;
  lines_.push_back({setting, report_->where, ""});
  return true;
}

bool PowerImport::take_of_partition(const std::string& partition, const Setting& setting) {
  const PowerKey* const key = power_key(setting);
  if (key == nullptr || !key->of_partitions) return false;
  lines_.push_back({setting, report_->where, partition});
  return true;
}

void PowerImport::take_nodes(const std::string& names, const Settings& settings) {
  node_lines_.push_back({names, report_->where, settings});
}

void PowerImport::take_partition(const std::string& partition, const std::string& nodes) {
  partitions_[partition] = std::nullopt;
  if (!nodes.empty()) partitions_[partition] = HostNames::parse(nodes).value_or(HostNames());
}

const PowerImport::Line* PowerImport::find(const char* key, const std::string& partition) const {
  const auto last = std::find_if(lines_.rbegin(), lines_.rend(), [&](const Line& line) {
    return line.partition == partition && same_word(line.setting.key, key);
  });
  return last == lines_.rend() ? nullptr : &*last;
}

std::string PowerImport::program(const char* key) const {
  const Line* const line = find(key);
  return line == nullptr ? "" : line->setting.value;
}

void PowerImport::report(const Line& line, ImportReport::Fate fate, const std::string& xce) {
  report_->where = line.where;
  report_->add(fate, line.setting.key + "=" + line.setting.value, xce);
}

std::string PowerImport::read_line(const Line& line, const ExpandNodeSets& expand_node_sets) {
  const Setting& setting = line.setting;
  if (absl::EndsWithIgnoreCase(setting.key, "Program"))
    return setting.value.empty() || setting.value[0] == '/' ? "" : "the path must be absolute";
  if (same_word(setting.key, "SuspendExcNodes"))
    return read_excluded_nodes(setting.value, expand_node_sets);
  if (!same_word(setting.key, "SuspendExcParts"))
    return std::string(power_seconds(setting).status().message());
  for (const std::string& partition : split_commas(setting.value)) {
    if (partitions_.count(partition) == 0) return "there is no partition " + partition;
    excluded_partitions_.push_back(partition);
  }
  return "";
}

// A count applies to all nodes since the previous count: "a,b[1-4]:2,c".
std::string PowerImport::read_excluded_nodes(const std::string& text,
                                             const ExpandNodeSets& expand_node_sets) {
  std::string list;
  const std::vector<std::string> parts = split_host_list(text);
  for (const std::string& part : parts) {
    const size_t colon = part.find(':');
    absl::StrAppend(&list, list.empty() ? "" : ",", part.substr(0, colon));
    if (colon == std::string::npos && &part != &parts.back()) continue;
    const std::string nodes = expand_node_sets(std::exchange(list, ""));
    if (same_word(nodes, "ALL")) return "name the nodes instead of ALL";
    const absl::StatusOr<HostNames> names = HostNames::parse(nodes);
    if (!names.ok()) return std::string(names.status().message());
    if (colon == std::string::npos) {
      excluded_nodes_.push_back(*names);
    } else if (const auto count = parse_number(part.substr(colon + 1), 0, INT32_MAX); count.ok()) {
      kept_.push_back({*names, static_cast<uint32_t>(*count)});
    } else {
      return std::string(count.status().message());
    }
  }
  return "";
}

bool PowerImport::is_in_partition(const std::string& node, const std::string& partition) const {
  const std::optional<HostNames>& nodes = partitions_.at(partition);
  return !nodes || nodes->contains(node);
}

bool PowerImport::is_excluded(const std::string& node) const {
  return std::any_of(excluded_nodes_.begin(), excluded_nodes_.end(),
                     [&](const HostNames& names) { return names.contains(node); }) ||
         std::any_of(excluded_partitions_.begin(), excluded_partitions_.end(),
                     [&](const std::string& name) { return is_in_partition(node, name); });
}

// The highest value among the node's partitions applies, or else the cluster's.
PowerImport::Times PowerImport::times_of(const std::string& node) const {
  Times times;
  for (const auto& [key, field] : {std::pair("SuspendTime", &Times::suspend_s),
                                   std::pair("ResumeTimeout", &Times::resume_timeout_s),
                                   std::pair("SuspendTimeout", &Times::suspend_timeout_s)}) {
    int64_t of_cluster = times.*field, highest = -1;
    for (const Line& line : lines_) {
      if (!same_word(line.setting.key, key)) continue;
      const int64_t seconds = power_seconds(line.setting).value_or(0);
      if (line.partition.empty())
        of_cluster = seconds;
      else if (is_in_partition(node, line.partition))
        highest = std::max(highest, seconds);
    }
    times.*field = static_cast<uint32_t>(highest >= 0 ? highest : of_cluster);
  }
  return times;
}

Pool PowerImport::pool_for(Pool shape, const Times& times) const {
  Pool pool = std::move(shape);
  pool.provider = "scripts";
  pool.settings = {"resume_program=" + program("ResumeProgram"),
                   "suspend_program=" + program("SuspendProgram"),
                   absl::StrCat("suspend_timeout=", times.suspend_timeout_s)};
  if (const std::string on_failure = program("ResumeFailProgram"); !on_failure.empty())
    pool.settings.insert(pool.settings.begin(), "resume_fail_program=" + on_failure);
  pool.idle_s = std::clamp(times.suspend_s, 1U, kLongestIdleS);
  pool.join_timeout_s = std::max(times.resume_timeout_s, 1U);
  // A ResumeProgram may run until its nodes are up.
  pool.provider_timeout_s =
      std::max({kDefaultProviderTimeoutS, std::min(times.resume_timeout_s, kLongestCallS),
                times.suspend_timeout_s + kStopMarginS});
  return pool;
}

void PowerImport::group_nodes(const NodeLine& line) {
  report_->where = line.where;
  const std::string state = value_of(line.settings, "State");
  const auto leave_out = [&](const std::string& why) {
    report_->add(ImportReport::kMissing, "NodeName=" + line.names, "in no pool: " + why);
  };
  const absl::StatusOr<HostNames> names = HostNames::parse(line.names);
  if (!names.ok()) return leave_out(std::string(names.status().message()));
  const std::vector<std::string> all = names->expand(kMaxAllPoolHosts - seen_nodes_.size() + 1);
  if (seen_nodes_.size() + all.size() > kMaxAllPoolHosts)
    return leave_out(absl::StrCat("the limit is ", kMaxAllPoolHosts, " hosts"));
  const Setting own_time{"SuspendTime", value_of(line.settings, "SuspendTime")};
  const absl::StatusOr<int64_t> own_s = power_seconds(own_time);
  if (!own_time.value.empty() && !own_s.ok()) return leave_out("its SuspendTime is invalid");
  std::vector<std::pair<std::string, Times>> nodes;
  for (const std::string& name : all) {
    if (!seen_nodes_.insert(name).second || is_excluded(name)) continue;
    Times times = times_of(name);
    if (own_s.ok()) times.suspend_s = static_cast<uint32_t>(*own_s);
    if (times.suspend_s != kNeverS || same_word(state, "CLOUD")) nodes.emplace_back(name, times);
  }
  if (nodes.empty()) return;
  if (is_out_of_service(state)) return leave_out("its state is " + state);
  const absl::StatusOr<Pool> shape = node_shape(line.settings, report_);
  if (!shape.ok()) return leave_out(std::string(shape.status().message()));
  const std::string weight = value_of(line.settings, "Weight");
  if (!weight.empty())
    report_->add(ImportReport::kByHand, "NodeName=" + line.names + " Weight=" + weight,
                 "does not decide which node is started; among pools, the cheapest is used first: "
                 "xce pool modify POOL --price AMOUNT");
  for (const auto& [name, times] : nodes) {
    const Pool pool = pool_for(*shape, times);
    const auto [place, is_new] = group_by_hash_.emplace(settings_hash(pool), groups_.size());
    if (is_new) groups_.push_back({pool, line.where, {}});
    groups_[place->second].nodes.push_back({name, parse_number(weight, 0, UINT32_MAX).value_or(1)});
  }
}

// If the nodes of one count are in several pools, the earlier pools get the spares.
void PowerImport::add_spares() {
  for (KeptNodes& kept : kept_) {
    for (Group& group : groups_) {
      const auto among = static_cast<uint32_t>(
          std::count_if(group.nodes.begin(), group.nodes.end(),
                        [&kept](const Node& node) { return kept.names.contains(node.name); }));
      const uint32_t spares = std::min(among, kept.count);
      group.pool.spares += spares;
      kept.count -= spares;
    }
  }
}

void PowerImport::add_pool(Group group) {
  Pool& pool = group.pool;
  pool.name = pool_name_for(group.nodes[0].name, pools_);
  std::stable_sort(group.nodes.begin(), group.nodes.end(),
                   [](const Node& a, const Node& b) { return a.weight < b.weight; });
  std::vector<std::string> names(group.nodes.size());
  std::transform(group.nodes.begin(), group.nodes.end(), names.begin(),
                 [](const Node& node) { return node.name; });
  pool.hosts = fold(names);
  pool.max_hosts = names.size();
  report_->where = group.where;
  const std::string slurm = "NodeName=" + pool.hosts;
  if (const CodedText why = check_pool(pool); !why.empty())
    return report_->add(ImportReport::kMissing, slurm, "in no pool: " + why.text());
  report_->add(
      ImportReport::kMade, slurm,
      absl::StrCat("pool ", pool.name, ": ", count_words(pool.max_hosts, "host", "hosts"),
                   pool.spares == 0 ? "" : ", " + count_words(pool.spares, "spare", "spares"),
                   ", stopped after ", long_duration(int64_t{pool.idle_s} * 1000), " idle",
                   pool.idle_s == kLongestIdleS ? " (the maximum)" : ""));
  if (pool.memory_mb == 0)
    report_->add(ImportReport::kByHand, slurm,
                 "no RealMemory; run: xce pool modify " + pool.name + " --mem SIZE");
  report_->add(ImportReport::kByHand, slurm,
               absl::StrCat("take these nodes out of Slurm before --apply, because the pool "
                            "powers off those on which no XCE worker joins; then hand over the "
                            "running ones: xce pool adopt ",
                            pool.name, " HOSTS"));
  pools_.push_back(std::move(pool));
}

// After any invalid setting no pool is made, because it might power off an excluded node.
void PowerImport::finish(const ExpandNodeSets& expand_node_sets) {
  std::string obstacle;
  std::map<const Line*, std::string> errors;
  for (const Line& line : lines_) {
    if (find(line.setting.key.c_str(), line.partition) != &line) {
      report(line, ImportReport::kNoEffect, "a later line replaces it");
      continue;
    }
    errors[&line] = read_line(line, expand_node_sets);
    if (!errors[&line].empty()) obstacle = line.setting.key + " is invalid";
  }
  const bool is_off = program("ResumeProgram").empty() && program("SuspendProgram").empty();
  if (program("ResumeProgram").empty() || program("SuspendProgram").empty())
    obstacle = "a pool needs both ResumeProgram and SuspendProgram";
  if (obstacle.empty()) {
    for (const NodeLine& line : node_lines_) group_nodes(line);
    add_spares();
    for (Group& group : groups_) add_pool(std::move(group));
    if (pools_.empty()) obstacle = "no node that can be in a pool has a SuspendTime or State=CLOUD";
  }
  for (const auto& [line, error] : errors) {
    if (obstacle.empty())
      report(*line, ImportReport::kMade, power_key(line->setting)->xce);
    else if (is_off && error.empty())
      report(*line, ImportReport::kNoEffect, "there is no ResumeProgram or SuspendProgram");
    else
      report(*line, ImportReport::kMissing, error.empty() ? "no pool is made: " + obstacle : error);
  }
}

}  // namespace xce::cli
