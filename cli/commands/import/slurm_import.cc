#include "cli/commands/import/slurm_import.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "frontend/text/parse.h"

namespace xce::cli {
namespace {

struct Global {
  const char* key;
  const char* xce;  // %: its value
};
constexpr Global kByHandGlobals[] = {
    {"Epilog", "xcecd --epilog %"},
    {"HealthCheckProgram", "xcecd --health-check %"},
    {"MaxJobCount", "xce limits set --all jobs=%"},
    {"MpiDefault", "mpi = \"%\" in xce.toml (none, pmi or pmix)"},
    {"PriorityDecayHalfLife", "xce_scheduler --fair-share-half-life-s, in seconds"},
    {"Prolog", "xcecd --prolog %"},
    {"SrunPortRange", "step_ports = \"%\" in xce.toml"},
    {"UsePAM", "xcecd --pam"},
};
constexpr Global kMissingGlobals[] = {
    {"BurstBufferType", "copy the files in the job script"},
    {"DefMemPerNode", "give the memory of a processor: DefMemPerCPU"},
    {"EpilogSlurmctld", "follow the cluster's events: /api/v1/events"},
    {"Include", "give xce import that file, too"},
    {"JobSubmitPlugins", "limit queues and accounts instead"},
    {"MailProg", "mail goes through sendmail: xce_scheduler --sendmail"},
    {"NodeSet", "name the hosts of the queue"},
    {"PreemptType", "queues give way to others: xce queue modify --preemptible yes"},
    {"PrologSlurmctld", "follow the cluster's events: /api/v1/events"},
    {"ResumeProgram", "hosts are neither started nor stopped"},
    {"SrunEpilog", "run it after srun"},
    {"SrunProlog", "run it before srun"},
    {"SuspendProgram", "hosts are neither started nor stopped"},
    {"TaskEpilog", "run it in the job script"},
    {"TaskProlog", "run it in the job script"},
    {"TopologyPlugin", "give hosts of one switch a feature"},
};
// How settings begin that are about Slurm's own daemons, or that XCE does by itself.
constexpr char kOwnGlobals[] =
    "Accounting AcctGather Auth BatchStart BcastParameters ClusterName "
    "CommunicationParameters CompleteWait Core Cred Crypto Debug Disable EnforcePartLimits "
    "EpilogMsg Fair FastSchedule FirstJob GetEnv Gres GroupUpdate HealthCheck InactiveLimit "
    "JobAcct JobComp JobContainer JobRequeue KillOnBadExit KillWait Launch Log MaxArraySize "
    "MaxDBDMsgs MaxStepCount MaxTasksPerNode MessageTimeout MinJobAge Mpi Node Plug Priority "
    "Private Proctrack PrologFlags PrologEpilogTimeout Propagate Reconfig ResvEpilog "
    "ResvProlog ReturnToService Route Sched Select Slurm StateSave Switch Task TCPTimeout "
    "TmpFS Track Tree Unkillable VSize Wait";

std::string text_of(const std::vector<Setting>& settings) {
  return absl::StrJoin(settings, " ", [](std::string* out, const Setting& one) {
    absl::StrAppend(out, one.key, one.value.empty() ? "" : "=", one.value);
  });
}

std::string value_of(const std::vector<Setting>& settings, std::string_view key) {
  std::string value;
  for (const Setting& setting : settings)
    if (same_word(setting.key, key)) value = setting.value;
  return value;
}

// Calls `each` with every line that says something, and its number; a backslash at its end joins
// the next one to it.
void each_line(std::string_view text,
               const std::function<void(int number, const std::string& line)>& each) {
  std::string line;
  int begun = 1;
  for (int number = 1; !text.empty(); ++number) {
    const size_t end = std::min(text.find('\n'), text.size());
    line += text.substr(0, end);
    text.remove_prefix(std::min(end + 1, text.size()));
    if (!line.empty() && line.back() == '\r') line.pop_back();
    if (!line.empty() && line.back() == '\\' && !text.empty()) {
      line.back() = ' ';
      continue;
    }
    const size_t first = line.find_first_not_of(" \t");
    if (first != line.npos && line[first] != '#') each(begun, line);
    line.clear();
    begun = number + 1;
  }
}

// Pieces between colons that are not within quotes: "User - 'ann':Fairshare=1".
std::vector<Setting> split_dump(const std::string& line) {
  std::vector<std::string> pieces(1);
  bool quoted = false;
  for (const char c : line) {
    if (c == '\'')
      quoted = !quoted;
    else if (c == ':' && !quoted)
      pieces.emplace_back();
    else
      pieces.back() += c;
  }
  std::vector<Setting> out;
  out.reserve(pieces.size());
  for (const std::string& piece : pieces) out.push_back(read_setting(piece));
  return out;
}

Policy policy_of(PolicyKind kind) {
  Policy policy;
  policy.kind = kind;
  return policy;
}

}  // namespace

void SlurmImport::add(Fate fate, const std::string& slurm, std::string xce) {
  rows_.push_back({fate, where_, slurm, std::move(xce)});
}

void SlurmImport::read_conf(const std::string& name, std::string_view text) {
  each_line(text, [&](int number, const std::string& line) {
    where_ = absl::StrCat(name, ":", number);
    const auto words = split_words(line);
    if (!words.ok()) return add(kMissing, line, std::string(words.status().message()));
    Settings settings;
    for (const std::string& word : *words) settings.push_back(read_setting(word));
    if (settings.empty()) return;
    if (same_word(settings[0].key, "PartitionName")) return take_partition(std::move(settings));
    if (same_word(settings[0].key, "NodeName")) return take_nodes(std::move(settings));
    if (same_word(settings[0].key, "NodeSet") || same_word(settings[0].key, "Include"))
      settings = {{settings[0].key, line}};
    for (const Setting& setting : settings) take_global(setting);
  });
}

void SlurmImport::take_partition(Settings settings) {
  const std::string name = settings[0].value;
  const std::string line = text_of(settings);
  settings.erase(settings.begin());
  if (same_word(name, "DEFAULT")) {
    partition_defaults_.insert(partition_defaults_.end(), settings.begin(), settings.end());
    return;
  }
  QueueSettings& queue = queues_[name];
  queue.queue.name = name;
  add(kMade, line, "queue " + name);
  settings.insert(settings.begin(), partition_defaults_.begin(), partition_defaults_.end());
  for (const Setting& setting : settings)
    if (const absl::Status taken = take_setting(setting, &queue); !taken.ok())
      add(kMissing, text_of({setting}), std::string(taken.message()));
}

void SlurmImport::take_nodes(Settings settings) {
  const std::string name = settings[0].value, line = text_of(settings);
  if (same_word(name, "DEFAULT")) {
    node_defaults_.insert(node_defaults_.end(), settings.begin() + 1, settings.end());
    return;
  }
  settings.insert(settings.begin(), node_defaults_.begin(), node_defaults_.end());
  std::string features = value_of(settings, "Feature");
  if (features.empty()) features = value_of(settings, "Features");
  std::vector<std::string> others;  // GPUs are found
  for (const std::string& gres : split_commas(value_of(settings, "Gres")))
    if (!absl::StartsWith(gres, "gpu")) others.push_back(gres);
  add(kByHand, line,
      absl::StrCat("on each of them: xcecd", features.empty() ? "" : " --features " + features,
                   others.empty() ? "" : " --gres " + absl::StrJoin(others, ","),
                   "; it finds processors, memory and GPUs"));
}

void SlurmImport::take_global(const Setting& setting) {
  const std::string text = text_of({setting});
  if (same_word(setting.key, "Licenses")) return take_licenses(setting.value);
  if (same_word(setting.key, "DefMemPerCPU")) {
    QueueSettings all;
    if (take_setting(setting, &all).ok()) {
      memory_per_cpu_mb_ = all.queue.default_memory_per_cpu_mb;
      return add(kMade, text, "of queues that say no other");
    }
  }
  for (const Global& known : kByHandGlobals)
    if (same_word(known.key, setting.key))
      return add(kByHand, text, absl::StrReplaceAll(known.xce, {{"%", setting.value}}));
  for (const Global& known : kMissingGlobals)
    if (same_word(known.key, setting.key)) return add(kMissing, text, known.xce);
  for (const absl::string_view beginning : absl::StrSplit(kOwnGlobals, ' '))
    if (absl::StartsWithIgnoreCase(setting.key, beginning)) return;
  add(kMissing, text, "there is nothing like it");
}

// "matlab:10,ansys@server:2".
void SlurmImport::take_licenses(const std::string& text) {
  for (const std::string& part : split_commas(text)) {
    const auto license = parse_gres(part);
    if (!license.ok()) {
      add(kMissing, "Licenses=" + part, std::string(license.status().message()));
      continue;
    }
    Policy policy = policy_of(PolicyKind::kLicense);
    policy.license.name = (*license)[0].first;
    policy.license.total = (*license)[0].second;
    add(kMade, "Licenses=" + part, key_of(policy));
    licenses_.push_back(std::move(policy));
  }
}

void SlurmImport::read_gres(const std::string& name, std::string_view text) {
  each_line(text, [&](int number, const std::string& line) {
    where_ = absl::StrCat(name, ":", number);
    Settings settings;
    for (const std::string& word : split_words(line).value_or(std::vector<std::string>()))
      settings.push_back(read_setting(word));
    const std::string kind = value_of(settings, "Name");
    const bool found = kind.empty() || same_word(kind, "gpu");  // "AutoDetect=nvml"
    const std::string count = value_of(settings, "Count");
    add(kByHand, text_of(settings),
        found ? "nothing: xcecd finds GPUs and their types"
              : absl::StrCat("xcecd --gres ", kind, ":", count.empty() ? "N" : count));
  });
}

void SlurmImport::read_accounts(const std::string& name, std::string_view text) {
  parent_.clear();
  each_line(text, [&](int number, const std::string& line) {
    where_ = absl::StrCat(name, ":", number);
    Settings settings = split_dump(line);
    const size_t dash = settings[0].key.find(" - ");
    if (dash == std::string::npos) return add(kMissing, line, "this is no line of a dump");
    const std::string kind = settings[0].key.substr(0, dash);
    settings[0].key.erase(0, dash + 3);
    take_account(kind, settings);
  });
}

// settings: the first one is the name.
void SlurmImport::take_account(const std::string& kind, const Settings& settings) {
  const std::string& name = settings[0].key;
  if (kind == "Parent") {
    parent_ = name == "root" ? "" : name;
    return;
  }
  if (kind == "Cluster" || name == "root") return;  // administrators need no account
  Policy policy = policy_of(PolicyKind::kAssociation);
  Association& of = policy.association;
  const bool user = kind == "User";
  of.account = user ? parent_ : name;
  if (user) of.user = name;
  if (!user) of.parent = parent_;
  if (of.account.empty())
    return add(kMissing, "User " + name, "he is in no account but root: add him to one");
  add(kMade, kind + " " + name, key_of(policy));
  for (auto setting = settings.begin() + 1; setting != settings.end(); ++setting) {
    const absl::Status taken = take_setting(*setting, &of);
    const bool for_people =
        same_word(setting->key, "Description") || same_word(setting->key, "Organization");
    if (!taken.ok() && !for_people)
      add(kMissing, text_of({*setting}), std::string(taken.message()));
  }
  qos_.insert(of.qos.begin(), of.qos.end());
  accounts_.push_back(std::move(policy));
}

std::vector<SlurmImport::Change> SlurmImport::changes(const std::set<std::string>& queues,
                                                      const std::set<std::string>& policies) const {
  std::vector<Change> out;
  for (const auto& [name, settings] : queues_) {
    QueueControl control{QueueAction::kCreate, settings.queue, 0};
    uint32_t mask = settings.mask;
    if ((mask & bit_of(QueueChange::default_memory_per_cpu_mb)) == 0 && memory_per_cpu_mb_ != 0) {
      control.queue.default_memory_per_cpu_mb = memory_per_cpu_mb_;
      mask |= bit_of(QueueChange::default_memory_per_cpu_mb);
    }
    const bool there = queues.count(name) != 0;
    if (there) control.action = QueueAction::kUpdate;
    if (there) control.mask = mask;
    if (!there || mask != 0) out.push_back({"queue " + name, control});
    for (const QueueAction action : settings.actions) {
      control.action = action;
      control.mask = 0;
      out.push_back({"queue " + name, control});
    }
  }
  const auto put = [&out](const Policy& policy) {
    out.push_back({key_of(policy), PolicyControl{false, policy}});
  };
  for (const std::string& name : qos_) {
    Policy policy = policy_of(PolicyKind::kQos);
    policy.qos.name = name;
    if (policies.count(key_of(policy)) == 0) put(policy);
  }
  std::for_each(licenses_.begin(), licenses_.end(), put);
  std::for_each(accounts_.begin(), accounts_.end(), put);
  return out;
}

}  // namespace xce::cli
