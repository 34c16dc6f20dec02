#include "cli/commands/config/plan.h"

#include <algorithm>
#include <cmath>
#include <iterator>
#include <map>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "common/base/status_macros.h"
#include "model/accounting/inheritance.h"
#include "model/configuration/pool_rules.h"
#include "model/configuration/records.h"
#include "model/configuration/scheduling.h"
#include "model/text/words.h"
#include "model/types/reservation.h"
#include "model/types/size.h"

namespace xce::cli {
namespace {

template <typename Record, typename Predicate>
void erase_records(std::vector<Record>* records, const Predicate& predicate) {
  records->erase(std::remove_if(records->begin(), records->end(), predicate), records->end());
}

template <typename Record>
std::map<std::string, const Record*> by_key(const std::vector<Record>& records) {
  std::map<std::string, const Record*> index;
  for (const Record& record : records) index[record_key(record)] = &record;
  return index;
}

std::vector<Topology> topology_records(const Configuration& configuration) {
  return std::vector<Topology>(configuration.topology.empty() ? 0 : 1, configuration.topology);
}

WrittenKeys without(const WrittenKeys& keys, const WrittenKeys& others) {
  WrittenKeys rest;
  std::copy_if(keys.begin(), keys.end(), std::back_inserter(rest), [&others](const auto& key) {
    return std::find(others.begin(), others.end(), key) == others.end();
  });
  return rest;
}

// Builds the configuration that the cluster will have, and compares it with the current one.
class ConfigPlanner {
 public:
  ConfigPlanner(const ConfigPage& cluster, const ConfigFile& file, bool prune, bool prune_users,
                int64_t now_ms)
      : cluster_(cluster.configuration),
        file_(file),
        prune_(prune),
        prune_users_(prune_users),
        now_ms_(now_ms),
        current_(exported_part(cluster.configuration, now_ms)),
        wanted_(file.configuration) {
    plan_.change.base_digest = cluster.digest;
  }

  absl::StatusOr<ConfigPlan> run() {
    RETURN_IF_ERROR(complete_reservations());
    RETURN_IF_ERROR(check_pools());
    complete_licenses();
    complete_coordinators();
    drop_built_in_limits();
    wanted_ = exported_part(std::move(wanted_), now_ms_);
    if (!prune_) keep_other_records();
    RETURN_IF_ERROR(choose_default_queue());
    RETURN_IF_ERROR(choose_default_accounts());
    compare_text("cluster_name", &Configuration::cluster_name);
    compare_text("slurm_release", &Configuration::slurm_release);
    compare_access();
    compare_scheduling();
    compare_host_weights();
    each_record_list([this](auto list) { compare(current_.*list, wanted_.*list); });
    compare(topology_records(current_), topology_records(wanted_));
    RETURN_IF_ERROR(check_references());
    RETURN_IF_ERROR(check_names());
    return std::move(plan_);
  }

 private:
  template <typename... Parts>
  absl::Status error(const std::string& record, const std::string& key,
                     const Parts&... message) const {
    return absl::InvalidArgumentError(
        absl::StrCat(file_.where(record, key), ": ", printable(absl::StrCat(message...))));
  }
  bool in_file(const std::string& record) const { return file_.lines.count(record) != 0; }

  absl::Status complete_reservations() {
    const auto current = by_key(current_.reservations);
    for (Reservation& reservation : wanted_.reservations) {
      const std::string key = record_key(reservation);
      const char* const hosts = reservation.host_count != 0 ? "host_count"
                                : reservation.all_hosts     ? "all_hosts"
                                                            : "hosts";
      if (reservation.host_count != 0 && file_.has_key(key, "hosts"))
        return error(key, "hosts", key, " has either hosts or a host_count");
      for (const char* required : {hosts, "end"})
        if (!file_.has_key(key, required)) return error(key, "", key, " needs the key ", required);
      const auto old = current.find(key);
      if (reservation.start_ms == 0)
        reservation.start_ms = old == current.end() ? now_ms_ : old->second->start_ms;
      if (file_.has_key(key, "start") && reservation.end_ms <= reservation.start_ms)
        return error(key, "end", "a reservation must end after its start");
      if (!Timetable(reservation).is_over(now_ms_)) continue;
      if (old != current.end() && !prune_)
        return error(key, "end", "this end is in the past; to remove ", key, ", use --prune");
      plan_.notes.push_back(absl::StrCat(file_.where(key), ": skipped ", key, ", which has ended"));
    }
    return absl::OkStatus();
  }

  absl::Status check_pools() const {
    for (const Pool& pool : wanted_.pools) {
      const std::string key = record_key(pool);
      for (const char* required : {"provider", "cpus", "max"})
        if (!file_.has_key(key, required)) return error(key, "", key, " needs the key ", required);
      if (const CodedText why = check_pool(pool); !why.empty())
        return error(key, "", key, ": ", why.text());
    }
    return absl::OkStatus();
  }

  // The scheduler's license program maintains `elsewhere`.
  void complete_licenses() {
    const auto current = by_key(current_.licenses);
    for (License& license : wanted_.licenses)
      if (const auto old = current.find(record_key(license));
          old != current.end() && !file_.has_key(old->first, "elsewhere"))
        license.elsewhere = old->second->elsewhere;
  }

  // As with [access], a file takes a role away only if it has the key.
  void complete_coordinators() {
    constexpr char kKey[] = "coordinators";
    const auto current = by_key(current_.associations);
    for (Association& account : wanted_.associations) {
      const auto old = current.find(record_key(account));
      if (old == current.end() || old->second->coordinators.empty() ||
          file_.has_key(old->first, kKey))
        continue;
      account.coordinators = old->second->coordinators;
      plan_.notes.push_back(absl::StrCat(file_.where(old->first), ": ", old->first,
                                         " keeps its coordinators; to remove them, write ", kKey,
                                         " = []"));
    }
  }

  // The cluster reports a shared limit that has its built-in value as not set.
  void drop_built_in_limits() {
    const auto reported = by_key(cluster_.limits);
    for (LimitControl& limits : wanted_.limits) {
      const auto old = reported.find(record_key(limits));
      if (old == reported.end() || !(limits.user.empty() || limits.user == "*")) continue;
      std::vector<uint64_t> values;
      each_field(old->second->limits,
                 [&](const char*, uint64_t value) { values.push_back(value); });
      size_t i = 0;
      each_field(limits.limits, [&](const char*, uint64_t value) {
        const uint32_t bit = 1U << i;
        if (value == values[i++] && (old->second->mask & bit) == 0) limits.mask &= ~bit;
      });
    }
  }

  template <typename Record>
  bool is_user_of_listed_account(const Record& /*record*/) const {
    return false;
  }
  bool is_user_of_listed_account(const Association& record) const {
    return !record.user.empty() && in_file(association_key(record.account));
  }

  void keep_other_records() {
    std::vector<std::string> users;
    each_record(current_, [&](const auto& record) {
      const std::string key = record_key(record);
      if (in_file(key) || (prune_users_ && is_user_of_listed_account(record))) return;
      if (is_user_of_listed_account(record)) users.push_back(key);
      add_record(record, &wanted_);
      plan_.kept.push_back(key);
    });
    if (users.empty()) return;
    plan_.notes.push_back(absl::StrCat(
        count_words(users.size(), "user of the file's accounts is not listed but keeps",
                    "users of the file's accounts are not listed but keep"),
        " access (", users[0], users.size() > 1 ? ", ..." : "",
        "); use --prune-users to remove them"));
  }

  // Makes one of `candidates` the default: the one that the file marks, or else `current`. Returns
  // false if there is neither.
  template <typename Record>
  absl::StatusOr<bool> choose_default(const std::vector<Record*>& candidates,
                                      const std::string& current) {
    Record *marked = nullptr, *previous = nullptr;
    for (Record* const record : candidates) {
      const std::string key = record_key(*record);
      const bool is_stated = file_.has_key(key, "default");
      if (key == current && !is_stated) previous = record;
      if (std::exchange(record->is_default, false) && is_stated) {
        if (marked != nullptr)
          return error(key, "default", record_key(*marked), " is already the default");
        marked = record;
      }
    }
    Record* const chosen = marked != nullptr ? marked : previous;
    if (chosen != nullptr) chosen->is_default = true;
    return chosen != nullptr;
  }

  absl::Status choose_default_queue() {
    std::string current;
    for (const Queue& queue : current_.queues)
      if (queue.is_default) current = record_key(queue);
    std::vector<Queue*> queues;
    queues.reserve(wanted_.queues.size());
    for (Queue& queue : wanted_.queues) queues.push_back(&queue);
    ASSIGN_OR_RETURN(const bool chosen, choose_default(queues, current));
    if (chosen) return absl::OkStatus();
    return error(current, "default",
                 "the cluster would have no default queue; give one queue default = true");
  }

  absl::Status choose_default_accounts() {
    std::map<std::string, std::string> current;
    for (const Association& association : current_.associations)
      if (association.is_default) current[association.user] = record_key(association);
    std::map<std::string, std::vector<Association*>> by_user;
    for (Association& association : wanted_.associations)
      if (!association.user.empty()) by_user[association.user].push_back(&association);
    for (const auto& [user, accounts] : by_user) {
      ASSIGN_OR_RETURN(const bool chosen, choose_default(accounts, current[user]));
      if (chosen) continue;
      const auto first = std::find_if(accounts.begin(), accounts.end(), [this](const auto* one) {
        return !file_.has_key(record_key(*one), "default");
      });
      if (first == accounts.end())
        return error(record_key(*accounts[0]), "default", "user ", user,
                     " needs a default account");
      (*first)->is_default = true;
    }
    return absl::OkStatus();
  }

  // A file without this key leaves it unchanged, even with --prune.
  void compare_text(const char* key, std::string Configuration::*text) {
    const std::string &now = current_.*text, &wanted = wanted_.*text;
    if (wanted.empty() || wanted == now) return;
    const auto keys_with = [key](const std::string& value) {
      return value.empty() ? WrittenKeys() : WrittenKeys{{key, absl::StrCat("\"", value, "\"")}};
    };
    plan_.differences.push_back(
        {ConfigDifference::kChange, key, "", keys_with(now), keys_with(wanted)});
    plan_.change.put.*text = wanted;
  }

  void compare_access() {
    const AccessPolicy& current = current_.access.get();
    AccessPolicy wanted = current, added, removed;
    for (const auto& [key, list] : kAccessKeys) {
      if (file_.has_key(kAccessTable, key)) wanted.*list = wanted_.access.get().*list;
      absl::c_set_difference(wanted.*list, current.*list, std::back_inserter(added.*list));
      absl::c_set_difference(current.*list, wanted.*list, std::back_inserter(removed.*list));
    }
    if (added.empty() && removed.empty()) return;
    plan_.change.put.access = std::move(added);
    plan_.change.remove.access = std::move(removed);
    const WrittenKeys before = written_keys(current), after = written_keys(wanted);
    plan_.differences.push_back({ConfigDifference::kChange, kAccessTable, kAccessHeader,
                                 without(before, after), without(after, before)});
  }

  void compare_scheduling() {
    if (wanted_.scheduling.empty()) return;
    const bool is_new = current_.scheduling.empty();
    const WrittenKeys before = is_new ? WrittenKeys() : written_keys(current_.scheduling.get());
    const WrittenKeys after = written_keys(wanted_.scheduling.get());
    if (!is_new && before == after) return;
    plan_.change.put.scheduling = wanted_.scheduling;
    plan_.differences.push_back({is_new ? ConfigDifference::kAdd : ConfigDifference::kChange,
                                 kSchedulingKey, kSchedulingHeader, without(before, after),
                                 without(after, before)});
  }

  // The table replaces all weights. Without it, only --prune removes them.
  void compare_host_weights() {
    const WrittenKeys before = written_weights(current_.host_weights);
    const WrittenKeys after = written_weights(wanted_.host_weights);
    if (before == after || (!in_file(kHostWeightsTable) && !prune_)) return;
    plan_.change.remove.host_weights = current_.host_weights;
    plan_.change.put.host_weights = wanted_.host_weights;
    plan_.differences.push_back({ConfigDifference::kChange, kHostWeightsTable, kHostWeightsHeader,
                                 without(before, after), without(after, before)});
  }

  template <typename Record>
  void compare(const std::vector<Record>& current, const std::vector<Record>& wanted) {
    auto unmatched = by_key(current);
    for (const Record& record : wanted) {
      const std::string key = record_key(record);
      const auto old = unmatched.extract(key);
      const WrittenKeys before = old ? written_keys(*old.mapped()) : WrittenKeys();
      const WrittenKeys after = written_keys(record);
      if (old && before == after) continue;
      add_record(record, &plan_.change.put);
      plan_.differences.push_back({old ? ConfigDifference::kChange : ConfigDifference::kAdd, key,
                                   header_of(record), without(before, after),
                                   without(after, before)});
    }
    for (const auto& [key, record] : unmatched) {
      add_record(*record, &plan_.change.remove);
      plan_.differences.push_back(
          {ConfigDifference::kRemove, key, header_of(*record), written_keys(*record), {}});
    }
  }

  // The controllers check this too, but cannot name the key or a record that does not change.
  absl::Status check_references() const {
    std::set<std::string> existing, removed, changed;
    each_record(wanted_, [&](const auto& record) { existing.insert(record_key(record)); });
    for (const ConfigDifference& difference : plan_.differences)
      (difference.kind == ConfigDifference::kRemove ? removed : changed).insert(difference.record);
    absl::Status status;
    each_record(wanted_, [&](const auto& record) {
      const std::string key = record_key(record);
      for (const Reference& reference : references_of(record)) {
        if (removed.count(reference.key) != 0)
          status.Update(error(key, reference.field, key, " needs ", reference.key,
                              ", which is not in the file and would be removed"));
        if (existing.count(reference.key) == 0 && changed.count(key) != 0)
          status.Update(error(key, reference.field, key, " needs ", reference.key,
                              ", which is neither in the file nor in the cluster"));
      }
    });
    return status;
  }

  // A rule that already names something undefined in the cluster may continue to do so.
  absl::Status check_names() const {
    std::set<std::string> allowed;
    for (const auto list :
         {&UndefinedNames::accounts, &UndefinedNames::qos, &UndefinedNames::queues})
      for (const std::string& name : file_.undefined.*list)
        allowed.insert(key_for_name(list, name));
    for (const UndefinedUse& use : undefined_uses(current_)) allowed.insert(use.missing);
    for (const UndefinedUse& use : undefined_uses(wanted_))
      if (allowed.count(use.missing) == 0)
        return error(use.record, use.key, use.key, " names ", use.missing, ", which is ",
                     prune_ ? "not in the file" : "neither in the file nor in the cluster",
                     "; correct the name, define it, or list it in the table [undefined]");
    return absl::OkStatus();
  }

  const Configuration& cluster_;
  const ConfigFile& file_;
  const bool prune_, prune_users_;
  const int64_t now_ms_;
  const Configuration current_;
  Configuration wanted_;
  ConfigPlan plan_;
};

}  // namespace

Configuration exported_part(Configuration configuration, int64_t now_ms) {
  erase_records(&configuration.reservations,
                [now_ms](const Reservation& one) { return Timetable(one).is_over(now_ms); });
  erase_records(&configuration.limits, [](const LimitControl& limits) { return limits.mask == 0; });
  for (Reservation& one : configuration.reservations)
    if (one.host_count != 0) one.hosts.clear();  // the controllers choose them
  return configuration;
}

absl::StatusOr<ConfigPlan> plan_config_change(const ConfigPage& cluster, const ConfigFile& file,
                                              bool prune, int64_t now_ms, bool prune_users) {
  return ConfigPlanner(cluster, file, prune, prune_users, now_ms).run();
}

absl::Status check_change_size(const ConfigFile& file, const ConfigChange& change) {
  constexpr size_t kMaxChangeMiB = 3;
  const size_t bytes = encoded_bytes(change.put) + encoded_bytes(change.remove);
  if (bytes <= kMaxChangeMiB << 20) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrFormat(
      "%s: the changed records take %.1f MiB, but one apply is limited to %d MiB; nothing was "
      "changed. Apply parts of the file without --prune first, and then the whole file",
      file.path, std::ceil(10.0 * static_cast<double>(bytes) / (1 << 20)) / 10, kMaxChangeMiB));
}

std::string differences_text(const std::vector<ConfigDifference>& differences) {
  constexpr const char* kSigns[] = {"+", " ", "-"};  // by ConfigDifference::Kind
  std::string text;
  for (const ConfigDifference& difference : differences) {
    if (!difference.header.empty())
      absl::StrAppend(&text, kSigns[difference.kind], printable(difference.header), "\n");
    for (const auto& [key, value] : difference.before)
      absl::StrAppend(&text, "-", key, " = ", printable(value), "\n");
    for (const auto& [key, value] : difference.after)
      absl::StrAppend(&text, "+", key, " = ", printable(value), "\n");
  }
  return text;
}

std::string record_at(const ConfigChange& change, uint32_t position) {
  std::string key;
  uint32_t seen = 0;
  each_record(change.put, [&](const auto& record) {
    if (++seen == position) key = record_key(record);
  });
  return key;
}

}  // namespace xce::cli
