#include "cli/commands/config/keys.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "model/configuration/scheduling.h"
#include "model/types/rack_rules.h"

namespace xce::cli {
namespace {

std::vector<ConfigKey> keys_for(const RecordSettings& settings,
                                SettingScope scope = SettingScope::kAll) {
  std::vector<ConfigKey> keys;
  for (const RecordSetting& setting : settings)
    if (setting.scope == SettingScope::kAll || setting.scope == scope)
      keys.push_back({setting.key, setting_value(setting)});
  return keys;
}

std::string table_header(const std::string& parent, const std::string& name) {
  return absl::StrCat("[", parent, ".", toml_key(name), "]");
}

}  // namespace

std::vector<ConfigKey> keys_of(Queue* queue) { return keys_for(settings_of(queue)); }
std::vector<ConfigKey> keys_of(Qos* qos) { return keys_for(settings_of(qos)); }
std::vector<ConfigKey> keys_of(License* license) { return keys_for(settings_of(license)); }
std::vector<ConfigKey> keys_of(Reservation* reservation) {
  return keys_for(settings_of(reservation));
}
std::vector<ConfigKey> keys_of(Association* association) {
  return keys_for(settings_of(association),
                  association->user.empty() ? SettingScope::kAccounts : SettingScope::kUsers);
}

std::vector<ConfigKey> keys_of(LimitControl* limits) {
  // In the order of the bits of LimitControl::mask.
  constexpr std::pair<const char*, uint64_t Limits::*> kLimitKeys[] = {
      {"jobs", &Limits::jobs},         {"bytes", &Limits::bytes},
      {"sessions", &Limits::sessions}, {"connections", &Limits::connections},
      {"watches", &Limits::watches},   {"requests", &Limits::requests_per_s}};
  std::vector<ConfigKey> keys;
  for (const auto& [name, field] : kLimitKeys)
    keys.push_back({name, user_limit_value(limits, field, 1U << keys.size())});
  return keys;
}

// These keys only read. written_keys() has an overload for a topology.
std::vector<ConfigKey> keys_of(Topology* topology) {
  const auto read_sizes = [topology](const toml::node& node) {
    if (!node.is_array()) throw TomlError(node, "expected a list of numbers, such as [18, 72]");
    for (const toml::node& item : *node.as_array())
      count_value(&topology->block_sizes.emplace_back()).read(item);
  };
  const auto read_racks = [topology](const toml::node& node) {
    if (!node.is_table()) throw TomlError(node, R"(expected racks."LOCATION" = "HOSTS")");
    for (const auto& [location, hosts] : entries_of(*node.as_table())) {
      topology->racks.push_back({location, ""});
      host_pattern_value(&topology->racks.back().hosts).read(*hosts);
    }
  };
  return {{"block_sizes", {nullptr, read_sizes}}, {"racks", {nullptr, read_racks}}};
}

WrittenKeys written_keys(const Topology& topology) {
  WrittenKeys written;
  if (!topology.block_sizes.empty())
    written.emplace_back("block_sizes", "[" + absl::StrJoin(topology.block_sizes, ", ") + "]");
  std::vector<Rack> racks = topology.racks;
  std::sort(racks.begin(), racks.end(), [](const Rack& a, const Rack& b) {
    return precedes_in_network(a.location, b.location);
  });
  for (const Rack& rack : racks)
    written.emplace_back("racks." + toml_key(rack.location), toml_string(rack.hosts));
  return written;
}

std::vector<ConfigKey> keys_of(Pool* pool) {
  std::vector<ConfigKey> keys = keys_for(settings_of(pool));
  for (ConfigKey& key : keys)
    if (key.name == "max")  // required, so it is also written if it is 0
      key.value.write = [pool] { return absl::StrCat(pool->max_hosts); };
  return keys;
}

WrittenKeys written_keys(Pool pool) {
  WrittenKeys written = written_keys<Pool>(pool);
  std::sort(pool.settings.begin(), pool.settings.end());
  for (const std::string& setting : pool.settings) {
    const size_t equals = setting.find('=');
    written.emplace_back("settings." + toml_key(setting.substr(0, equals)),
                         toml_string(setting.substr(equals + 1)));
  }
  return written;
}

// A duration may also be 0, as in the scheduler's flags.
std::vector<ConfigKey> keys_of(Scheduling* settings) {
  std::vector<ConfigKey> keys;
  for (const RecordSetting& setting : settings_of(settings)) {
    ConfigValue value = setting_value(setting);
    if (setting.type == SettingType::kDuration) {
      value.read = [read = value.read, field = setting.value<uint32_t>()](const toml::node& node) {
        *field = 0;
        if (node.value_exact<int64_t>() != 0) read(node);
      };
    }
    keys.push_back({setting.key, std::move(value)});
  }
  return keys;
}

WrittenKeys written_keys(Scheduling settings) {
  Scheduling defaults = default_scheduling();
  const std::vector<ConfigKey> keys = keys_of(&settings), usual = keys_of(&defaults);
  WrittenKeys written;
  for (size_t i = 0; i < keys.size(); ++i) {
    const std::string value = keys[i].value.write();
    if (value != usual[i].value.write())
      written.emplace_back(keys[i].name, value.empty() ? R"("none")" : value);  // a duration
  }
  return written;
}

std::vector<ConfigKey> keys_of(UndefinedNames* names) {
  return {{"accounts", names_value(&names->accounts)},
          {"qos", names_value(&names->qos)},
          {"queues", names_value(&names->queues)}};
}

std::vector<ConfigKey> keys_of(AccessPolicy* policy) {
  std::vector<ConfigKey> keys;
  for (const AccessKey& key : kAccessKeys)
    keys.push_back({key.name, names_value(&(policy->*key.list))});
  return keys;
}

WrittenKeys written_keys(AccessPolicy policy) {
  WrittenKeys written;
  for (const ConfigKey& key : keys_of(&policy)) {
    const std::string value = key.value.write();
    // Otherwise, applying an earlier export would unblock those who were blocked since.
    if (value.empty() && key.name == "blocked_users") continue;
    written.emplace_back(key.name, value.empty() ? "[]" : value);
  }
  return written;
}

WrittenKeys written_weights(const std::vector<HostWeight>& weights) {
  WrittenKeys written;
  for (const HostWeight& list : weights)
    written.emplace_back(toml_key(list.hosts), absl::StrCat(list.weight));
  return written;
}

std::string header_of(const Queue& queue) { return table_header("queues", queue.name); }
std::string header_of(const Association& association) {
  if (association.user.empty()) return table_header("accounts", association.account);
  return table_header("accounts." + toml_key(association.account) + ".users", association.user);
}
std::string header_of(const Qos& qos) { return table_header("qos", qos.name); }
std::string header_of(const License& license) { return table_header("licenses", license.name); }
std::string header_of(const LimitControl& limits) {
  if (limits.user.empty()) return table_header("limits", "each_user");
  if (limits.user == "*") return table_header("limits", "all_users");
  return table_header("limits.users", limits.user);
}
std::string header_of(const Reservation& reservation) {
  return table_header("reservations", reservation.name);
}
std::string header_of(const Topology& /*topology*/) { return "[topology]"; }
std::string header_of(const Pool& pool) { return table_header("pools", pool.name); }

}  // namespace xce::cli
