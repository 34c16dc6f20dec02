#include "controller/filter/protocol.h"

#include <utility>

#include "absl/strings/ascii.h"
#include "libxce/json/json.h"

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
  changed.options = std::move(options);
  *spec = std::move(changed);
}

FilterVerdict read_verdict(const JsonRequest& answer, Op* op) {
  if (!answer.is_object()) throw BadRequest("the filter's output must be a JSON object");
  FilterVerdict verdict;
  const JsonRequest* changes = nullptr;
  for (auto item = answer.begin(); item != answer.end(); ++item) {
    if (item.key() == "reject" && item->is_boolean())
      verdict.rejected = item->get<bool>();
    else if (item.key() == "message" && item->is_string())
      verdict.message = item->get<std::string>().substr(0, kMaxFilterMessageBytes);
    else if (item.key() == "set" && item->is_object())
      changes = &*item;
    else
      throw BadRequest(
          "invalid field '" + item.key().substr(0, 100) +
          "' in the filter's output; expected reject (boolean), message (string) or set (object)");
  }
  if (verdict.rejected && verdict.message.empty())
    verdict.message = "rejected by the site's submit filter";
  if (verdict.rejected || changes == nullptr || changes->empty()) return verdict;
  auto* const spec = std::get_if<JobSpec>(op);
  if (spec == nullptr)
    throw BadRequest("the filter may reject a job modification, but may not alter it");
  change_job(*changes, spec);
  return verdict;
}

}  // namespace

std::string filter_input(const Identity& who, const Op& op) {
  if (const auto* const spec = std::get_if<JobSpec>(&op))
    return json_text(Json{{"action", "submit"}, {"user", spec->user}, {"job", json_of(*spec)}});
  const auto& control = std::get<JobControl>(op);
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

absl::StatusOr<FilterVerdict> apply_filter_output(const std::string& output, Op* op) {
  if (absl::StripAsciiWhitespace(output).empty()) return FilterVerdict();
  try {
    if (!JsonRequest::accept(output)) throw BadRequest("the filter's output is not valid JSON");
    return read_verdict(parse_request(output.c_str()), op);
  } catch (const BadRequest& error) {
    return absl::InvalidArgumentError(error.what());
  }
}

}  // namespace xce::service
