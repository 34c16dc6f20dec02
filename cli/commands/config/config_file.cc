#include "cli/commands/config/config_file.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "cli/commands/config/keys.h"
#include "model/access/roles.h"
#include "model/codes/mistakes.h"
#include "model/configuration/host_weights.h"
#include "model/configuration/records.h"
#include "model/configuration/scheduling.h"
#include "model/text/words.h"
#include "model/types/cluster_name.h"
#include "submission/slurm/release.h"

namespace xce::cli {
namespace {

constexpr char kUndefinedHeader[] = "[undefined]";

const toml::table& as_table(const toml::node& node, const std::string& header) {
  if (const toml::table* const table = node.as_table()) return *table;
  throw TomlError(node, absl::StrCat("expected a table: write ", header, " on a line of its own"));
}

// Calls read(name, node) for each table [PARENT.NAME].
template <typename Read>
void each_named_table(const toml::node& node, const std::string& parent, const Read& read) {
  const std::string header = absl::StrCat("[", parent, ".NAME]");
  for (const auto& [name, entry] : entries_of(as_table(node, header))) {
    as_table(*entry, header);
    if (name.empty()) throw TomlError(*entry, "a name must not be empty");
    read(name, *entry);
  }
}

class ConfigReader {
 public:
  explicit ConfigReader(ConfigFile* file) : file_(file) {}

  void read(const toml::table& root) {
    for (const auto& [name, node] : entries_of(root)) {
      if (name == "queues")
        read_named<Queue>(*node, name);
      else if (name == "qos")
        read_named<Qos>(*node, name);
      else if (name == "licenses")
        read_named<License>(*node, name);
      else if (name == "reservations")
        read_named<Reservation>(*node, name);
      else if (name == "pools")
        read_named<Pool>(*node, name);
      else if (name == "accounts")
        read_accounts(*node);
      else if (name == "limits")
        read_limits(*node);
      else if (name == "topology")
        read_record(Topology(), *node);
      else if (name == "slurm_release")
        read_slurm_release(*node);
      else if (name == "cluster_name")
        read_cluster_name(*node);
      else if (name == kAccessTable)
        read_access_table(*node);
      else if (name == kSchedulingKey)
        read_scheduling(*node);
      else if (name == kHostWeightsTable)
        read_host_weights(*node);
      else if (name == "undefined")
        read_undefined(*node);
      else if (node->is_value())
        throw TomlError(
            *node, absl::StrCat("unknown key '", name, "'; remove it, or move it into its table"));
      else
        throw TomlError(*node,
                        absl::StrCat("unknown table '", name,
                                     "'; the tables are queues, accounts, qos, licenses, limits, "
                                     "reservations, pools, topology, host_weights, scheduling, "
                                     "access and undefined"));
    }
  }

 private:
  template <typename Record>
  void read_record(Record record, const toml::node& node, const char* nested_key = nullptr) {
    const std::string header = header_of(record);
    const std::vector<ConfigKey> keys = keys_of(&record);
    ConfigFile::Lines lines{node.source().begin.line, {}};
    for (const auto& [name, value] : entries_of(as_table(node, header))) {
      if (nested_key != nullptr && name == nested_key) continue;
      read_key(keys, header, name, *value);
      lines.keys[name] = value->source().begin.line;
    }
    add(record, node, std::move(lines));
  }

  static void read_key(const std::vector<ConfigKey>& keys, const std::string& header,
                       const std::string& name, const toml::node& value) {
    const auto key = std::find_if(keys.begin(), keys.end(),
                                  [&name](const ConfigKey& one) { return one.name == name; });
    if (key == keys.end()) {
      std::vector<std::string> known(keys.size());
      std::transform(keys.begin(), keys.end(), known.begin(), [](auto& one) { return one.name; });
      const std::string hint = suggestion(name, known);
      throw TomlError(value, absl::StrCat(header, " has no key '", name, "'", hint,
                                          hint.empty() && value.is_table()
                                              ? "; if a name contains a dot, put it in quotes"
                                              : ""));
    }
    try {
      key->value.read(value);
    } catch (const TomlError& error) {
      throw TomlError(error.line(), absl::StrCat(name, ": ", error.what()));
    }
  }

  template <typename Record>
  void add(const Record& record, const toml::node& node, ConfigFile::Lines lines) {
    if (!file_->lines.emplace(record_key(record), std::move(lines)).second)
      throw TomlError(node, record_key(record) + " is defined twice");
    add_record(record, &file_->configuration);
  }

  template <typename Record>
  void read_named(const toml::node& all, const std::string& parent) {
    each_named_table(all, parent, [this](const std::string& name, const toml::node& node) {
      Record record;
      record.name = name;
      read_record(std::move(record), node);
    });
  }

  void read_accounts(const toml::node& all) {
    each_named_table(all, "accounts", [this](const std::string& name, const toml::node& node) {
      Association account;
      account.account = name;
      const toml::table& table = *node.as_table();
      const toml::node* const users = table.get("users");
      // [accounts.lab.users.ann] alone must not reset the settings of account lab. The tables that
      // this header implies have its position.
      const bool implied = users != nullptr && table.size() == 1 && !table.is_inline() &&
                           users->source().begin == node.source().begin;
      if (!implied) read_record(account, node, "users");
      if (users != nullptr) read_users(account, *users);
    });
  }

  // Tables, or a list of the names of users who have no settings.
  void read_users(Association user, const toml::node& users) {
    if (const toml::array* const list = users.as_array()) {
      for (const toml::node& item : *list) {
        user.user = item.value_exact<std::string>().value_or("");
        if (user.user.empty()) throw TomlError(item, "users: expected a name in quotes");
        add(user, item, {item.source().begin.line, {}});
      }
      return;
    }
    if (!users.is_table())
      throw TomlError(users, R"(users: expected a list such as ["ann", "bob"])");
    each_named_table(users, "accounts." + toml_key(user.account) + ".users",
                     [&](const std::string& name, const toml::node& node) {
                       user.user = name;
                       read_record(user, node);
                     });
  }

  void read_limits(const toml::node& all) {
    const auto read_user = [this](const std::string& name, const toml::node& node) {
      if (name == "*") throw TomlError(node, "invalid user name; use [limits.all_users]");
      read_record(LimitControl{name, {}, 0}, node);
    };
    for (const auto& [name, node] : entries_of(as_table(all, "[limits.each_user]"))) {
      if (name == "each_user" || name == "all_users")
        read_record(LimitControl{name == "all_users" ? "*" : "", {}, 0}, *node);
      else if (name == "users")
        each_named_table(*node, "limits.users", read_user);
      else
        throw TomlError(*node, absl::StrCat("[limits] has no key '", name,
                                            "'; use [limits.each_user], [limits.all_users] or "
                                            "[limits.users.NAME]"));
    }
  }

  void read_slurm_release(const toml::node& node) {
    const std::optional<std::string> name = node.value_exact<std::string>();
    if (!name)
      throw TomlError(node, R"(slurm_release: expected a release in quotes, like "24.11")");
    if (const absl::Status known = slurm::release_named(*name).status(); !known.ok())
      throw TomlError(node, absl::StrCat("slurm_release: ", known.message()));
    file_->configuration.slurm_release = *name;
  }

  void read_cluster_name(const toml::node& node) {
    const std::string name = node.value_exact<std::string>().value_or("");
    if (!is_cluster_name(name))
      throw TomlError(node, code::kInvalidClusterName(kMaxClusterNameBytes).text());
    file_->configuration.cluster_name = name;
  }

  void read_access_table(const toml::node& node) {
    AccessPolicy policy;
    ConfigFile::Lines& lines = file_->lines[kAccessTable];
    lines.table = node.source().begin.line;
    for (const auto& [name, value] : entries_of(as_table(node, kAccessHeader))) {
      read_key(keys_of(&policy), kAccessHeader, name, *value);
      if (const CodedText why = authz::check_policy(policy); !why.empty())
        throw TomlError(*value, absl::StrCat(name, ": ", why.text()));
      lines.keys[name] = value->source().begin.line;
    }
    file_->configuration.access = authz::changed_policy({}, policy, {});  // sorts the lists
  }

  void read_scheduling(const toml::node& node) {
    Scheduling settings = default_scheduling();
    for (const auto& [name, value] : entries_of(as_table(node, kSchedulingHeader)))
      read_key(keys_of(&settings), kSchedulingHeader, name, *value);
    if (const CodedText why = check_scheduling(settings); !why.empty())
      throw TomlError(node, why.text());
    file_->configuration.scheduling = std::move(settings);
  }

  void read_host_weights(const toml::node& node) {
    file_->lines[kHostWeightsTable].table = node.source().begin.line;
    std::vector<HostWeight> lists;
    for (const auto& [hosts, value] : entries_of(as_table(node, kHostWeightsHeader))) {
      const int64_t weight = value->value_exact<int64_t>().value_or(0);
      if (weight < 1 || weight > UINT32_MAX)
        throw TomlError(*value, absl::StrCat(hosts, ": expected a weight from 1 to ", UINT32_MAX));
      lists.push_back({hosts, static_cast<uint32_t>(weight)});
    }
    HostWeights weights;
    if (const CodedText why = weights.change(lists); !why.empty())
      throw TomlError(node, why.text());
    file_->configuration.host_weights = weights.lists();
  }

  void read_undefined(const toml::node& node) {
    for (const auto& [name, value] : entries_of(as_table(node, kUndefinedHeader)))
      read_key(keys_of(&file_->undefined), kUndefinedHeader, name, *value);
  }

  ConfigFile* const file_;
};

bool is_valid_toml(const std::string& text) {
  try {
    parse_toml(text);
    return true;
  } catch (const TomlError&) {
    return false;
  }
}

}  // namespace

std::string ConfigFile::where(const std::string& record, const std::string& key) const {
  const auto found = lines.find(record);
  if (found == lines.end()) return path;
  return absl::StrCat(path, ":",
                      has_key(record, key) ? found->second.keys.at(key) : found->second.table);
}

bool ConfigFile::has_key(const std::string& record, const std::string& key) const {
  const auto found = lines.find(record);
  return found != lines.end() && found->second.keys.count(key) != 0;
}

absl::StatusOr<ConfigFile> read_config_file(const std::string& path, std::string_view text) {
  constexpr size_t kMaxMessageBytes = 500;
  ConfigFile file;
  file.path = path;
  try {
    ConfigReader(&file).read(parse_toml(text));
  } catch (const TomlError& error) {
    const std::string what = error.what();
    return absl::InvalidArgumentError(absl::StrCat(path, ":", error.line(), ": ",
                                                   printable(what.substr(0, kMaxMessageBytes)),
                                                   what.size() > kMaxMessageBytes ? "..." : ""));
  }
  return file;
}

absl::StatusOr<std::string> write_config_file(const Configuration& configuration) {
  std::string text;
  absl::Status status;
  if (!configuration.cluster_name.empty())
    absl::StrAppend(&text, "cluster_name = \"", configuration.cluster_name, "\"\n");
  if (!configuration.slurm_release.empty())
    absl::StrAppend(&text, "slurm_release = \"", configuration.slurm_release, "\"\n");
  const auto add_table = [&](const std::string& name, const std::string& header,
                             const WrittenKeys& keys) {
    std::string table = header + "\n";
    for (const auto& [key, value] : keys) absl::StrAppend(&table, key, " = ", value, "\n");
    if (!is_valid_toml(table))
      status.Update(absl::FailedPreconditionError(
          absl::StrCat("cannot export ", printable(name),
                       ": it contains text that is not UTF-8; change or remove it first")));
    absl::StrAppend(&text, text.empty() ? "" : "\n", table);
  };
  if (!configuration.access.empty())
    add_table(kAccessHeader, kAccessHeader, written_keys(configuration.access.get()));
  if (!configuration.scheduling.empty())
    add_table(kSchedulingKey, kSchedulingHeader, written_keys(configuration.scheduling.get()));
  each_record(configuration, [&](const auto& record) {
    add_table(record_key(record), header_of(record), written_keys(record));
  });
  if (!configuration.host_weights.empty())
    add_table(kHostWeightsHeader, kHostWeightsHeader, written_weights(configuration.host_weights));
  if (!status.ok()) return status;
  const WrittenKeys undefined = written_keys(undefined_names(configuration));
  if (!undefined.empty()) absl::StrAppend(&text, "\n", kUndefinedHeader, "\n");
  for (const auto& [key, value] : undefined) absl::StrAppend(&text, key, " = ", value, "\n");
  return text;
}

}  // namespace xce::cli
