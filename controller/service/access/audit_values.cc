#include "controller/service/access/audit_values.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>
#include <variant>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "common/base/utf8.h"
#include "controller/state/tables/limit_table.h"
#include "model/json/json.h"
#include "model/wire/redaction.h"

namespace xce::service {
namespace {

constexpr size_t kMaxValueBytes = 4096;
constexpr size_t kMaxValuesBytes = size_t{256} << 10;  // of a line; exceeded by one item

using Fields = std::map<std::string, Json>;  // by path: "quota.max_cpus"

// These follow from other fields, or are counters.
bool is_derived(const std::string& key) {
  return key == "modify_index" || key == "pending" || key == "running" ||
         absl::EndsWith(key, "reason_code") || absl::EndsWith(key, "reason_arguments");
}

// NOLINTNEXTLINE(misc-no-recursion): as deep as the structs of the schema
void flatten(const Json& object, const std::string& prefix, Fields* fields) {
  for (auto it = object.begin(); it != object.end(); ++it) {
    if (prefix.empty() && is_derived(it.key())) continue;
    if (it->is_object()) {
      flatten(*it, absl::StrCat(prefix, it.key(), "."), fields);
    } else if (it.key() == "queue_limits") {  // so that a line has only the limits that changed
      for (const Json& entry : *it) {
        const std::string path = "queue_limits." + entry.at("queue").get<std::string>();
        fields->emplace(path, true);  // even without limits, the queue counts apart
        flatten(entry.at("quota"), path + ".", fields);
      }
    } else {
      fields->emplace(prefix + it.key(), *it);
    }
  }
}

struct FieldsOf {
  Fields fields;

  void operator()(std::monostate /*absent*/) {}
  void operator()(const Limits& limits) {
    for (const state::LimitField& field : state::kLimitFields)
      fields[field.name] = limits.*field.value;
  }
  void operator()(const state::ClusterSettings& settings) {
    fields["administrators"] = settings.access.administrators;
    fields["operators"] = settings.access.operators;
    fields["private_data"] = settings.access.private_data;
    fields["blocked_users"] = settings.access.blocked_users;
    fields["slurm_release"] = settings.slurm_release;
    fields["cluster_name"] = settings.cluster_name;
    fields["default_queue"] = settings.default_queue;
    for (const HostWeight& list : settings.host_weights)
      fields["hosts of weight " + std::to_string(list.weight)] = list.hosts;
  }
  void operator()(const state::UserSettings& settings) {
    fields["default_account"] = settings.default_account;
  }
  void operator()(const state::JobSettings& job) {
    fields["state"] = name_of(job.state);
    fields["desired"] = schema_name(job.desired);
    fields["user_hold"] = job.user_hold;
    fields["admin_hold"] = job.admin_hold;
    fields["admin_suspend"] = job.admin_suspend;
    if (job.spec == nullptr) return;
    Job shown;
    shown.spec = *job.spec;
    remove_private_fields(&shown);
    flatten(json_of(shown.spec), "", &fields);
  }
  template <typename Record>
  void operator()(const Record& record) {
    flatten(json_of(record), "", &fields);
  }
};

Fields fields_of(const state::RecordCopy& record) {
  FieldsOf of;
  std::visit(of, record);
  return std::move(of.fields);
}

const Json& value_in(const Fields& fields, const std::string& path) {
  static const Json* const kNull = new Json();
  const auto found = fields.find(path);
  return found == fields.end() ? *kNull : found->second;
}

bool is_unset(const Json& value) {
  return value.is_string() ? value == "" : value.empty() || value == 0 || value == false;
}

// The items of `list` that `other` lacks.
Json only_in(const Json& list, const Json& other) {
  std::set<std::string> others;
  for (const Json& item : other) others.insert(json_text(item));
  Json only = Json::array();
  for (const Json& item : list) {
    if (others.count(json_text(item)) == 0) only.push_back(item);
  }
  return only;
}

// Long lists are reduced to the removed and added items. What is still too long becomes a text.
std::string old_and_new(const Json& old_value, const Json& new_value) {
  std::string old_text = json_text(old_value);
  std::string new_text = json_text(new_value);
  const bool is_long = std::max(old_text.size(), new_text.size()) > kMaxValueBytes;
  if (is_long && old_value.is_array() && new_value.is_array()) {
    old_text = json_text(only_in(old_value, new_value));
    new_text = json_text(only_in(new_value, old_value));
  }
  for (std::string* const text : {&old_text, &new_text}) {
    if (text->size() > kMaxValueBytes) *text = json_text(utf8::cut(*text, kMaxValueBytes) + "...");
  }
  return absl::StrCat("\"old\":", old_text, ",\"new\":", new_text,
                      is_long ? ",\"shortened\":true" : "");
}

// False: the line is full.
bool add_values(const state::RecordChange& change, std::string* items) {
  const auto add = [&](const std::string& field, const std::string& values) {
    if (items->size() >= kMaxValuesBytes) return false;
    absl::StrAppend(items, items->empty() ? "" : ",", "{\"object\":", json_text(change.object),
                    ",\"field\":", json_text(field), ",", values, "}");
    return true;
  };
  if (items->size() >= kMaxValuesBytes) return false;
  const Fields before = fields_of(change.before);
  const Fields after = fields_of(change.after);
  if (before == after) return true;
  const bool stays = before.empty() == after.empty();
  if (!stays) add("exists", old_and_new(!before.empty(), !after.empty()));
  std::set<std::string> paths;
  for (const Fields* const fields : {&before, &after}) {
    for (const auto& [path, value] : *fields) paths.insert(path);
  }
  for (const std::string& path : paths) {
    const Json& old_value = value_in(before, path);
    const Json& new_value = value_in(after, path);
    const bool is_absent = old_value.is_null() || new_value.is_null();
    if (old_value == new_value || (is_absent && is_unset(old_value) && is_unset(new_value)))
      continue;
    if (!add(path, old_and_new(old_value, new_value))) return false;
  }
  return true;
}

}  // namespace

AuditValues audit_values(const state::CommandChanges& changes) {
  AuditValues values{"", changes.left_out};
  for (const state::RecordChange& change : changes.records) {
    if (!add_values(change, &values.items)) ++values.left_out;
  }
  return values;
}

}  // namespace xce::service
