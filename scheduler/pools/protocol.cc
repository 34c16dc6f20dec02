#include "scheduler/pools/protocol.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/base/json_depth.h"
#include "common/base/json_parse.h"
#include "common/base/utf8.h"
#include "model/configuration/pool_rules.h"

namespace xce::sched {
namespace {

using Document = nlohmann::json;

constexpr size_t kMaxProviderTextBytes = 512;
constexpr int kMaxAnswerDepth = 16;

// One line of bounded length, which logs and terminals can show.
std::string printable_line(std::string text) {
  if (text.size() > kMaxProviderTextBytes) text = utf8::cut(text, kMaxProviderTextBytes) + "...";
  std::replace_if(
      text.begin(), text.end(), [](unsigned char c) { return c < ' ' || c == 0x7f; }, ' ');
  return text;
}

// False: the member is neither a string nor absent.
bool read_member(const Document& object, const char* name, std::string* to) {
  const auto member = object.find(name);
  if (member == object.end() || member->is_null()) return true;
  if (member->is_string()) *to = member->get<std::string>();
  return member->is_string();
}

std::optional<InstanceState> state_named(ProviderAction action, const std::string& name) {
  if (name == "unknown") return InstanceState::kUnknown;
  if (name == "running" && action != ProviderAction::kStop) return InstanceState::kRunning;
  if (action == ProviderAction::kStart)
    return name == "failed" ? std::optional(InstanceState::kFailed) : std::nullopt;
  if (name == "stopping") return InstanceState::kStopping;
  if (name == "stopped") return InstanceState::kStopped;
  return std::nullopt;
}

// What is wrong with the item, or "".
std::string read_report(ProviderAction action, const Document& item, InstanceReport* report) {
  std::string state;
  if (!item.is_object() || !read_member(item, "key", &report->key) ||
      !read_member(item, "state", &state) || !read_member(item, "id", &report->id) ||
      !read_member(item, "host", &report->host) || !read_member(item, "error", &report->error) ||
      !read_member(item, "notice", &report->notice))
    return "must be an object whose members are strings";
  const auto retry = item.find("retry");
  report->retry = retry != item.end() && *retry == true;
  if (report->key.empty()) return "has no key";
  if (report->id.size() > kMaxProviderIdBytes)
    return absl::StrCat("has an id of more than ", kMaxProviderIdBytes, " bytes");
  const std::optional<InstanceState> known = state_named(action, state);
  if (!known) return absl::StrCat("has the invalid state '", printable_line(state), "'");
  report->state = *known;
  for (std::string* const text : {&report->id, &report->host, &report->error, &report->notice})
    *text = printable_line(std::move(*text));
  if (*known == InstanceState::kFailed && report->error.empty()) report->error = "no reason given";
  return "";
}

}  // namespace

std::string write_provider_request(const ProviderCall& call, int64_t deadline_ms,
                                   const std::vector<std::string>& credentials) {
  const Pool& pool = call.pool;
  Document settings = Document::object(), gres = Document::object(), instances = Document::array();
  for (const std::string& setting : pool.settings) {
    const size_t equals = setting.find('=');
    settings[setting.substr(0, equals)] = setting.substr(equals + 1);
  }
  for (const Gres& one : pool.gres) gres[one.name] = one.count;
  for (const ProviderInstance& instance : call.instances) {
    Document item = {{"key", instance.key}, {"host", instance.host}, {"id", instance.id}};
    if (call.action == ProviderAction::kStart) {
      item["job"] = instance.job;
      item["credential"] = credentials.at(instances.size());
    }
    if (call.action == ProviderAction::kStop) item["joined"] = instance.joined;
    instances.push_back(std::move(item));
  }
  const Document shape = {{"cpus", pool.cpus},
                          {"memory_mb", pool.memory_mb},
                          {"gres", gres},
                          {"features", pool.features}};
  const Document request = {{"pool", pool.name},
                            {"key_prefix", key_prefix_of(pool)},
                            {"settings", settings},
                            {"shape", shape},
                            {"failures", pool.status.failures},
                            {"deadline", static_cast<double>(deadline_ms) / 1000},
                            {"instances", instances}};
  return request.dump(-1, ' ', false, Document::error_handler_t::replace) + "\n";
}

ProviderAnswer read_provider_answer(ProviderAction action, std::string_view text) {
  const Document document =
      is_json_deeper_than(text, kMaxAnswerDepth) ? Document() : try_parse_json<Document>(text);
  if (!document.is_object()) return {"its output is not a JSON object"};
  ProviderAnswer answer;
  if (!read_member(document, "error", &answer.error)) return {"its error is not a string"};
  if (!answer.error.empty()) return {printable_line(std::move(answer.error))};
  const auto items = document.find("instances");
  if (items == document.end() || !items->is_array()) return {"its output has no list of instances"};
  std::set<std::string> keys;
  for (const Document& item : *items) {
    InstanceReport& report = answer.instances.emplace_back();
    std::string wrong = read_report(action, item, &report);
    if (wrong.empty() && !keys.insert(report.key).second) wrong = "repeats a key";
    if (!wrong.empty())
      return {absl::StrCat("instance ", answer.instances.size(), " of its output ", wrong)};
  }
  return answer;
}

}  // namespace xce::sched
