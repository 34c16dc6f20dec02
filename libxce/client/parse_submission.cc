#include "libxce/client/parse_submission.h"

#include <xce/config.h>

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_replace.h"
#include "absl/time/clock.h"
#include "model/codes/client.h"
#include "model/codes/requests.h"
#include "model/text/script.h"
#include "model/types/cluster_name.h"
#include "model/types/job_queues.h"
#include "submission/native/array_output.h"
#include "submission/native/directives.h"
#include "submission/native/options.h"
#include "submission/native/sample_sheet.h"
#include "submission/slurm/script_options.h"
#include "submission/slurm/sizes.h"
#include "submission/slurm/submit.h"

namespace xce::client {
namespace {

using Warnings = std::vector<std::string>;

constexpr size_t kMaxOptionValues = 1000;  // of one option
constexpr size_t kMaxOptionBytes = 4096;   // of one value

void require_ok(const absl::Status& status) {
  if (!status.ok()) throw BadRequest(code::kMalformedSubmission(status.message()));
}

template <typename T>
T value_or_refuse(absl::StatusOr<T> value) {
  require_ok(value.status());
  return *std::move(value);
}

// Removes the key, and returns its value, or null.
JsonRequest take_member(JsonRequest* from, const char* key, JsonRequest::value_t type) {
  if (!from->is_object()) {
    throw BadRequest(code::kInvalidJsonValue("the request", "must be a JSON object"));
  }
  JsonRequest value = std::move((*from)[key]);
  from->erase(key);
  if (value.is_null() || value.type() == type) return value;
  const char* const type_name = JsonRequest(type).type_name();
  throw BadRequest(code::kInvalidJsonValue(key, absl::StrCat("must be of type ", type_name)));
}

// A value as it would be typed on a command line.
std::string typed_text(const std::string& key, const JsonRequest& value) {
  if (value.is_number_integer()) return value.dump();
  if (value.is_number_float()) {
    std::string text = absl::StrFormat("%.6f", value.get<double>());
    text.erase(text.find_last_not_of('0') + 1);
    if (text.back() == '.') text.pop_back();
    return text;
  }
  if (!value.is_string()) {
    throw BadRequest(code::kInvalidJsonValue(key, "must be a string or a number"));
  }
  std::string text = value;
  if (text.size() <= kMaxOptionBytes) return text;
  throw BadRequest(code::kOptionValueTooLong(key, kMaxOptionBytes));
}

void add_json_option(const std::string& key, const JsonRequest& value, cli::SubmitOptions* to) {
  const std::string name = "--" + absl::StrReplaceAll(key, {{"_", "-"}});
  const cli::SubmitOption* const option = cli::find_submit_option(name);
  if (option == nullptr) {
    const std::string hint = cli::nearest_submit_option(name);
    if (hint.empty()) throw BadRequest(code::kUnknownSubmitOption(key.substr(0, 100)));
    throw BadRequest(code::kMisspelledOption(key.substr(0, 100), hint.substr(2)));
  }
  if (option->is_flag()) {
    if (!value.is_boolean()) {
      throw BadRequest(code::kInvalidJsonValue(key, "must be true or false"));
    }
    return require_ok(to->add(*option, value == (name == option->name()) ? "1" : ""));
  }
  const bool is_list = value.is_array() && option->is_repeatable();
  if (is_list && value.size() > kMaxOptionValues) {
    throw BadRequest(code::kTooManyOptionValues(key, kMaxOptionValues));
  }
  for (const JsonRequest& item : is_list ? value : JsonRequest::array({value})) {
    const char* const unit = option->name() == "--time" && item.is_number() ? "s" : "";
    const absl::Status added = to->add(*option, typed_text(key, item) + unit);
    if (!added.ok()) throw BadRequest(code::kInvalidOptionValue(key, added.message()));
  }
}

void add_whole_job(DependencyKind kind, const cli::JobRef& job, uint32_t delay_s, JobSpec* spec) {
  if (job.indices) {
    throw BadRequest(code::kDependencyOnTaskIndex());
  }
  spec->dependencies.push_back({kind, job.id, delay_s});
}

JobSpec job_of_options(const cli::SubmitOptions& options) {
  if (options.has("--sheet")) {
    throw BadRequest(code::kSheetOptionNamesFile());
  }
  for (const std::string& variable : options.texts("--env")) {
    if (absl::StrContains(variable, '=')) continue;
    throw BadRequest(code::kEnvOptionWithoutValue(variable));
  }
  cli::Submission job;
  require_ok(job.set_options(options));
  require_ok(job.set_environment(options, {}));
  JobSpec spec = value_or_refuse(job.spec());
  for (const cli::DependencyRef& ref : job.dependency_refs()) {
    add_whole_job(ref.kind, ref.job, 0, &spec);
  }
  return spec;
}

// Lets `options` override a script's #SBATCH lines, as the command line of sbatch would.
void add_as_sbatch_options(const cli::SubmitOptions& options, slurm::Given* given) {
  const JobSpec spec = job_of_options(options);
  cli::SubmitOptions rest = options;
  const auto translate = [&](const char* ours, const char* theirs, const std::string& text = "") {
    if (options.has(ours)) given->add(theirs, text.empty() ? options.texts(ours).back() : text);
    rest.given.erase(ours);
  };
  translate("--name", "job-name");
  translate("--queue", "partition");
  translate("--account", "account");
  translate("--nodes", "nodes");
  translate("--cpus", "cpus-per-task");
  translate("--memory", "mem", absl::StrCat(spec.memory_mb));
  if (options.has("--gpus")) given->add("gres", "gpu:" + options.texts("--gpus").back());
  rest.given.erase("--gpus");
  translate("--time", "time", absl::StrCat("0:", spec.time_limit_s));
  translate("--array", "array");
  translate("--workdir", "chdir");
  for (const auto& [name, texts] : rest.given) {
    if (texts.empty()) continue;
    throw BadRequest(code::kOptionWithSbatchLines(name));
  }
}

// Refuses what needs the submitter's files, terminal or account, or a list of the hosts.
void check_without_sbatch(const slurm::Given& given) {
  const auto refuse = [](const std::string& what) {
    throw BadRequest(code::kOptionNeedsSbatch(what));
  };
  for (const char* option : {"bbf", "export-file", "nodefile", "test-only", "wait", "wrap"}) {
    if (given.has(option)) refuse(absl::StrCat("--", option));
  }
  for (const char* option : {"nodelist", "exclude"}) {
    if (absl::StrContains(given.text(option), '/')) refuse(absl::StrCat("--", option, "=FILE"));
  }
  if (!given.text("chdir").empty() && given.text("chdir").find_first_of("/~") != 0) {
    refuse("--chdir with a relative path");
  }
  if (given.has("mail-type") && !given.has("mail-user")) refuse("--mail-type without --mail-user");
  if (slurm::needs_hosts(given)) {
    refuse("an option that depends on the hosts' hardware, such as --gpus or --threads-per-core,");
  }
}

JobSpec job_of_sbatch_script(const std::string& name, const std::string& script,
                             const cli::SubmitOptions& options, const std::string& cluster_name,
                             Warnings* warnings) {
  slurm::Given given = value_or_refuse(
      slurm::read_script_options(slurm::sbatch_options(), name, script, false, warnings));
  slurm::Given typed;  // for all parts
  add_as_sbatch_options(options, &typed);
  given.add(typed);
  check_without_sbatch(given);
  if (given.has("propagate") && given.text("propagate") != "NONE") {
    warnings->push_back("--propagate has no effect; only sbatch can pass on your resource limits");
  }
  slurm::Surroundings around;
  around.now_ms = absl::ToUnixMillis(absl::Now());
  Why why = Why::kNone;
  auto asked = value_or_refuse(slurm::submission_of(given, around, {"job", script}, &why));
  warnings->insert(warnings->end(), asked.warnings.begin(), asked.warnings.end());
  JobSpec spec = std::move(asked.spec);
  set_queues(asked.queues, &spec);
  for (const slurm::Awaited& one : asked.awaited) {
    add_whole_job(one.kind, one.job, one.delay_s, &spec);
  }
  slurm::settle_script_files(&spec);
  spec.umask = 0;
  std::vector<std::string> env;  // without the submitter's directory and host, which are unknown
  for (const std::string& entry : spec.body->env) {
    if (!absl::StartsWith(entry, "SLURM_SUBMIT_") &&
        !absl::StartsWith(entry, "SLURM_CLUSTER_NAME="))
      env.push_back(entry);
  }
  env.push_back("SLURM_CLUSTER_NAME=" + cluster_name_of(cluster_name));
  spec.body = std::make_shared<const JobBody>(JobBody{"", {}, std::move(env)});
  return spec;
}

// The keys of a jobsub request that differ from their defaults.
Json fields_of(const JobSpec& spec) {
  JobSpec plain;
  plain.body = std::make_shared<const JobBody>();
  const Json defaults = json_of(plain);
  Json all = json_of(spec);
  Json fields = Json::object();
  fields.get_ref<Json::object_t&>().reserve(all.size());  // growing would copy the values
  for (const auto& [key, value] : all.items()) {
    if (value != defaults[key]) fields[key] = std::move(value);
  }
  return fields;
}

// The mark of the option lines in the script's head, or "".
std::string dialect_of(const std::string& script) {
  for (const char* mark : {"#XCE", "#SBATCH"}) {
    if (!cli::head_lines(script, mark).empty()) return mark;
  }
  return "";
}

}  // namespace

Json parse_submission(const JsonRequest& request, const std::string& cluster_name) {
  using Type = JsonRequest::value_t;
  JsonRequest rest = request;
  const JsonRequest given = take_member(&rest, "options", Type::object);
  const JsonRequest text = take_member(&rest, "script", Type::string);
  const JsonRequest named = take_member(&rest, "script_name", Type::string);
  const bool reads_lines = take_member(&rest, "read_directives", Type::boolean) != false;
  if (!rest.empty()) {
    const char* const known = "options, script, script_name and read_directives";
    throw BadRequest(code::kUnknownSubmissionKey(rest.begin().key().substr(0, 100), known));
  }
  cli::SubmitOptions options;
  for (const auto& [key, value] : given.items()) {
    if (!value.is_null()) add_json_option(key, value, &options);
  }
  Warnings warnings;
  const std::string name = named.is_null() ? "the script" : named.get<std::string>().substr(0, 255);
  std::string script = text.is_null() ? "" : text.get<std::string>();
  std::string converted = cli::convert_script(name, &script, XCE_MAX_SCRIPT_BYTES);
  if (!converted.empty()) warnings.push_back(std::move(converted));
  const std::string dialect = dialect_of(script);
  const bool has_lines = reads_lines && !text.is_null();
  if (has_lines) require_ok(cli::check_script(name, script, XCE_MAX_SCRIPT_BYTES));
  const bool is_sbatch = has_lines && dialect == "#SBATCH";
  if (has_lines && !is_sbatch) {
    options = merge(options, value_or_refuse(cli::options_of_script(name, script)));
  }
  Json fields =
      fields_of(is_sbatch ? job_of_sbatch_script(name, script, options, cluster_name, &warnings)
                          : job_of_options(options));
  if (!text.is_null()) fields["script"] = script;
  Json answer = {{"fields", nullptr},
                 {"warnings", warnings},
                 {"directives", dialect.empty() ? Json() : Json(dialect)}};
  answer["fields"] = std::move(fields);
  return answer;
}

JobSpec read_job_to_submit(JsonRequest request) {
  const JsonRequest sheet = take_member(&request, "sheet", JsonRequest::value_t::string);
  JobSpec spec = read_submission(request);
  if (!sheet.is_null()) {
    const auto& text = sheet.get_ref<const std::string&>();
    const bool rows_are_chosen = !spec.array.empty();
    require_ok(cli::attach_sheet(
        value_or_refuse(cli::read_sample_sheet("sheet", text, rows_are_chosen)), &spec));
  }
  // Slurm lets tasks share a file.
  if (!spec.options->slurm) require_ok(cli::check_array_output(spec));
  return spec;
}

}  // namespace xce::client
