#include "controller/filter/protocol.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "common/base/json_parse.h"
#include "common/base/site_program.h"
#include "common/base/utf8.h"
#include "model/fit/parts.h"
#include "model/fit/total_gpus.h"
#include "model/json/json.h"
#include "model/types/job_queues.h"

namespace xce::service {
namespace {

constexpr size_t kMaxFilterMessageBytes = 1024;  // the reply has fewer still

void change_job(const JsonRequest& changes, JobSpec* spec) {
  for (const char* const key : {"user", "uid", "gid", "submit_key", "step_of"})
    if (changes.contains(key)) throw BadRequest(std::string("a filter cannot set ") + key);
  JobSpec changed = *spec;
  read_spec_fields(changes, &changed);
  // Memory is requested in one of three ways, and the filter's replaces the user's.
  JobOptions options = changed.options;
  const bool per_host = changes.contains("memory_mb"),
             per_cpu = changes.contains("memory_per_cpu_mb");
  if (per_host && !per_cpu) options.memory_per_cpu_mb = 0;
  if (per_cpu && !per_host) changed.memory_mb = 0;
  if ((per_host || per_cpu) && !changes.contains("all_memory")) options.all_memory = false;
  if ((per_host || per_cpu) && !changes.contains("memory_per_gpu_mb"))
    options.memory_per_gpu_mb = 0;
  changed.options = std::move(options);
  if (changes.contains("queues") && !changed.options->queues.empty())
    set_queues(changed.options->queues, &changed);
  *spec = std::move(changed);
}

// A filter sees the largest part's resources as those of the job, and cannot change them through
// these keys. Removes the keys that repeat what it saw, and returns one that does not, or null.
const char* conflict_with_parts(const JobSpec& spec, JsonRequest* changes) {
  const JobSpec largest = fit::with_largest_part(spec);
  const JsonRequest shown = parse_json<JsonRequest>(json_text(json_of(largest)));
  for (const char* const key : {"nodes", "cpus", "memory_mb", "gres", "features"}) {
    if (changes->contains(key) && changes->at(key) != shown.at(key)) return key;
    changes->erase(key);
  }
  if (fit::has_part_queues(spec))
    for (const char* const key : {"queue", "queues"}) {
      if (changes->contains(key) && changes->at(key) != shown.at(key)) return key;
      changes->erase(key);
    }
  for (const char* const key : {"memory_per_cpu_mb", "all_memory"})
    if (largest.memory_mb != 0 && changes->contains(key) && changes->at(key) != shown.at(key))
      return key;
  return nullptr;
}

// A filter that knows nothing of parts or totals of GPUs must not see less than the job gets.
JobSpec shown_to_filter(const JobSpec& spec) {
  if (fit::has_parts(spec)) return fit::with_largest_part(spec);
  if (spec.options->total_gpus.empty()) return spec;
  JobSpec shown = fit::with_gpus_per_host(spec);
  JobOptions options = shown.options;
  options.total_gpus = spec.options->total_gpus;
  shown.options = std::move(options);
  return shown;
}

// The job gets the GPUs per host that the filter has seen, unless the filter sets a total.
void bind_to_shown_gpus(const JsonRequest* changes, Op* op) {
  auto* const spec = std::get_if<JobSpec>(op);
  if (spec == nullptr || spec->options->total_gpus.empty() || fit::has_parts(*spec)) return;
  if (changes == nullptr || !changes->contains("total_gpus"))
    *spec = fit::with_gpus_per_host(*spec);
}

// The log cannot hold a NUL byte.
std::string message_of(const JsonRequest& text) {
  std::string message = utf8::cut(text.get_ref<const std::string&>(), kMaxFilterMessageBytes);
  std::replace(message.begin(), message.end(), '\0', ' ');
  return message;
}

FilterVerdict read_verdict(const JsonRequest& answer, Op* op) {
  if (!answer.is_object()) throw BadRequest("the filter's output must be a JSON object");
  FilterVerdict verdict;
  const JsonRequest* changes = nullptr;
  for (auto item = answer.begin(); item != answer.end(); ++item) {
    if (item.key() == "reject" && item->is_boolean()) continue;  // false: see rejection_in()
    if (item.key() == "message" && item->is_string())
      verdict.message = message_of(*item);
    else if (item.key() == "set" && item->is_object())
      changes = &*item;
    else
      throw BadRequest(
          "invalid field '" + item.key().substr(0, 100) +
          "' in the filter's output; expected reject (boolean), message (string) or set (object)");
  }
  bind_to_shown_gpus(changes, op);
  if (changes == nullptr || changes->empty()) return verdict;
  auto* const spec = std::get_if<JobSpec>(op);
  if (spec == nullptr)
    throw BadRequest("the filter may reject a job modification, but may not alter it");
  JsonRequest allowed = *changes;
  if (const char* const key =
          fit::has_parts(*spec) ? conflict_with_parts(*spec, &allowed) : nullptr)
    return {true, false,
            absl::StrCat("the site's submit filter would change ", key,
                         ", which it cannot do for a job with parts; ask an administrator")};
  change_job(allowed, spec);
  return verdict;
}

}  // namespace

std::string submission_input(const JobSpec& spec, JobId requeue_of, bool largest_retry) {
  Json job = json_of(shown_to_filter(spec));
  Json input = {{"action", "submit"}, {"user", spec.user}, {"job", std::move(job)}};
  if (requeue_of != 0) input["requeue_of"] = requeue_of;
  if (largest_retry) input["largest_retry"] = true;
  return json_text(input);
}

std::string modification_input(const Identity& who, const JobControl& control) {
  const Json all = json_of(control.modify);
  Json changes = Json::object();
  // In the order of the mask's bits.
  static const auto* const kChangeable = new Json(json_schemas().at("JobChange").at("properties"));
  uint32_t mask = control.modify_mask;
  for (auto field = kChangeable->begin(); field != kChangeable->end(); ++field, mask >>= 1)
    if ((mask & 1) != 0) changes[field.key()] = all.at(field.key());
  return json_text(Json{
      {"action", "modify"}, {"user", who.user}, {"ids", control.ids}, {"job", std::move(changes)}});
}

std::optional<FilterVerdict> rejection_in(const std::string& output) {
  if (output.size() > kMaxFilterOutputBytes &&
      absl::StartsWith(absl::StripLeadingAsciiWhitespace(output), "{"))
    return FilterVerdict{true, false,
                         absl::StrCat("the site's submit filter printed more than ",
                                      kMaxFilterOutputBytes >> 20, " MiB; ask an administrator")};
  const auto parse = [](const std::string& text) { return try_parse_json<JsonRequest>(text); };
  JsonRequest answer = parse(output);
  if (answer.is_discarded()) {  // the message may quote a job's text, in any encoding
    std::string ascii = output;
    for (char& c : ascii) c = absl::ascii_isprint(c) ? c : absl::ascii_isspace(c) ? ' ' : '?';
    answer = parse(ascii);
  }
  const auto reject = answer.find("reject"), message = answer.find("message");
  if (reject == answer.end() || !reject->is_boolean() || !reject->get<bool>()) return std::nullopt;
  FilterVerdict verdict{true};
  if (message != answer.end() && message->is_string()) verdict.message = message_of(*message);
  if (verdict.message.empty()) verdict.message = "rejected by the site's submit filter";
  return verdict;
}

absl::StatusOr<FilterVerdict> apply_filter_output(const std::string& output, Op* op) {
  if (std::optional<FilterVerdict> rejection = rejection_in(output)) return *std::move(rejection);
  if (absl::StripAsciiWhitespace(output).empty()) {
    bind_to_shown_gpus(nullptr, op);
    return FilterVerdict();
  }
  try {
    if (!JsonRequest::accept(output)) throw BadRequest("the filter's output is not valid JSON");
    return read_verdict(parse_request(output.c_str()), op);
  } catch (const BadRequest& error) {
    return absl::InvalidArgumentError(error.what());
  }
}

}  // namespace xce::service
