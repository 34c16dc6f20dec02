#include "common/calendar/time_text.h"

#include <algorithm>
#include <initializer_list>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/time/time.h"

namespace xce {
namespace {

constexpr size_t kMaxTimeTextBytes = 128;
constexpr absl::Duration kMaxAge = absl::Hours(300 * 366 * 24);
constexpr absl::CivilSecond kCivilEpoch(1970);

// The milliseconds from kCivilEpoch to the text's time, if it has one of these forms.
std::optional<int64_t> read_any_form(const std::string& text,
                                     std::initializer_list<const char*> forms,
                                     const char* suffix = "") {
  const absl::Time end = absl::FromCivil(absl::CivilYear(10'000), absl::UTCTimeZone());
  for (const char* const form : forms) {
    absl::Time time;
    if (absl::ParseTime(absl::StrCat(form, suffix), text, &time, nullptr) &&
        time >= absl::UnixEpoch() && time < end)
      return absl::ToUnixMillis(time);
  }
  return std::nullopt;
}

// ISO 8601 allows a comma before a fraction, and `date` pads a number with a space.
std::string normalized_time(std::string_view text) {
  std::string word;
  for (const char c : text) {
    const bool is_padding = absl::ascii_isspace(c) && !word.empty() &&
                            std::string_view("-:T").find(word.back()) != std::string_view::npos;
    if (!is_padding) word += c == ',' ? '.' : c;
  }
  return word;
}

std::optional<int64_t> read_date(const std::string& text, const char* suffix) {
  return read_any_form(text,
                       {"%Y-%m-%d", "%Y-%m-%d %H:%M", "%Y-%m-%d %H:%M:%E*S", "%Y-%m-%dT%H:%M",
                        "%Y-%m-%dT%H:%M:%E*S"},
                       suffix);
}

}  // namespace

const Zone kUtcZone = {[](int64_t seconds) { return kCivilEpoch + seconds; },
                       [](absl::CivilSecond civil) -> int64_t { return civil - kCivilEpoch; }};

std::optional<int64_t> parse_age_ms(std::string_view text) {
  if (text.size() > kMaxTimeTextBytes) return std::nullopt;
  const bool is_negative = text.substr(0, 1) == "-";
  if (is_negative || text.substr(0, 1) == "+") text.remove_prefix(1);
  if (text == "0") return 0;
  const std::string word =
      absl::StrReplaceAll(absl::AsciiStrToLower(std::string(text)), {{"µ", "u"}, {"μ", "u"}});
  constexpr char kNumber[] = "0123456789.";
  absl::Duration age;
  size_t at = 0;
  do {
    const size_t unit = word.find_first_not_of(kNumber, at);
    if (unit == at || unit == std::string::npos) return std::nullopt;
    const size_t end = std::min(word.find_first_of(kNumber, unit), word.size());
    const bool is_days = word.compare(unit, end - unit, "d") == 0;
    absl::Duration part;
    if (!absl::ParseDuration(is_days ? word.substr(at, unit - at) + "h" : word.substr(at, end - at),
                             &part))
      return std::nullopt;
    age += is_days ? 24 * part : part;
    at = end;
  } while (at < word.size());
  if (age > (is_negative ? absl::ZeroDuration() : kMaxAge)) return std::nullopt;
  return absl::ToInt64Milliseconds(age);
}

std::optional<int64_t> parse_time_ms(std::string_view text, int64_t now_ms, const Zone& zone) {
  if (text.size() > kMaxTimeTextBytes) return std::nullopt;
  const auto after = [&zone](absl::CivilSecond start, int64_t civil_ms) {
    return zone.to_seconds(start + civil_ms / 1000) * 1000 + civil_ms % 1000;
  };
  const absl::CivilDay today(zone.to_civil(now_ms / 1000));
  if (text == "now") return now_ms;
  if (text == "today") return after(today, 0);
  if (text == "yesterday") return after(today - 1, 0);
  if (const auto age_ms = parse_age_ms(text)) return now_ms - *age_ms;
  const std::string word = normalized_time(text);
  if (const auto ms = read_any_form(word, {"%H:%M", "%H:%M:%E*S"})) return after(today, *ms);
  if (const auto ms = read_any_form(word, {"%Y-%m"})) return after(kCivilEpoch, *ms);
  if (const auto ms = read_date(word, "")) return after(kCivilEpoch, *ms);
  return read_date(word, "%Ez");
}

}  // namespace xce
