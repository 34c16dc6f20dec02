#include "cli/commands/config/keys.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "libxce/accounting/budget.h"
#include "libxce/model/rack_rules.h"

namespace xce::cli {
namespace {

constexpr std::pair<const char*, QuotaField> kQuotaKeys[] = {
    {"max_running", &Quota::max_running},     {"max_pending", &Quota::max_pending},
    {"max_submitted", &Quota::max_submitted}, {"max_cpus", &Quota::max_cpus},
    {"max_gpus", &Quota::max_gpus},           {"max_hosts", &Quota::max_hosts},
    {"max_memory_mb", &Quota::max_memory_mb}, {"max_time", &Quota::max_time_s},
    {"max_nodes", &Quota::max_nodes},         {"max_job_cpus", &Quota::max_job_cpus},
    {"max_job_gpus", &Quota::max_job_gpus},   {"max_job_memory_mb", &Quota::max_job_memory_mb}};

void add_quota_keys(Quota* quota, const char* suffix, std::vector<ConfigKey>* keys) {
  for (const auto& [name, field] : kQuotaKeys)
    keys->push_back({absl::StrCat(name, suffix), quota_value(quota, field)});
}

std::string check_billing_weights(const std::string& text) {
  return std::string(BillingWeights::parse(text).status().message());
}

std::string table_header(const std::string& parent, const std::string& name) {
  return absl::StrCat("[", parent, ".", toml_key(name), "]");
}

}  // namespace

std::vector<ConfigKey> keys_of(Queue* queue) {
  return {{"default", flag_value(&queue->is_default)},
          {"open", flag_value(&queue->open, true)},
          {"active", flag_value(&queue->active, true)},
          {"priority", priority_value(&queue->priority)},
          {"priority_factor", count_value(&queue->priority_factor)},
          {"hosts", host_pattern_value(&queue->hosts)},
          {"default_time", time_limit_value(&queue->default_time_s)},
          {"max_time", time_limit_value(&queue->max_time_s)},
          {"max_nodes", limit_value(&queue->max_nodes)},
          {"max_running", limit_value(&queue->max_running)},
          {"max_running_per_user", limit_value(&queue->max_running_per_user)},
          {"max_pending_per_user", limit_value(&queue->max_pending_per_user)},
          {"max_cpus_per_user", limit_value(&queue->max_cpus_per_user)},
          {"memory_per_cpu", memory_value(&queue->default_memory_per_cpu_mb)},
          {"allow_users", names_value(&queue->allowed_users)},
          {"allow_groups", names_value(&queue->allowed_groups)},
          {"allow_accounts", names_value(&queue->allowed_accounts)},
          {"allow_sub_accounts", flag_value(&queue->allow_sub_accounts)},
          {"allow_qos", names_value(&queue->allowed_qos)},
          {"deny_accounts", names_value(&queue->denied_accounts)},
          {"deny_qos", names_value(&queue->denied_qos)},
          {"limits_qos", text_value(&queue->limits_qos)},
          {"billing_weights", checked_text_value(&queue->billing_weights, check_billing_weights)},
          {"preemptible", flag_value(&queue->preemptible)},
          {"min_run_time", duration_value(&queue->min_run_s)},
          {"requeue", flag_value(&queue->requeue)},
          {"grace", duration_value(&queue->grace_s)},
          {"idle_gpu_warn", duration_value(&queue->idle_gpu_warn_s)},
          {"idle_gpu_end", duration_value(&queue->idle_gpu_end_s)}};
}

std::vector<ConfigKey> keys_of(Association* association) {
  const bool is_user = !association->user.empty();
  std::vector<ConfigKey> keys = {is_user
                                     ? ConfigKey{"default", flag_value(&association->is_default)}
                                     : ConfigKey{"parent", text_value(&association->parent)},
                                 {"description", text_value(&association->description)},
                                 {"organization", text_value(&association->organization)},
                                 {"shares", count_value(&association->shares)},
                                 {"parent_shares", flag_value(&association->parent_shares)},
                                 {"qos", names_value(&association->qos)},
                                 {"default_qos", text_value(&association->default_qos)}};
  if (is_user) keys.push_back({"queues", names_value(&association->queues)});
  if (!is_user) {
    keys.push_back({"guaranteed_cpus", count_value(&association->guaranteed_cpus)});
    keys.push_back({"guaranteed_gpus", count_value(&association->guaranteed_gpus)});
  }
  add_quota_keys(&association->quota, "", &keys);
  if (!is_user) add_quota_keys(&association->user_defaults, "_per_user", &keys);
  keys.push_back({"budget", budgets_value(&association->budgets)});
  return keys;
}

std::vector<ConfigKey> keys_of(Qos* qos) {
  std::vector<ConfigKey> keys = {{"description", text_value(&qos->description)},
                                 {"priority", priority_value(&qos->priority)},
                                 {"preempts", names_value(&qos->preempts)},
                                 {"min_run_time", duration_value(&qos->min_run_s)}};
  add_quota_keys(&qos->all, "", &keys);
  add_quota_keys(&qos->each_user, "_per_user", &keys);
  keys.push_back({"budget", budgets_value(&qos->budgets)});
  return keys;
}

std::vector<ConfigKey> keys_of(License* license) {
  return {{"total", count_value(&license->total)}, {"elsewhere", count_value(&license->elsewhere)}};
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

std::vector<ConfigKey> keys_of(Reservation* reservation) {
  return {{"hosts", host_list_value(&reservation->hosts)},
          {"all_hosts", flag_value(&reservation->all_hosts)},
          {"cpus", limit_value(&reservation->cpus)},
          {"start", time_value(&reservation->start_ms)},
          {"end", time_value(&reservation->end_ms)},
          {"repeat", repetition_value(&reservation->repeat)},
          {"utc_offset_s", priority_value(&reservation->utc_offset_s)},
          {"maintenance", flag_value(&reservation->maintenance)},
          {"overlap", flag_value(&reservation->overlap)},
          {"users", names_value(&reservation->users)},
          {"queues", names_value(&reservation->queues)},
          {"accounts", names_value(&reservation->accounts)},
          {"deny_users", names_value(&reservation->denied_users)},
          {"deny_accounts", names_value(&reservation->denied_accounts)},
          {"comment", text_value(&reservation->comment)}};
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
  return {{"provider", text_value(&pool->provider)},
          {"hosts", host_names_value(&pool->hosts)},
          {"cpus", count_value(&pool->cpus)},
          {"memory", host_memory_value(&pool->memory_mb)},
          {"gres", gres_value(&pool->gres)},
          {"features", names_value(&pool->features)},
          {"min", count_value(&pool->min_hosts)},
          {"max",
           {[pool] { return absl::StrCat(pool->max_hosts); },  // required, so also if 0
            count_value(&pool->max_hosts).read}},
          {"spares", count_value(&pool->spares)},
          {"idle", timeout_value(&pool->idle_s)},
          {"join_timeout", timeout_value(&pool->join_timeout_s)},
          {"provider_timeout", timeout_value(&pool->provider_timeout_s)},
          {"list_delay", timeout_value(&pool->list_delay_s)},
          {"price", price_value(&pool->price_micros)},
          {"settings", provider_settings_value(&pool->settings)}};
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

std::vector<ConfigKey> keys_of(UndefinedNames* names) {
  return {{"accounts", names_value(&names->accounts)},
          {"qos", names_value(&names->qos)},
          {"queues", names_value(&names->queues)}};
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
