#include "frontend/review/changed_values.h"

#include <map>
#include <optional>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/time/time.h"
#include "frontend/text/labels.h"
#include "model/configuration/records.h"
#include "model/settings/setting_syntax.h"
#include "model/text/words.h"
#include "model/types/cluster_name.h"
#include "model/types/host_names.h"
#include "model/types/reservation.h"

namespace xce::cli {
namespace {

// Each key with its value. All records of one kind have the same keys, in the same order.
using ShownValues = std::vector<std::pair<std::string, std::string>>;

// The text of a field, or "" if it is not set.
struct FieldText {
  SettingType type = SettingType::kText;

  std::string operator()(const bool* value) const { return *value ? "yes" : "no"; }
  std::string operator()(const int32_t* value) const { return absl::StrCat(*value); }
  std::string operator()(const uint32_t* value) const { return amount(*value); }
  std::string operator()(const uint64_t* value) const { return amount(*value); }
  std::string operator()(const int64_t* time_ms) const {
    if (*time_ms == 0) return "";
    return absl::FormatTime("%Y-%m-%d %H:%M:%S", absl::FromUnixMillis(*time_ms),
                            absl::LocalTimeZone());
  }
  std::string operator()(const std::string* value) const { return *value; }
  std::string operator()(const std::vector<std::string>* names) const {
    return type == SettingType::kHostList ? fold(*names) : absl::StrJoin(*names, ",");
  }
  std::string operator()(const Repetition* value) const { return name_of(*value); }
  std::string operator()(const std::vector<Gres>* gres) const { return gres_words(*gres); }
  std::string operator()(const std::vector<TimeBudget>* budgets) const {
    return absl::StrJoin(*budgets, ",", [](std::string* out, const TimeBudget& budget) {
      absl::StrAppendFormat(out, "%s=%.10g", budget.resource,
                            static_cast<double>(budget.minutes) / 60);
    });
  }
  std::string operator()(const std::vector<QueueQuota>* entries) const {
    return absl::StrJoin(*entries, ",", [](std::string* out, QueueQuota entry) {
      std::vector<std::string> limits;
      for (const RecordSetting& setting : settings_of(&entry)) {
        const std::string text = FieldText{setting.type}(std::get<QuotaLimit>(setting.field));
        if (!text.empty()) limits.push_back(absl::StrCat(setting.key, "=", text));
      }
      absl::StrAppend(out, entry.queue, ":",
                      limits.empty() ? "unlimited" : absl::StrJoin(limits, ","));
    });
  }
  std::string operator()(const std::vector<Dependency>* dependencies) const {
    return absl::StrJoin(*dependencies, ",", [](std::string* out, const Dependency& one) {
      absl::StrAppend(out, name_of(one.kind), one.job == 0 ? "" : absl::StrCat(":", one.job));
    });
  }
  std::string operator()(QuotaLimit limit) const {
    const std::optional<uint32_t> value = quota_limit(*limit.quota, limit.field);
    return value == 0U ? "zero" : amount(value.value_or(0));
  }
  std::string operator()(const Association* of) const {
    return of->parent_shares ? "parent" : absl::StrCat(of->shares == 0 ? 1 : of->shares);
  }
  std::string operator()(const Queue* of) const {
    return of->requeue ? "yes" : of->no_requeue ? "no" : "";
  }
  template <typename Value>
  std::string operator()(const Rare<Value>* value) const {
    return (*this)(&value->get());
  }

  std::string amount(uint64_t value) const {
    if (value == 0 && type != SettingType::kCount) return "";
    switch (type) {
      case SettingType::kTimeLimit:
      case SettingType::kTimeQuota:
      case SettingType::kDuration:
      case SettingType::kTimeout: return typed_duration(value);
      case SettingType::kMemory:
      case SettingType::kMemoryLimit:
      case SettingType::kHostMemory: return exact_memory_words(value);
      case SettingType::kPrice:
      case SettingType::kSpendingLimit:
        return absl::StrFormat("%.13g", static_cast<double>(value) / 1e6);
      default: return absl::StrCat(value);
    }
  }
};

std::string or_reset_word(std::string text, SettingType type) {
  if (!text.empty()) return text;
  const std::string word = syntax_of(type).reset_word;
  return word.empty() ? "none" : word;
}

template <typename Record>
ShownValues shown_values(Record record) {
  ShownValues values;
  for (const RecordSetting& setting : settings_of(&record)) {
    values.emplace_back(
        setting.key,
        or_reset_word(std::visit(FieldText{setting.type}, setting.field), setting.type));
  }
  return values;
}

ShownValues shown_values(const LimitControl& record) {
  ShownValues values;
  each_field(record.limits, [&](const char* name, uint64_t limit) {
    const bool is_set = (record.mask & (1U << values.size())) != 0;
    const std::string text = limit == 0 ? "unlimited" : absl::StrCat(limit);
    values.emplace_back(name, is_set ? text : "default");
  });
  return values;
}

ShownValues shown_values(const AccessPolicy& policy) {
  const auto text = [](const std::vector<std::string>& names) {
    return or_reset_word(absl::StrJoin(names, ","), SettingType::kOptionalNames);
  };
  return {{"administrators", text(policy.administrators)},
          {"operators", text(policy.operators)},
          {"private_data", text(policy.private_data)},
          {"blocked_users", text(policy.blocked_users)}};
}

std::string or_none(const std::string& text) { return or_reset_word(text, SettingType::kText); }

ShownValues shown_values(const Host& host) {
  return {{"drained", host.drained ? "yes" : "no"}, {"reason", or_none(host.drain_reason)}};
}

ShownValues cluster_values(const Configuration& all) {
  const auto append_weight = [](std::string* out, const HostWeight& list) {
    absl::StrAppend(out, list.hosts, "=", list.weight);
  };
  return {{"slurm_release", all.slurm_release.empty() ? "default" : all.slurm_release},
          {"cluster_name", cluster_name_of(all.cluster_name)},
          {"host_weights", or_none(absl::StrJoin(all.host_weights, " ", append_weight))},
          {"block_sizes", or_none(absl::StrJoin(all.topology->block_sizes, ","))}};
}

// The type of setting that is written like this field of a job.
SettingType type_of_job_field(JobChange field) {
  switch (field) {
    case JobChange::time_limit_s: return SettingType::kTimeLimit;
    case JobChange::memory_mb:
    case JobChange::memory_per_cpu_mb: return SettingType::kMemory;
    case JobChange::array_limit: return SettingType::kLimit;
    default: return SettingType::kText;
  }
}

ShownValues shown_values(const JobSpec& spec) {
  ShownValues values;
  const auto add = [&values](const char* key, JobChange change, const auto& field) {
    const SettingType type = type_of_job_field(change);
    values.emplace_back(key, or_reset_word(FieldText{type}(&field), type));
  };
#define XCE_ADD_FIELD(member) add(#member, JobChange::member, spec.member);
#define XCE_ADD_OPTION(member) add(#member, JobChange::member, spec.options->member);
  XCE_JOB_CHANGES(XCE_ADD_FIELD, XCE_ADD_OPTION)
#undef XCE_ADD_FIELD
#undef XCE_ADD_OPTION
  return values;
}

void add_differences(const std::string& prefix, const ShownValues& before, const ShownValues& after,
                     std::vector<std::string>* lines) {
  for (size_t i = 0; i < before.size(); ++i) {
    if (before[i] == after[i]) continue;
    lines->push_back(
        absl::StrCat(prefix, before[i].first, " ", before[i].second, " -> ", after[i].second));
  }
}

template <typename Record>
void compare_records(const std::vector<Record>& before, const std::vector<Record>& after,
                     ChangedSettings* changed) {
  std::map<std::string, const Record*> earlier;
  for (const Record& record : before) earlier[record_key(record)] = &record;
  for (const Record& record : after) {
    const std::string key = record_key(record);
    const Record* const old = earlier[key];
    if (old != nullptr && settings_hash(*old) == settings_hash(record)) continue;
    add_record(record, &changed->after);
    if (old == nullptr) continue;
    add_record(*old, &changed->before);
    add_differences(key + ": ", shown_values(*old), shown_values(record), &changed->lines);
  }
}

void compare_racks(const Topology& before, const Topology& after, std::vector<std::string>* lines) {
  std::map<std::string, std::string> old_hosts, new_hosts;  // by location
  for (const Rack& rack : before.racks) {
    old_hosts[rack.location] = rack.hosts;
    new_hosts[rack.location] = "";
  }
  for (const Rack& rack : after.racks) new_hosts[rack.location] = rack.hosts;
  for (const auto& [location, hosts] : new_hosts) {
    add_differences(absl::StrCat("rack ", location, ": "),
                    {{"hosts", or_none(old_hosts[location])}}, {{"hosts", or_none(hosts)}}, lines);
  }
}

}  // namespace

ChangedSettings changed_settings(const Configuration& before, const Configuration& after) {
  ChangedSettings changed;
  each_record_list([&](auto list) { compare_records(before.*list, after.*list, &changed); });
  if (settings_hash(before.access) != settings_hash(after.access)) {
    changed.before.access = before.access;
    changed.after.access = after.access;
    add_differences("access: ", shown_values(before.access.get()), shown_values(after.access.get()),
                    &changed.lines);
  }
  add_differences("cluster: ", cluster_values(before), cluster_values(after), &changed.lines);
  if (!before.topology.empty())
    compare_racks(before.topology.get(), after.topology.get(), &changed.lines);
  return changed;
}

std::vector<std::string> changed_hosts(const std::vector<Host>& before,
                                       const std::vector<Host>& after) {
  std::map<std::string, const Host*> earlier;
  for (const Host& host : before) earlier[host.attrs.name] = &host;
  std::vector<std::string> lines;
  for (const Host& host : after) {
    const Host* const old = earlier[host.attrs.name];
    if (old == nullptr) continue;
    add_differences(absl::StrCat("host ", host.attrs.name, ": "), shown_values(*old),
                    shown_values(host), &lines);
  }
  return lines;
}

std::vector<std::string> changed_request(const JobSpec& before, const JobSpec& after) {
  std::vector<std::string> lines;
  add_differences("", shown_values(before), shown_values(after), &lines);
  return lines;
}

}  // namespace xce::cli
