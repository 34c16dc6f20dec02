#include "slurm/rest/update_fields.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/types/span.h"
#include "common/base/status_macros.h"
#include "slurm/json/table.h"
#include "slurm/rest/job_fields.h"

namespace xce::slurm::rest {
namespace {

constexpr size_t kMaxReasonFieldBytes = 1024;  // the controllers would cut a longer one

struct UpdateField {
  const char* name;
  json::Kind kind;
  const char* setting = nullptr;  // null: it is no setting of scontrol on its own
};

constexpr UpdateField kJobUpdateFields[] = {
    {"account", json::Kind::kText, "Account"},
    {"admin_comment", json::Kind::kText, "AdminComment"},
    {"begin_time", json::Kind::kOptional, "StartTime"},
    {"comment", json::Kind::kText, "Comment"},
    {"constraints", json::Kind::kText, "Features"},
    {"cpus_per_task", json::Kind::kInteger, "CPUsPerTask"},
    {"current_working_directory", json::Kind::kText, "WorkDir"},
    {"dependency", json::Kind::kText, "Dependency"},
    {"excluded_nodes", json::Kind::kTexts, "ExcNodeList"},
    {"hold", json::Kind::kBoolean},
    {"job_id", json::Kind::kInteger},
    {"licenses", json::Kind::kText, "Licenses"},
    {"maximum_nodes", json::Kind::kInteger},
    {"memory_per_cpu", json::Kind::kOptional, "MinMemoryCPU"},
    {"memory_per_node", json::Kind::kOptional, "MinMemoryNode"},
    {"minimum_cpus", json::Kind::kInteger, "NumCPUs"},
    {"minimum_nodes", json::Kind::kInteger, "NumNodes"},
    {"name", json::Kind::kText, "JobName"},
    {"nice", json::Kind::kInteger, "Nice"},
    {"nodes", json::Kind::kText, "NumNodes"},
    {"partition", json::Kind::kText, "Partition"},
    {"priority", json::Kind::kOptional, "Priority"},
    {"qos", json::Kind::kText, "QOS"},
    {"requeue", json::Kind::kBoolean, "Requeue"},
    {"required_nodes", json::Kind::kTexts, "ReqNodeList"},
    {"reservation", json::Kind::kText, "Reservation"},
    {"standard_error", json::Kind::kText, "StdErr"},
    {"standard_output", json::Kind::kText, "StdOut"},
    {"tasks", json::Kind::kInteger, "NumTasks"},
    {"time_limit", json::Kind::kOptional, "TimeLimit"},
    {"tres_per_node", json::Kind::kText, "Gres"},
    {"wckey", json::Kind::kText},
};

// Both fields of a pair set the same value.
constexpr std::pair<const char*, const char*> kExclusiveFields[] = {
    {"cpus_per_task", "minimum_cpus"},
    {"memory_per_cpu", "memory_per_node"},
    {"minimum_nodes", "nodes"},
    {"nice", "priority"},
};

constexpr UpdateField kNodeUpdateFields[] = {
    {"address", json::Kind::kTexts, "NodeAddr"},
    {"hostname", json::Kind::kTexts, "NodeHostName"},
    {"name", json::Kind::kTexts},
    {"reason", json::Kind::kText, "Reason"},
    {"state", json::Kind::kTexts, "State"},
    {"weight", json::Kind::kOptional, "Weight"},
};

// The fields that are set. An empty text or list is a value, which clears the setting.
using UpdateTexts = std::map<std::string, std::string>;

// Slurm's form of an optional number without a value: {"set": false}.
bool is_marked_unset(const JsonRequest& value) {
  return value.is_object() && value.contains("set") &&
         switch_text(value.at("set"), "set").value_or("") == "false";
}

absl::StatusOr<UpdateTexts> update_texts(const JsonRequest& body,
                                         absl::Span<const UpdateField> fields) {
  UpdateTexts texts;
  for (const auto& member : body.items()) {
    if (member.value().is_null()) continue;
    const auto field = std::find_if(fields.begin(), fields.end(), [&](const UpdateField& one) {
      return member.key() == one.name;
    });
    if (field == fields.end()) {
      return invalid_field(member.key().substr(0, 100).c_str(), "this field cannot be changed");
    }
    const bool is_text = field->kind == json::Kind::kText || field->kind == json::Kind::kTexts;
    const auto read = is_text                               ? list_text
                      : field->kind == json::Kind::kBoolean ? switch_text
                                                            : amount_text;
    ASSIGN_OR_RETURN(std::string text, read(member.value(), field->name));
    if (text.size() > kMaxFieldBytes) {
      return invalid_field(field->name, absl::StrCat("the limit is ", kMaxFieldBytes, " bytes"));
    }
    if (is_text || !text.empty()) {
      texts[field->name] = std::move(text);
    } else if (!is_marked_unset(member.value())) {
      return invalid_field(field->name, "the value is missing");
    }
  }
  return texts;
}

std::vector<cli::Setting> update_settings(const UpdateTexts& texts,
                                          absl::Span<const UpdateField> fields) {
  std::vector<cli::Setting> settings;
  for (const UpdateField& field : fields) {
    const auto text = texts.find(field.name);
    if (text != texts.end() && field.setting != nullptr) {
      settings.push_back({field.setting, text->second});
    }
  }
  return settings;
}

// Null if the field is not set.
std::string* text_of_field(UpdateTexts& texts, const char* name) {
  const auto found = texts.find(name);
  return found == texts.end() ? nullptr : &found->second;
}

absl::Status check_same_as_path(UpdateTexts& texts, const char* field, const std::string& in_path) {
  const std::string* const text = text_of_field(texts, field);
  if (text == nullptr || *text == in_path) return absl::OkStatus();
  return invalid_field(field, "must be the same as in the path");
}

// Gives values the form that scontrol reads.
absl::Status respell_job_values(UpdateTexts& texts) {
  if (std::string* const begin = text_of_field(texts, "begin_time")) {
    uint32_t seconds = 0;
    if (!absl::SimpleAtoi(*begin, &seconds)) {
      return invalid_field("begin_time", "expected seconds since the epoch");
    }
    *begin = seconds == 0 ? "" : absl::StrCat("uts", seconds);
  }
  if (std::string* const requeue = text_of_field(texts, "requeue")) {
    *requeue = *requeue == "true" ? "1" : "0";
  }
  if (const std::string* const most = text_of_field(texts, "maximum_nodes")) {
    std::string* const least = text_of_field(texts, "minimum_nodes");
    if (least == nullptr) return invalid_field("maximum_nodes", "specify minimum_nodes too");
    absl::StrAppend(least, "-", *most);
  }
  return absl::OkStatus();
}

JsonRequest update_schema(absl::Span<const UpdateField> fields, JsonRequest* named) {
  JsonRequest schema = JsonRequest::object({{"type", "object"}});
  for (const UpdateField& field : fields) {
    schema["properties"][field.name] = json::schema_of({field.kind}, json::kLastVersion, named);
  }
  return schema;
}

}  // namespace

absl::StatusOr<JobUpdateRequest> read_job_update(const JsonRequest& body, const std::string& id,
                                                 int64_t now_ms) {
  ASSIGN_OR_RETURN(UpdateTexts texts, update_texts(body, kJobUpdateFields));
  RETURN_IF_ERROR(check_same_as_path(texts, "job_id", id));
  texts.erase("job_id");
  if (texts.empty()) return absl::InvalidArgumentError("specify at least one field to change");
  JobUpdateRequest out;
  if (const std::string* const hold = text_of_field(texts, "hold")) {
    (*hold == "true" ? out.holds : out.releases) = true;
  }
  // As in Slurm, an infinite priority releases the job.
  if (const std::string* const priority = text_of_field(texts, "priority");
      priority != nullptr && *priority == kUnlimitedAmount) {
    out.releases = true;
    texts.erase("priority");
  }
  for (const auto& [one, other] : kExclusiveFields) {
    if (texts.count(one) != 0 && texts.count(other) != 0) {
      return invalid_field(one, absl::StrCat("cannot be combined with ", other));
    }
  }
  if (texts.count("wckey") != 0) out.warnings.emplace_back("wckey has no effect");
  RETURN_IF_ERROR(respell_job_values(texts));
  Surroundings around;
  around.dir = "/";
  around.now_ms = now_ms;
  ASSIGN_OR_RETURN(out.update, JobUpdate::of(update_settings(texts, kJobUpdateFields), around));
  if (out.update.has_relative_time()) {
    return invalid_field("time_limit", "expected the new limit, not a difference");
  }
  if (out.releases && (out.holds || out.update.holds())) {
    return invalid_field("hold", "contradicts priority");
  }
  return out;
}

absl::StatusOr<NodeUpdateRequest> read_node_update(const JsonRequest& body,
                                                   const std::string& name) {
  ASSIGN_OR_RETURN(UpdateTexts texts, update_texts(body, kNodeUpdateFields));
  RETURN_IF_ERROR(check_same_as_path(texts, "name", name));
  if (const std::string* const state = text_of_field(texts, "state");
      state != nullptr && absl::StrContains(*state, ',')) {
    return invalid_field("state", "specify one state");
  }
  NodeUpdateRequest out;
  HostUpdate& update = out.update;
  const std::vector<cli::Setting> settings = update_settings(texts, kNodeUpdateFields);
  for (const cli::Setting& setting : settings) {
    const absl::Status taken = update.take(setting, settings.size() == 1);
    if (taken.ok()) continue;
    return invalid_field(
        setting.key == "Weight" ? "weight" : "state",
        absl::StrCat("'", setting.value.substr(0, 100), "' is not supported; ", taken.message()));
  }
  if (update.is_empty() && !update.has_address && update.weight == 0) {
    return absl::InvalidArgumentError("specify state, reason or weight");
  }
  // A request has one write for the host, which its idempotency key protects.
  if (update.weight != 0 && !update.is_empty()) {
    return invalid_field("weight", "cannot be combined with state or reason");
  }
  if (update.lacks_reason()) return absl::InvalidArgumentError(kReasonIsRequired);
  if (update.reason.size() > kMaxReasonFieldBytes) {
    return invalid_field("reason", absl::StrCat("the limit is ", kMaxReasonFieldBytes, " bytes"));
  }
  if (update.has_address) out.warnings.emplace_back(kAddressHasNoEffect);
  if (update.resumes() && !update.reason.empty()) {
    out.warnings.emplace_back("reason has no effect, because only a drained host has one");
  }
  return out;
}

JsonRequest job_update_schema(JsonRequest* named) { return update_schema(kJobUpdateFields, named); }

JsonRequest node_update_schema(JsonRequest* named) {
  return update_schema(kNodeUpdateFields, named);
}

}  // namespace xce::slurm::rest
