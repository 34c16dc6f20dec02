// What JSON has otherwise than the lists of fields say.
#include <cmath>
#include <cstdlib>
#include <string_view>
#include <unordered_map>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_format.h"
#include "absl/strings/strip.h"
#include "absl/time/time.h"
#include "model/configuration/pool_rules.h"
#include "model/json/forms.h"
#include "model/settings/setting_syntax.h"
#include "xce/config.h"

namespace xce {
namespace {

static_assert(XCE_MAX_SCRIPT_BYTES == 1048576, "the $jsonMax of JobSpec.script");

struct Rule {
  const char* member;
  const char* words;  // for readers of the schema
  unsigned special = 0;
  const char* name = "";  // where it is another one
  uint64_t most = 0;
};

// From the schema's annotations. A field without a row is in JSON under its own name.
constexpr Rule kRules[] = {
#include "model/types/json_rules.inc"
};

int64_t read_time(const JsonField& field, const JsonRequest& from) {
  absl::Time time;
  std::string error;
  if (!from.is_string() ||
      !absl::ParseTime(absl::RFC3339_full, from.get<std::string>(), &time, &error))
    refuse(field, "must be a time such as \"2026-01-31T08:00:00Z\"");
  return absl::ToUnixMillis(time);
}

uint64_t read_states(const JsonField& field, const JsonRequest& from) {
  std::vector<std::string> words;
  JsonForm<std::vector<std::string>>::read({field.name}, from, &words);
  uint64_t states = 0;
  for (const std::string& word : words) {
    JobState state;
    if (absl::EqualsIgnoreCase(word, "active"))
      states |= kAliveStates;
    else if (absl::EqualsIgnoreCase(word, "ended"))
      states |= kEndedStates;
    else if (parse_job_state(word, &state))
      states |= 1 << static_cast<int>(state);
    else
      throw BadRequest(
          code::kUnknownStateName(word, absl::StrJoin(JsonForm<JobState>::words(), ", ")));
  }
  return states;
}

uint64_t read_umask(const JsonField& field, const JsonRequest& from) {
  const std::string text = from.is_string() ? from.get<std::string>() : "";
  if (text.empty() || text.size() > 4 || text.find_first_not_of("01234567") != text.npos ||
      std::strtoul(text.c_str(), nullptr, 8) > 0777)
    refuse(field, "must be a mask in octal digits, such as \"022\"");
  return kUmaskGiven | std::strtoul(text.c_str(), nullptr, 8);
}

uint64_t read_digits(const JsonField& field, const JsonRequest& from) {
  uint64_t value = 0;
  if (!absl::SimpleAtoi(from.get<std::string>(), &value))
    refuse(field, "must be a 64-bit number in decimal digits");
  return value;
}

uint64_t read_micros(const JsonField& field, const JsonRequest& from) {
  constexpr double kMost = 1e9;  // up to here, a double holds every millionth
  const double value = from.is_number() ? from.get<double>() : -1;
  const double micros = std::round(value * kMicrosPerUnit);
  if (value < 0 || value > kMost || micros / kMicrosPerUnit != value)
    refuse(field, "must be a number from 0 to 1000000000 with at most six decimal places");
  return static_cast<uint64_t>(micros);
}

}  // namespace

Json object_of(std::vector<std::pair<std::string, Json>> members) {
  Json out = Json::object();
  auto& unique = out.get_ref<Json::object_t&>();
  unique.reserve(members.size());
  std::map<std::string_view, Json*> by_key;
  for (auto& [key, value] : members) {
    Json*& place = by_key[key];
    if (place == nullptr) place = &unique.emplace_back(key, Json()).second;
    *place = std::move(value);
  }
  return out;
}

Json write_pairs(const std::vector<std::string>& pairs) {
  std::vector<std::pair<std::string, Json>> members;
  for (const std::string& pair : pairs) {
    const size_t equals = pair.find('=');
    members.emplace_back(pair.substr(0, equals),
                         equals == std::string::npos ? "" : pair.substr(equals + 1));
  }
  return object_of(std::move(members));
}

JsonField json_field(const char* type, const char* member, bool is_int64) {
  static const auto* const rules = [] {
    auto* const by_member = new std::unordered_map<std::string_view, const Rule*>;
    for (const Rule& rule : kRules) by_member->emplace(rule.member, &rule);
    return by_member;
  }();
  JsonField field{member};
  const std::string key = absl::StrCat(type, ".", member);
  if (const auto it = rules->find(key); it != rules->end()) {
    const Rule& rule = *it->second;
    if (*rule.name != '\0') field.name = rule.name;
    field.special = rule.special;
    field.most = rule.most;
    field.words = rule.words;
  }
  if (const SettingType* const setting = setting_type_of(key)) {
    field.words += syntax_of(*setting).in_json;
    if (is_limit(*setting)) field.special |= kLimit;
    if (*setting == SettingType::kSpendingLimit) field.special |= kNone;
  }
  if (is_int64 && !field.is(kDuration) && absl::EndsWith(field.name, "_ms")) {
    field.special |= kMoment;
    field.name = absl::StrCat(absl::StripSuffix(field.name, "_ms"), "_time");
  }
  return field;
}

Json write_number(const JsonField& field, uint64_t value, bool negative) {
  if ((field.is(kNone | kMoment | kUmask) && value == 0) || (field.is(kDuration) && negative))
    return nullptr;
  if (field.is(kMoment))
    return absl::FormatTime("%Y-%m-%dT%H:%M:%E3SZ",
                            absl::FromUnixMillis(static_cast<int64_t>(value)), absl::UTCTimeZone());
  if (field.is(kMicros)) return static_cast<double>(value) / kMicrosPerUnit;
  if (field.is(kDigits)) return std::to_string(value);
  if (field.is(kUmask)) return absl::StrFormat("%03o", value & 0777);
  return negative ? Json(static_cast<int64_t>(value)) : Json(value);
}

uint64_t read_number(const JsonField& field, const JsonRequest& from, int64_t least,
                     uint64_t most) {
  if (field.is(kMoment)) return static_cast<uint64_t>(read_time(field, from));
  if (field.is(kStates)) return read_states(field, from);
  if (field.is(kUmask)) return read_umask(field, from);
  if (field.is(kDigits) && from.is_string()) return read_digits(field, from);
  if (field.is(kLimit) && says_no_limit(from)) return 0;
  if (field.is(kMicros)) return read_micros(field, from);
  if (field.is(kFromOne)) least = 1;
  if (field.most != 0) most = field.most;
  const bool fits = from.is_number_unsigned()
                        ? from.get<uint64_t>() <= most &&
                              (least <= 0 || from.get<uint64_t>() >= static_cast<uint64_t>(least))
                        : from.is_number_integer() && from.get<int64_t>() >= least;
  if (!fits)
    refuse(field, absl::StrCat("must be a whole number from ", least, " to ", most,
                               field.is(kLimit) ? ", or \"unlimited\"" : ""));
  return from.get<uint64_t>();
}

Json describe_number(const JsonField& field, int64_t least, uint64_t most) {
  if (field.is(kMoment)) return {{"type", "string"}, {"format", "date-time"}, {"nullable", true}};
  if (field.is(kDigits | kUmask)) return {{"type", "string"}, {"nullable", field.is(kUmask)}};
  Json out = {{"type", field.is(kMicros) ? "number" : "integer"}};
  if (least == 0 || field.is(kFromOne)) out["minimum"] = field.is(kFromOne) ? 1 : 0;
  if (field.most != 0 || most <= UINT32_MAX) out["maximum"] = field.most != 0 ? field.most : most;
  if (field.is(kLimit)) out["format"] = "limit";
  if (field.is(kNone | kMayBeNull | kDuration)) out["nullable"] = true;
  return out;
}

}  // namespace xce
