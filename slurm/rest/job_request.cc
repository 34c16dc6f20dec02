#include "slurm/rest/job_request.h"

#include <xce/config.h>

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/base/status_macros.h"
#include "model/fit/parts.h"
#include "model/text/script.h"

namespace xce::slurm::rest {
namespace {

const JsonRequest& member_of(const JsonRequest& object, const char* name) {
  static const auto* const kNull = new JsonRequest;
  const auto found = object.find(name);
  return found == object.end() ? *kNull : *found;
}

absl::StatusOr<std::vector<const JsonRequest*>> descriptions_in(const JsonRequest& body) {
  const JsonRequest& one = member_of(body, "job");
  const JsonRequest& several = member_of(body, "jobs");
  if (!one.empty() && !several.empty()) {
    return absl::InvalidArgumentError(R"(specify either "job" or "jobs", not both)");
  }
  const JsonRequest& given = several.empty() ? one : several;
  if (given.is_array() && given.size() > fit::kMaxParts) {
    return absl::InvalidArgumentError(
        absl::StrCat("a heterogeneous job can have at most ", fit::kMaxParts, " parts"));
  }
  std::vector<const JsonRequest*> all;
  if (!given.is_array()) all.push_back(&given);
  for (size_t i = 0; given.is_array() && i < given.size(); ++i) all.push_back(&given[i]);
  const auto is_object = [](const JsonRequest* part) { return part->is_object(); };
  if (all.empty() || !std::all_of(all.begin(), all.end(), is_object)) {
    return absl::InvalidArgumentError(R"("job" must be an object, or "jobs" a list of objects)");
  }
  return all;
}

absl::StatusOr<std::vector<std::string>> texts_in(const JsonRequest& list, const char* name) {
  if (!list.is_null() && !list.is_array()) return invalid_field(name, "expected a list");
  std::vector<std::string> texts;
  for (const JsonRequest& item : list) {
    ASSIGN_OR_RETURN(texts.emplace_back(), scalar_text(item, name));
  }
  return texts;
}

absl::StatusOr<std::vector<std::string>> environment_in(const JsonRequest& value,
                                                        std::vector<json::Note>* warnings) {
  std::vector<std::string> entries;
  if (value.is_object()) {
    for (const auto& variable : value.items()) {
      ASSIGN_OR_RETURN(const std::string name, scalar_text(variable.key(), "environment"));
      ASSIGN_OR_RETURN(const std::string text, scalar_text(variable.value(), "environment"));
      entries.push_back(absl::StrCat(name, "=", text));
    }
  } else {
    ASSIGN_OR_RETURN(entries, texts_in(value, "environment"));
  }
  bool has_bare_name = false;
  for (std::string& entry : entries) {
    if (entry.empty() || entry[0] == '=') {
      return invalid_field("environment", "each entry must have the form NAME=VALUE");
    }
    if (absl::StrContains(entry, '=')) continue;
    entry += '=';
    has_bare_name = true;
  }
  if (has_bare_name) {
    warnings->push_back({"a variable without '=' gets an empty value", "#/job/environment/"});
  }
  return entries;
}

// "STACK=8388608,CORE=unlimited"
absl::StatusOr<std::string> limits_in(const JsonRequest& value) {
  constexpr std::string_view kNames[] = {"AS",      "CORE",   "CPU",   "DATA", "FSIZE",
                                         "MEMLOCK", "NOFILE", "NPROC", "RSS",  "STACK"};
  if (!value.is_null() && !value.is_object()) return invalid_field("rlimits", "expected an object");
  std::vector<std::string> limits;
  for (const auto& limit : value.items()) {
    const std::string name = absl::AsciiStrToUpper(limit.key());
    ASSIGN_OR_RETURN(const std::string amount, amount_text(limit.value(), "rlimits"));
    if (amount.empty()) continue;
    const bool is_number = amount.find_first_not_of("0123456789") == std::string::npos;
    if (std::count(std::begin(kNames), std::end(kNames), name) == 0 ||
        (!is_number && amount != kUnlimitedAmount)) {
      return invalid_field("rlimits", "expected names such as nofile, each with a number");
    }
    limits.push_back(absl::StrCat(name, "=", absl::AsciiStrToLower(amount)));
  }
  return absl::StrJoin(limits, ",");
}

absl::Status read_program(const JsonRequest& body, const JsonRequest& first, JobRequest* out) {
  const JsonRequest& outer = member_of(body, "script");
  const JsonRequest& script = outer.is_null() || outer == "" ? member_of(first, "script") : outer;
  if (!script.is_string() || script == "") {
    return absl::InvalidArgumentError(R"(Populated "script" field is required for job submission)");
  }
  Program& program = out->program;
  program.name = "job";
  program.script = script.get<std::string>();
  std::string notice = cli::convert_script("the script", &program.script, XCE_MAX_SCRIPT_BYTES);
  if (!notice.empty()) out->warnings.push_back({std::move(notice), "#/script/"});
  RETURN_IF_ERROR(cli::check_script("the script", program.script, XCE_MAX_SCRIPT_BYTES));
  if (!cli::head_lines(program.script, "#SBATCH").empty()) {
    out->warnings.push_back({"the script's #SBATCH lines are ignored", "#/script/"});
  }
  ASSIGN_OR_RETURN(program.args, texts_in(member_of(first, "argv"), "argv"));
  if (!program.args.empty()) program.args.erase(program.args.begin());  // the script's own name
  return absl::OkStatus();
}

absl::Status read_job_context(const JsonRequest& first, JobRequest* out) {
  Surroundings* const around = &out->around;
  constexpr char kDirectory[] = "current_working_directory";
  ASSIGN_OR_RETURN(around->dir, scalar_text(member_of(first, kDirectory), kDirectory));
  if (!around->dir.empty() && around->dir[0] != '/') {
    return invalid_field(kDirectory, "expected an absolute path");
  }
  ASSIGN_OR_RETURN(around->environment,
                   environment_in(member_of(first, "environment"), &out->warnings));
  ASSIGN_OR_RETURN(around->limits, limits_in(member_of(first, "rlimits")));
  return absl::OkStatus();
}

// The script runs once, in the first part.
void warn_of_other_programs(const JsonRequest& part, const JsonRequest& first,
                            const std::string& place, std::vector<json::Note>* warnings) {
  for (const char* name :
       {"argv", "current_working_directory", "environment", "rlimits", "script"}) {
    const JsonRequest& own = member_of(part, name);
    if (own.empty() || own == member_of(first, name)) continue;
    warnings->push_back(
        {absl::StrCat("only the first part's ", name, " is used"), absl::StrCat(place, name, "/")});
  }
}

}  // namespace

absl::StatusOr<JobRequest> read_job_request(const JsonRequest& body, const Submitter& submitter,
                                            int64_t now_ms) {
  JobRequest out;
  out.around.user = submitter.user;
  out.around.host = submitter.host;
  out.around.now_ms = now_ms / 1000 * 1000;
  for (const auto& member : body.items()) {
    const std::string& name = member.key();
    if (name == "job" || name == "jobs" || name == "script") continue;
    RETURN_IF_ERROR(warn_of_unknown_field(name, "#/", &out.warnings));
  }
  ASSIGN_OR_RETURN(const auto descriptions, descriptions_in(body));
  const JsonRequest& first = *descriptions[0];
  RETURN_IF_ERROR(read_program(body, first, &out));
  RETURN_IF_ERROR(read_job_context(first, &out));
  std::vector<Given> parts;
  for (const JsonRequest* description : descriptions) {
    const std::string place =
        descriptions.size() == 1 ? "#/job/" : absl::StrCat("#/jobs[", parts.size(), "]/");
    if (!parts.empty()) warn_of_other_programs(*description, first, place, &out.warnings);
    ASSIGN_OR_RETURN(
        parts.emplace_back(),
        options_of_fields(*description, {submitter, now_ms / 1000, place}, &out.warnings));
  }
  if (!out.around.limits.empty()) parts[0].add("propagate", "ALL");
  out.parts = parts.size();
  out.given = parts.size() == 1 ? parts[0] : Given::of_parts(parts);
  return out;
}

JsonRequest job_request_schema(JsonRequest* named) {
  constexpr char kName[] = "job_description";
  JsonRequest description = job_fields_schema(named);
  (*named)[kName] = std::move(description);
  const JsonRequest job =
      JsonRequest::object({{"$ref", absl::StrCat("#/components/schemas/", kName)}});
  JsonRequest schema = JsonRequest::object({{"type", "object"}});
  schema["properties"]["script"]["type"] = "string";
  schema["properties"]["job"] = job;
  schema["properties"]["jobs"] = JsonRequest::object({{"type", "array"}, {"items", job}});
  return schema;
}

}  // namespace xce::slurm::rest
