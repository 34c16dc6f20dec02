#include "controller/service/access/audit_match.h"

#include <algorithm>
#include <cstdint>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/time/time.h"
#include "common/base/json_parse.h"
#include "model/json/json.h"

namespace xce::service {
namespace {

constexpr std::string_view kBeforeTime = R"({"time":")";
constexpr size_t kTimeBytes = 24;
constexpr int64_t kLatestMs = 253'402'300'799'999;  // later years have more digits

std::string time_bound(int64_t ms) {
  if (ms == 0) return "";
  return absl::FormatTime("%Y-%m-%dT%H:%M:%E3SZ",
                          absl::FromUnixMillis(std::clamp<int64_t>(ms, 0, kLatestMs)),
                          absl::UTCTimeZone());
}

// Quotes within a text are escaped, so `key` matches only a key.
std::string_view quoted_after(std::string_view key, std::string_view line) {
  const size_t at = line.find(key);
  if (at == std::string_view::npos) return {};
  const std::string_view rest = line.substr(at + key.size());
  size_t end = 1;
  while (end < rest.size() && rest[end] != '"') end += rest[end] == '\\' ? 2 : 1;
  return rest.substr(0, end + 1);
}

std::string text_of(const Json& line, const char* key) {
  const auto found = line.find(key);
  if (found == line.end()) return "";
  return found->is_string() ? found->get<std::string>() : found->dump();
}

const Json& list_of(const Json& line, const char* key) {
  static const Json* const kNone = new Json();
  const auto found = line.find(key);
  return found != line.end() && found->is_array() ? *found : *kNone;
}

// The keys of the first releases name objects without their kind.
void add_named_objects(const Json& line, std::vector<std::string>* objects) {
  const std::string what = text_of(line, "what");
  const auto add = [&](const char* kind, const char* key) {
    if (line.contains(key)) objects->push_back(kind + text_of(line, key));
  };
  add(absl::EndsWith(what, "policy")        ? ""
      : absl::EndsWith(what, "queue")       ? "queue "
      : absl::EndsWith(what, "reservation") ? "reservation "
                                            : "host ",
      "name");
  add("account ", "account");
  add("queue ", "queue");
  add("user ", "for");
  add("user ", "for_user");
  add("job ", "in_job");
  add("token ", "token_name");
  const std::string of = text_of(line, "of");
  if (!of.empty()) {
    objects->push_back(of == "every user" ? "limits of each user"
                       : of == "*"        ? "limits of all users"
                                          : "limits of user " + of);
  }
  const std::string hosts = text_of(line, "hosts");
  for (const absl::string_view host : absl::StrSplit(hosts, ',', absl::SkipEmpty()))
    objects->push_back(absl::StrCat("host ", host));
  JobId first = 0;
  JobId tasks = 0;
  if (!absl::SimpleAtoi(text_of(line, "tasks"), &tasks)) tasks = 1;
  if (absl::SimpleAtoi(text_of(line, "job"), &first))
    objects->push_back(absl::StrCat("job ", first, "-", first + tasks - 1));
}

std::vector<std::string> objects_of(const Json& line) {
  std::vector<std::string> objects;
  add_named_objects(line, &objects);
  for (const Json& id : list_of(line, "jobs")) objects.push_back("job " + id.dump());
  for (const char* const key : {"objects", "set", "removed"}) {
    for (const Json& object : list_of(line, key)) {
      if (object.is_string()) objects.push_back(object.get<std::string>());
    }
  }
  for (const Json& value : list_of(line, "values")) objects.push_back(text_of(value, "object"));
  return objects;
}

// Of "job 17" or "job 17-26".
bool parse_jobs(const std::string& object, JobId* first, JobId* last) {
  constexpr absl::string_view kJob = "job ";
  if (!absl::StartsWith(object, kJob)) return false;
  const absl::string_view ids = absl::string_view(object).substr(kJob.size());
  const size_t dash = ids.find('-');
  return absl::SimpleAtoi(ids.substr(0, dash), first) &&
         absl::SimpleAtoi(dash == absl::string_view::npos ? ids : ids.substr(dash + 1), last);
}

// As in a line.
std::string quoted(const std::string& text) { return json_text(Json(text)); }

}  // namespace

std::string_view actor_of(std::string_view line) {
  const std::string_view head = line.substr(0, line.find(R"(,"what":)"));
  const std::string_view user = quoted_after(R"(,"user":)", head);
  return user.empty() ? quoted_after(R"(,"daemon":)", head) : user;
}

AuditMatcher::AuditMatcher(const AuditQuery& query)
    : actor_(query.user.empty() ? "" : quoted(query.user)),
      object_(query.object),
      since_(time_bound(query.since_ms)),
      until_(time_bound(query.until_ms)) {
  JobId last = 0;
  if (!parse_jobs(object_, &job_, &last) || job_ != last) job_ = 0;
  const size_t space = object_.rfind(' ');
  if (job_ != 0) needle_ = absl::StrCat(job_);
  if (job_ != 0 || space == std::string::npos || absl::StartsWith(object_, "limits")) return;
  needle_ = quoted(object_.substr(space + 1));
  needle_ = needle_.substr(1, needle_.size() - 2);
}

bool AuditMatcher::matches(std::string_view line) const {
  if (line.substr(0, kBeforeTime.size()) != kBeforeTime) return false;
  const std::string_view time = line.substr(kBeforeTime.size(), kTimeBytes);
  if (time < since_) return false;
  const std::string_view what = quoted_after(R"(,"what":)", line);
  const std::string_view actor = actor_of(line);
  const bool is_of_actor =
      actor_.empty() || actor == actor_ || quoted_after(R"(,"portal":)", line) == actor_;
  // An API server may report a denial with any words, but such a line has a result.
  if ((what == R"("gap")" || what == R"("snapshot")") &&
      line.find(R"(,"result":)") == std::string_view::npos) {
    return what == R"("gap")" && (actor.empty() || is_of_actor);
  }
  return is_of_actor && (until_.empty() || time <= until_) &&
         (object_.empty() || names_object(line));
}

bool AuditMatcher::names_object(std::string_view line) const {
  // Parsing takes much longer than this.
  const std::string_view tail = line.substr(std::min(line.size(), line.find(R"(,"what":)")));
  const auto has = [tail](std::string_view text) { return tail.find(text) != tail.npos; };
  const bool may_be_in_range = job_ != 0 && (has(R"("tasks":)") || has(R"("objects":)"));
  if (!has(needle_) && !may_be_in_range && !has(kEveryHost)) return false;
  const Json parsed = try_parse_json<Json>(line);
  if (!parsed.is_object()) return false;
  const std::vector<std::string> objects = objects_of(parsed);
  return std::any_of(objects.begin(), objects.end(),
                     [this](const std::string& object) { return covers(object); });
}

// "account lab" and "user ann" both find "account lab user ann", and "queue" finds every queue.
bool AuditMatcher::covers(const std::string& object) const {
  JobId first = 0;
  JobId last = 0;
  if (job_ != 0) return parse_jobs(object, &first, &last) && first <= job_ && job_ <= last;
  if (object == kEveryHost && absl::StartsWith(object_, "host ")) return true;
  return object == object_ || absl::StartsWith(object, object_ + " ") ||
         (absl::StartsWith(object_, "user ") && absl::EndsWith(object, " " + object_));
}

}  // namespace xce::service
