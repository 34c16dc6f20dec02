#include "model/text/when.h"

#include <time.h>

#include <string>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "common/base/status_macros.h"
#include "common/calendar/time_text.h"
#include "model/text/parse.h"

namespace xce::cli {
namespace {

absl::CivilSecond to_local_civil(int64_t seconds) {
  const time_t time = seconds;
  tm parts{};
  ::localtime_r(&time, &parts);
  return absl::CivilSecond(parts.tm_year + 1900, parts.tm_mon + 1, parts.tm_mday, parts.tm_hour,
                           parts.tm_min, parts.tm_sec);
}

int64_t from_local_civil(absl::CivilSecond civil) {
  tm parts = absl::ToTM(absl::FromCivil(civil, absl::UTCTimeZone()), absl::UTCTimeZone());
  parts.tm_isdst = -1;
  return ::mktime(&parts);
}

constexpr Zone kLocalZone = {to_local_civil, from_local_civil};

bool ends_with_unit(std::string_view text) { return text.find_last_of("smhd") == text.size() - 1; }

}  // namespace

absl::StatusOr<int64_t> parse_when(std::string_view text, int64_t now_ms) {
  if (const auto when_ms = parse_time_ms(text, now_ms, kLocalZone)) return *when_ms;
  if (!text.empty() && ends_with_unit(text)) RETURN_IF_ERROR(parse_duration_s(text).status());
  return absl::InvalidArgumentError(
      absl::StrCat("'", std::string(text),
                   "' is not a valid time; examples are 2h (two hours ago), today, yesterday, "
                   "14:30, 2026-11-30 and '2026-11-30 14:30'"));
}

absl::StatusOr<int64_t> parse_ahead(std::string_view text, int64_t now_ms) {
  if (const auto ahead_ms = parse_age_ms(text)) return now_ms + *ahead_ms;
  if (const bool plus = text.substr(0, 1) == "+"; plus || ends_with_unit(text)) {
    ASSIGN_OR_RETURN(const auto ahead_s, parse_duration_s(text.substr(plus ? 1 : 0)));
    return now_ms + int64_t{ahead_s} * 1000;
  }
  const bool tomorrow = text == "tomorrow";
  const auto when_ms = parse_time_ms(tomorrow ? "today" : text, now_ms, kLocalZone);
  if (!when_ms) {
    return absl::InvalidArgumentError(
        absl::StrCat("'", std::string(text),
                     "' is not a valid time; examples are 2h (from now), tomorrow, 18:00, "
                     "2026-11-30 and '2026-11-30 14:30'"));
  }
  if (!tomorrow && (*when_ms >= now_ms || text.find(':') > 2)) return *when_ms;
  return from_local_civil(to_local_civil(*when_ms / 1000) + 86'400) * 1000;
}

}  // namespace xce::cli
