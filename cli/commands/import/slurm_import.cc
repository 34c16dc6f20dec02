#include "cli/commands/import/slurm_import.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "cli/commands/import/node_shape.h"
#include "cli/commands/import/partition_settings.h"
#include "cli/commands/import/slurm_defaults.h"
#include "cli/commands/import/slurm_syntax.h"
#include "cli/commands/import/unconverted.h"
#include "common/base/status_macros.h"
#include "frontend/text/saved_queue.h"
#include "frontend/text/slurm_keys.h"
#include "model/configuration/record_name.h"
#include "model/text/parse.h"
#include "model/types/cluster_name.h"

namespace xce::cli {
namespace {

std::string line_text(const std::vector<Setting>& settings) {
  return absl::StrJoin(settings, " ",
                       [](std::string* out, const Setting& one) { *out += text_of(one); });
}

constexpr int kMaxIncludeDepth = 16;
constexpr size_t kMaxConfigFiles = 1000;
constexpr char kFirstQueue[] = "default";  // of a new cluster
constexpr char kSavedQueueKey[] = "XceQueue";  // replaces kSavedQueueComment
constexpr char kByDefault[] = "Slurm's default";  // the place of a setting that the file omits
constexpr char kWholeHosts[] = "select/linear";
constexpr auto kMade = ImportReport::kMade, kByHand = ImportReport::kByHand,
               kMissing = ImportReport::kMissing, kNoEffect = ImportReport::kNoEffect;

// The path of an Include line, or "".
std::string included_path(const std::string& line) {
  const size_t blank = line.find_first_of(" \t");
  if (blank == line.npos || !same_word(line.substr(0, blank), "Include")) return "";
  return absl::StrReplaceAll(absl::StripAsciiWhitespace(line.substr(blank)), {{"\"", ""}});
}

// Slurm stores the names of accounts and QOS in lower case, and compares them without case.
bool names_accounts_or_qos(const std::string& key) {
  return same_word(key, "AllowAccounts") || same_word(key, "DenyAccounts") ||
         same_word(key, "AllowQos") || same_word(key, "DenyQos") || same_word(key, "QOS");
}

// The other keys on such a line are not settings of the cluster.
bool begins_own_record(const std::string& key) {
  return same_word(key, "DownNodes") || same_word(key, "FrontendName") ||
         same_word(key, "PowerAction");
}

void report_bad_names(const std::vector<SlurmImport::Change>& changes, ImportReport* report) {
  std::set<std::string> named;
  for (const SlurmImport::Change& change : changes) {
    std::string name;
    bool is_account = false;
    if (const auto* const control = std::get_if<QueueControl>(&change.op)) {
      name = control->queue.name;
    } else if (const auto* const put = std::get_if<PolicyControl>(&change.op)) {
      name = put->policy.qos.name + put->policy.association.account;  // it is at most one of them
      is_account = put->policy.qos.name.empty();
    }
    const bool is_valid = is_account ? is_account_name(name) : is_good_name(name);
    if (!name.empty() && !is_valid && named.insert(name).second)
      report->add(kMissing, change.name,
                  "--apply fails for this name; use 1 to 64 letters, digits, '-', '_' or '.'");
  }
}

}  // namespace

absl::Status SlurmImport::read(const Files& files, const ReadFile& read_file) {
  directory_ = files.conf.substr(0, files.conf.rfind('/') + 1);
  RETURN_IF_ERROR(read_conf(files.conf, read_file, 0,
                            [this](Settings line) { take_conf_line(std::move(line)); }));
  names_kill_wait_ = !value_of(globals_, "KillWait").empty();
  names_requeue_ = !value_of(globals_, "JobRequeue").empty();
  names_select_type_ = !value_of(globals_, "SelectType").empty();
  for (const char* key :
       {"SelectType", "SelectTypeParameters", "TaskPlugin", "JobAcctGatherParams"})
    names_memory_rules_ = names_memory_rules_ || !value_of(globals_, key).empty();
  if (has_slurm_partitions()) {
    take_omitted_settings();
    take_memory_enforcement(read_file);
  }
  priorities_.finish();
  if (priorities_.preempts_by_queue()) cluster_defaults_.push_back({"PreemptMode", "REQUEUE"});
  accounts_.set_preemption(priorities_.preempts_by_qos(), priorities_.min_run_s());
  if (priorities_.weighs_queues()) cluster_defaults_.push_back({"PriorityJobFactor", "1"});
  if (!files.gres.empty())
    RETURN_IF_ERROR(read_conf(files.gres, read_file, 0, [this](const Settings& line) {
      workers_.take_gres(line_text(line), line);
    }));
  if (!files.qos.empty()) {
    ASSIGN_OR_RETURN(const std::string text, read_file(files.qos));
    RETURN_IF_ERROR(accounts_.read_qos(files.qos, text));
  }
  if (!files.accounts.empty()) {
    ASSIGN_OR_RETURN(const std::string text, read_file(files.accounts));
    RETURN_IF_ERROR(accounts_.read_dump(files.accounts, text));
  }
  report_.where = files.accounts;
  for (const Policy& policy : accounts_.undefined_qos())
    report_.add(kByHand, "QOS " + policy.qos.name,
                "imported without limits; use --qos FILE to import them");
  for (const Partition& partition : partitions_) {
    report_.where = partition.where;
    take_partition(partition.own, partition.defaults);
  }
  report_whole_cores();
  power_.finish([this](const std::string& list) { return without_node_sets(list); });
  report_.where = files.conf;
  report_bad_names(changes({}, {}), &report_);
  if (!queues_.empty() && queues_.count(kFirstQueue) == 0)
    report_.add(replaces_default_queue() ? kMade : kByHand, "",
                replaces_default_queue() ? "the built-in queue 'default' will be closed"
                                         : "the built-in queue 'default' can use every host; to "
                                           "close it, run: xce queue close default");
  return absl::OkStatus();
}

// A file without partitions is a fragment, and one from `scontrol write config` describes XCE.
// Slurm's defaults apply to neither.
bool SlurmImport::has_slurm_partitions() const {
  return std::any_of(partitions_.begin(), partitions_.end(), [this](const Partition& partition) {
    return saved_queues_.count(partition.own[0].value) == 0;
  });
}

void SlurmImport::take_omitted_settings() {
  report_.where = kByDefault;
  for (const Setting& setting : omitted_cluster_settings(globals_)) take_global(setting);
}

void SlurmImport::take_memory_enforcement(const ReadFile& read_file) {
  Settings cgroups;  // Slurm also does without the file
  const std::string path = directory_ + "cgroup.conf";
  const absl::StatusOr<std::string> text = read_file(path);
  for (const ConfigLine& line : config_lines(text.value_or(""), Comments::kAnywhere))
    for (Setting& setting : conf_settings(line.text)) cgroups.push_back(std::move(setting));
  report_.where = kByDefault;
  enforces_memory_ = may_enforce_memory(globals_, cgroups);
  if (enforces_memory_) return;
  report_.add(kMade, "no ConstrainRAMSpace with task/cgroup, or OverMemoryKill",
              "the queues do not limit the memory of jobs");
  if (!text.ok() && may_enforce_memory(globals_, {{"ConstrainRAMSpace", "yes"}}))
    report_.warnings.push_back(
        absl::StrCat(path,
                     ", which cannot be read, may have ConstrainRAMSpace=yes; without it, the "
                     "queues do not limit the memory of jobs"));
}

// Without hardware threads, a core is one CPU, and nothing differs.
void SlurmImport::report_whole_cores() {
  const std::string unit = value_of(globals_, "SelectTypeParameters");
  const std::string lower = absl::AsciiStrToLower(unit);
  if (!has_threads_ ||
      (!absl::StrContains(lower, "cr_core") && !absl::StrContains(lower, "cr_socket")))
    return;
  report_.where = "NodeName";
  report_.add(kMissing, "SelectTypeParameters=" + unit,
              "XCE allocates single hardware threads, so more small jobs share a host; jobs get "
              "whole cores with --hint=nomultithread");
  report_.mark_last_as_harmful();
}

absl::Status SlurmImport::read_conf(const std::string& path, const ReadFile& read_file, int depth,
                                    const TakeLine& take_line) {
  if (depth > kMaxIncludeDepth || ++files_read_ > kMaxConfigFiles)
    return absl::InvalidArgumentError(
        absl::StrCat(report_.where, ": Include is limited to ", kMaxIncludeDepth, " levels and ",
                     kMaxConfigFiles, " files; does ", path, " include itself?"));
  const absl::StatusOr<std::string> text = read_file(path);
  if (!text.ok())
    return absl::InvalidArgumentError(
        absl::StrCat(depth == 0 ? "" : report_.where + ": ", text.status().message()));
  const std::string uncommented = absl::StrReplaceAll(
      *text, {{absl::StrCat("\n", kSavedQueueComment), absl::StrCat("\n", kSavedQueueKey, "=")}});
  for (const ConfigLine& line : config_lines(uncommented, Comments::kAnywhere)) {
    report_.where = absl::StrCat(path, ":", line.number);
    const std::string included =
        absl::StrReplaceAll(included_path(line.text), {{"%c", cluster_name_}});
    if (included.empty()) {
      take_line(conf_settings(line.text));
      continue;
    }
    report_.add(kMade, line.text, "see the rows of that file");
    RETURN_IF_ERROR(read_conf(included[0] == '/' ? included : directory_ + included, read_file,
                              depth + 1, take_line));
  }
  return absl::OkStatus();
}

void SlurmImport::take_conf_line(Settings settings) {
  if (settings.empty()) return;
  const Setting first = settings[0];
  if (same_word(first.key, "NodeName")) return take_nodes(std::move(settings));
  if (first.key == kSavedQueueKey) {
    saved_queues_[first.value].assign(settings.begin() + 1, settings.end());
  } else if (same_word(first.key, "NodeSet")) {
    report_.add(kMade, line_text(settings),
                "expanded to a host list in each queue that uses this node set");
    for (const Setting& setting : settings) report_unconverted("NodeSet", setting, &report_);
    node_sets_[first.value] = std::move(settings);
  } else if (begins_own_record(first.key)) {
    report_unconverted("", first, &report_, line_text(settings));
  } else if (!same_word(first.key, "PartitionName")) {
    for (const Setting& setting : settings) {
      if (is_passive_default(setting))
        report_.add(kNoEffect, text_of(setting), "counts as omitted, because it is the default");
      else
        take_global(setting);
    }
  } else if (same_word(first.value, "DEFAULT") && saved_queues_.count(first.value) == 0) {
    report_.add(kMade, line_text(settings), "defaults of the partitions that follow");
    partition_defaults_.insert(partition_defaults_.end(), settings.begin() + 1, settings.end());
  } else {
    partitions_.push_back({report_.where, std::move(settings), partition_defaults_});
  }
}

std::string SlurmImport::without_node_sets(const std::string& list) const {
  std::vector<std::string> parts;
  for (const std::string& part : split_host_list(list)) {
    const auto set = node_sets_.find(part);
    const std::string nodes = set == node_sets_.end() ? part : value_of(set->second, "Nodes");
    if (same_word(nodes, "ALL")) return nodes;
    if (!nodes.empty()) parts.push_back(nodes);
    if (set == node_sets_.end()) continue;
    const auto [first, end] = nodes_by_feature_.equal_range(value_of(set->second, "Feature"));
    for (auto with = first; with != end; ++with) parts.push_back(with->second);
  }
  return absl::StrJoin(parts, ",");
}

// own: the partition's line. settings: the defaults that were in effect there.
void SlurmImport::take_partition(const Settings& own, Settings settings) {
  const std::string& name = own[0].value;
  QueueSettings& queue = queues_[name];
  queue.queue.name = name;
  report_.add(kMade, line_text(own), "queue " + name);
  settings.insert(settings.end(), own.begin() + 1, own.end());
  settings = effective_partition_settings(cluster_defaults_, std::move(settings));
  settings.insert(settings.begin(), Setting{"Nodes", ""});
  const auto saved = saved_queues_.find(name);
  const bool from_slurm = saved == saved_queues_.end();
  if (from_slurm) {
    for (const Setting& setting : slurm_partition_defaults())
      take_setting(setting, &queue).IgnoreError();
    queue.mask = 0;  // a queue that exists keeps the values that its line does not name
  }
  bool closed = false;
  for (auto it = settings.begin(); it != settings.end(); ++it) {
    Setting setting = *it;
    if (std::any_of(it + 1, settings.end(),
                    [&](const Setting& later) { return same_word(later.key, setting.key); }) ||
        (same_word(setting.key, "RootOnly") && same_word(setting.value, "NO")))
      continue;
    if (power_.take_of_partition(name, setting)) continue;
    if (const SlurmKeys* const row = find_slurm_key("PartitionName", setting.key);
        row != nullptr && row->effect != SlurmKeys::kConverted && row->is_neutral(setting.value)) {
      report_unconverted("PartitionName", setting, &report_);
      continue;
    }
    if (same_word(setting.key, "Nodes")) setting.value = without_node_sets(setting.value);
    if (from_slurm && names_accounts_or_qos(setting.key)) absl::AsciiStrToLower(&setting.value);
    absl::Status taken = take_setting(setting, &queue);
    if (std::string& qos = queue.queue.limits_qos;
        from_slurm && !qos.empty() && !accounts_.defines_qos(qos)) {
      taken = absl::FailedPreconditionError(
          "the limits of this QOS are unknown; import them with --qos FILE");
      qos.clear();
      queue.mask &= ~bit_of(QueueChange::limits_qos);
    }
    const bool has_clusters_row =
        absl::IsUnimplemented(taken) && same_word(value_of(globals_, setting.key), setting.value);
    if (!taken.ok() && !has_clusters_row)
      closed = report_.refused(setting, taken, "queue " + name) || closed;
  }
  if (from_slurm) round_up_time_limits(&queue.queue);
  if (Queue& own_queue = queue.queue;
      own_queue.max_time_s != 0 && own_queue.default_time_s > own_queue.max_time_s) {
    own_queue.default_time_s = own_queue.max_time_s;
    report_.add(kMade, "DefaultTime", "lowered to MaxTime in queue " + name);
  }
  if (const uint32_t most_mb = queue.queue.max_memory_per_cpu_mb;
      most_mb != 0 && queue.queue.default_memory_per_cpu_mb > most_mb) {
    queue.queue.default_memory_per_cpu_mb = most_mb;
    report_.add(kMade, "DefMemPerCPU", "lowered to MaxMemPerCPU in queue " + name);
  }
  power_.take_partition(name, queue.queue.hosts);
  if (from_slurm) apply_cluster_rules(settings, &queue);
  queue.queue.requeue = requeue_;
  queue.queue.no_requeue = names_requeue_ && !requeue_;
  if (names_requeue_) queue.mask |= bit_of(QueueChange::requeue);
  if (!from_slurm) closed = complete_saved_queue(saved->second, &queue) || closed;
  if (!closed) return;
  queue.actions.erase(std::remove(queue.actions.begin(), queue.actions.end(), QueueAction::kOpen),
                      queue.actions.end());
  queue.actions.insert(queue.actions.begin(), QueueAction::kClose);
}

void SlurmImport::apply_cluster_rules(const Settings& settings, QueueSettings* queue) {
  Queue& made = queue->queue;
  // Slurm ignores a Deny list beside an Allow list.
  if (!made.allowed_accounts.empty()) made.denied_accounts.clear();
  if (!made.allowed_qos.empty()) made.denied_qos.clear();
  if (kill_wait_s_ != 0) {
    made.grace_s = kill_wait_s_;
    if (names_kill_wait_) queue->mask |= bit_of(QueueChange::grace_s);
  }
  const bool by_partition = same_word(value_of(globals_, "PreemptType"), "preempt/partition_prio");
  if (made.preemptible && !by_partition) {
    made.preemptible = false;
    report_.add(kNoEffect, "PreemptMode=REQUEUE",
                "only PreemptType=preempt/partition_prio preempts by partition");
  }
  if (!priorities_.preempts_by_qos() && priorities_.min_run_s() != 0) {
    made.min_run_s = priorities_.min_run_s();
    queue->mask |= bit_of(QueueChange::min_run_s);
  }
  made.ignore_memory = !schedules_memory(globals_, settings);
  made.soft_memory = !made.ignore_memory && !enforces_memory_;
  if (made.default_memory_per_cpu_mb != 0) made.default_memory_mb = 0;
  const bool lacks_default =
      !made.ignore_memory && (made.default_memory_per_cpu_mb | made.default_memory_mb) == 0;
  made.all_memory = lacks_default && made.max_memory_per_cpu_mb == 0;  // Slurm's default
  if (lacks_default && !made.all_memory) {
    report_.add(kMissing, absl::StrCat("MaxMemPerCPU=", made.max_memory_per_cpu_mb),
                absl::StrCat("in queue ", made.name,
                             ", a job without --mem gets at most this per CPU, not all memory of "
                             "its hosts; set DefMemPerCPU to choose"));
    report_.mark_last_as_harmful();
  }
  if (names_memory_rules_)
    queue->mask |= bit_of(QueueChange::soft_memory) | bit_of(QueueChange::ignore_memory) |
                   bit_of(QueueChange::all_memory);
  const std::string sharing = value_of(settings, "OverSubscribe") + value_of(settings, "Shared");
  if (same_word(value_of(globals_, "SelectType"), kWholeHosts) &&
      !absl::StartsWithIgnoreCase(sharing, "FORCE")) {
    made.exclusive = true;
    if (names_select_type_) queue->mask |= bit_of(QueueChange::exclusive);
  }
}

bool SlurmImport::complete_saved_queue(const Settings& comment, QueueSettings* queue) {
  queue->mask = kAllChanges<QueueChange>;
  bool closed = false;
  for (const Setting& setting : comment)
    if (const absl::Status taken = take_saved_setting(setting, &queue->queue); !taken.ok())
      closed = report_.refused(setting, taken, "queue " + queue->queue.name) || closed;
  return closed;
}

void SlurmImport::keep_default_tier(const std::vector<Queue>& stored) {
  const auto has_default_tier = [](const QueueSettings& settings) {
    return (settings.mask & bit_of(QueueChange::priority)) == 0;
  };
  const bool is_zero = std::any_of(stored.begin(), stored.end(), [&](const Queue& queue) {
    const auto imported = queues_.find(queue.name);
    return queue.priority == 0 && imported != queues_.end() && has_default_tier(imported->second);
  });
  for (auto& [name, settings] : queues_)
    if (is_zero && has_default_tier(settings)) settings.queue.priority = 0;
}

bool SlurmImport::replaces_default_queue() const {
  return queues_.count(kFirstQueue) == 0 &&
         std::any_of(queues_.begin(), queues_.end(),
                     [](const auto& entry) { return entry.second.queue.is_default; });
}

void SlurmImport::take_nodes(Settings settings) {
  const std::string name = settings[0].value, line = line_text(settings);
  for (const Setting& setting : settings) report_unconverted("NodeName", setting, &report_);
  if (same_word(name, "DEFAULT")) {
    report_.add(kMade, line, "defaults of the nodes that follow");
    node_defaults_.insert(node_defaults_.end(), settings.begin() + 1, settings.end());
    return;
  }
  settings.insert(settings.begin(), node_defaults_.begin(), node_defaults_.end());
  for (Setting& setting : settings)  // the last one counts, however it is spelled
    if (same_word(setting.key, "Features")) setting.key = "Feature";
  has_threads_ = has_threads_ || counts_threads_as_cpus(settings);
  power_.take_nodes(name, settings);
  take_weight(name, value_of(settings, "Weight"));
  const std::string features = value_of(settings, "Feature");
  for (const std::string& feature : split_commas(features))
    nodes_by_feature_.emplace(feature, name);
  workers_.take_nodes(name, line, settings);
}

void SlurmImport::take_weight(const std::string& nodes, const std::string& text) {
  if (text.empty()) return;
  const std::string shown = absl::StrCat("NodeName=", nodes, " Weight=", text);
  const absl::StatusOr<int64_t> weight = parse_number(text, 0, UINT32_MAX);
  if (!weight.ok()) return report_.add(kMissing, shown, std::string(weight.status().message()));
  weights_.push_back({nodes, std::max(static_cast<uint32_t>(*weight), kDefaultHostWeight)});
  report_.add(*weight == 0 ? kByHand : kMade, shown,
              *weight == 0 ? "imported as 1, the lowest weight; raise the weights of other hosts"
                           : "the weight of these hosts");
}

void SlurmImport::take_global(const Setting& setting) {
  const std::string& key = setting.key;
  if (same_word(key, "JobDefaults") && absl::StrContains(setting.value, '=')) {
    // `scontrol write config` has DefCpuPerGPU and DefMemPerGPU in this list.
    for (const std::string& item : split_commas(setting.value))
      if (!report_unconverted("", read_setting(item), &report_))
        report_.add(kMissing, "JobDefaults=" + item, "unknown default");
    return;
  }
  globals_.push_back(setting);
  if (same_word(key, "SelectType") && same_word(setting.value, kWholeHosts))
    return report_.add(kMade, text_of(setting), "each queue gives whole hosts");
  if (same_word(key, "ClusterName")) {
    cluster_name_ = absl::AsciiStrToLower(setting.value);
    if (is_cluster_name(cluster_name_))
      return report_.add(kMade, text_of(setting), "the cluster's name");
  }
  if (same_word(key, "MaxMemPerNode")) cluster_defaults_.push_back(setting);  // each queue refuses it
  if (take_several_programs(setting) || report_unconverted("", setting, &report_) ||
      priorities_.take(setting) || power_.take_global(setting))
    return;
  if (same_word(key, "Licenses")) return take_licenses(setting.value);
  if (same_word(key, "PrivateData")) return access_.take_private_data(setting);
  if (same_word(key, "KillWait")) return take_kill_wait(setting);
  if (same_word(key, "TopologyPlugin")) {
    has_topology_plugin_ = !absl::EndsWith(setting.value, "/none") &&
                           !absl::EndsWith(setting.value, "/default") &&
                           !absl::EndsWith(setting.value, "/flat");
    return report_.add(has_topology_plugin_ ? kMade : kNoEffect, text_of(setting),
                       has_topology_plugin_ ? "see the row of the topology" : "XCE needs no racks");
  }
  if (same_word(key, "JobRequeue")) {
    requeue_ = setting.value != "0";
    return report_.add(kMade, text_of(setting), "applied to all queues");
  }
  take_queue_default(setting);
}

// Slurm runs all programs that match a pattern, and all that several lines name.
bool SlurmImport::take_several_programs(const Setting& setting) {
  if (!same_word(setting.key, "Prolog") && !same_word(setting.key, "Epilog")) return false;
  const std::string name = absl::AsciiStrToLower(setting.key);
  const bool is_first = site_programs_.insert(name).second;
  if (is_first && setting.value.find_first_of("*?[") == std::string::npos) return false;
  report_.add(kByHand, text_of(setting),
              absl::StrCat("the worker's option --", name,
                           " takes one program, so write a script that runs all of Slurm's"));
  return true;
}

void SlurmImport::take_kill_wait(const Setting& setting) {
  constexpr int64_t kLongestGraceS = 3600;
  const absl::StatusOr<int64_t> seconds = parse_number(setting.value, 0, UINT16_MAX);
  if (!seconds.ok())
    return report_.add(kMissing, text_of(setting), std::string(seconds.status().message()));
  // In a queue, 0 would mean the default.
  kill_wait_s_ = static_cast<uint32_t>(std::clamp<int64_t>(*seconds, 1, kLongestGraceS));
  report_.add(kMade, text_of(setting),
              absl::StrCat("a grace period of ", kill_wait_s_, " s in each queue"));
}

void SlurmImport::take_queue_default(const Setting& setting) {
  QueueSettings trial;
  if (const absl::Status taken = take_setting(setting, &trial); !taken.ok())
    return report_.add(kMissing, text_of(setting), std::string(taken.message()));
  cluster_defaults_.push_back(setting);
  report_.add(kMade, text_of(setting), "applied to the queues that do not set their own");
}

void SlurmImport::take_release(const std::string& source, const std::string& version,
                               const std::string& release) {
  report_.where = source;
  release_ = release;
  if (release.empty())
    report_.add(kByHand, "the release of Slurm",
                "unknown; use --slurm-release, or run: xce cluster slurm-release RELEASE");
  else
    report_.add(kMade, "Slurm " + version, "the Slurm commands imitate release " + release);
}

void SlurmImport::take_topology(const std::string& path,
                                const absl::StatusOr<ImportedTopology>& imported) {
  report_.where = path;
  if (!imported.ok())
    return report_.add(kMissing, "topology", std::string(imported.status().message()));
  topology_.kind = PolicyKind::kTopology;
  topology_.topology = imported->topology;
  report_.add(kMade, "topology", absl::StrCat("racks: ", imported->topology.racks.size()));
  for (const std::string& warning : imported->warnings) report_.add(kByHand, "topology", warning);
}

// "matlab:10,ansys@server:2".
void SlurmImport::take_licenses(const std::string& text) {
  if (split_commas(text).empty()) report_.add(kNoEffect, "Licenses", "there are none");
  for (const std::string& part : split_commas(text)) {
    const auto license = parse_gres(part);
    if (!license.ok()) {
      report_.add(kMissing, "Licenses=" + part, std::string(license.status().message()));
      continue;
    }
    Policy policy;
    policy.kind = PolicyKind::kLicense;
    policy.license.name = (*license)[0].first;
    policy.license.total = (*license)[0].second;
    report_.add(kMade, "Licenses=" + part, key_of(policy));
    licenses_.push_back(std::move(policy));
  }
}

std::vector<SlurmImport::Change> SlurmImport::changes(const std::set<std::string>& queues,
                                                      const std::set<std::string>& policies) const {
  std::vector<Change> out;
  if (!access_.policy().empty()) {  // first, so that private accounts are never visible
    ConfigChange change;
    change.put.access = access_.policy();
    out.push_back({"the roles and private data", change});
  }
  const auto put = [&out](const Policy& policy) {
    PolicyControl control{false, policy};
    control.complete = control.with_preemption = control.with_job_limits = true;
    out.push_back({key_of(policy), std::move(control)});
  };
  // A QOS can only preempt those that exist.
  for (Policy& policy : accounts_.defined_qos()) {
    policy.qos.preempts.clear();
    put(policy);
  }
  for (const Policy& policy : accounts_.undefined_qos())
    if (policies.count(key_of(policy)) == 0) put(policy);
  for (const Policy& policy : accounts_.defined_qos())
    if (!policy.qos.preempts.empty()) put(policy);
  for (const auto& [name, settings] : queues_) {
    const bool there = queues.count(name) != 0;
    QueueControl control{there ? QueueAction::kUpdate : QueueAction::kCreate, settings.queue};
    if (there) set_changes(settings.mask, &control);
    if (!there || settings.mask != 0) out.push_back({"queue " + name, control});
    for (const QueueAction action : settings.actions)
      out.push_back({"queue " + name, QueueControl{action, settings.queue, 0}});
  }
  if (replaces_default_queue() && queues.count(kFirstQueue) != 0) {
    QueueControl control{QueueAction::kClose, {}, 0};
    control.queue.name = kFirstQueue;
    out.push_back({"queue " + control.queue.name, control, /*needs_earlier=*/true});
  }
  for (const Policy& policy : licenses_) put(policy);
  if (!topology_.topology.empty()) put(topology_);
  if (!weights_.empty()) {
    ConfigChange change;
    change.put.host_weights = weights_;
    out.push_back({"the weights of hosts", change});
  }
  for (const Pool& pool : power_.pools()) {
    Policy policy;
    policy.kind = PolicyKind::kPool;
    policy.pool = pool;
    put(policy);
  }
  for (const Policy& policy : accounts_.associations()) put(policy);
  return out;
}

}  // namespace xce::cli
