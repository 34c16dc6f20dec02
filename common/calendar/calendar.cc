#include "common/calendar/calendar.h"

#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

namespace xce {
namespace {

constexpr size_t kMaxBytes = 256;
constexpr int kMaxYears = 40;  // between two leap days on the same weekday

struct Field {
  const char* what;
  int least, most;
  std::string_view names = "";  // three letters each, from `least` on
};
constexpr Field kFields[] = {{"minute", 0, 59},
                             {"hour", 0, 23},
                             {"day", 1, 31},
                             {"month", 1, 12, "janfebmaraprmayjunjulaugsepoctnovdec"},
                             {"weekday", 0, 7, "sunmontuewedthufrisat"}};
constexpr std::pair<const char*, const char*> kNamed[] = {{"@hourly", "0 * * * *"},
                                                          {"@daily", "0 0 * * *"},
                                                          {"@weekly", "0 0 * * 0"},
                                                          {"@monthly", "0 0 1 * *"},
                                                          {"@yearly", "0 0 1 1 *"}};

bool has(uint64_t bits, int number) { return (bits >> number & 1) != 0; }

bool read_number(const Field& field, const std::string& word, int* number) {
  for (size_t at = 0; at < field.names.size(); at += 3) {
    *number = field.least + static_cast<int>(at / 3);
    if (field.names.substr(at, 3) == word) return true;
  }
  return absl::SimpleAtoi(word, number) && *number >= field.least && *number <= field.most;
}

// 0: it cannot be read.
uint64_t read_field(const Field& field, const std::string& text, bool as_in_0_3) {
  uint64_t bits = 0;
  for (const absl::string_view item : absl::StrSplit(text, ',')) {
    const std::vector<std::string> parts = absl::StrSplit(item, '/');
    const std::vector<std::string> ends = absl::StrSplit(parts[0], '-');
    int first = field.least, last = field.most, step = 1;
    if (parts.size() > 2 || ends.size() > 2) return 0;
    if (parts[0] != "*" &&
        !(read_number(field, ends.front(), &first) && read_number(field, ends.back(), &last)))
      return 0;
    if (parts.size() == 2 && !absl::SimpleAtoi(parts[1], &step)) return 0;
    if (parts.size() == 2 && ends.size() == 1) last = field.most;
    if (!as_in_0_3 && field.most == 7 && last == 0 && first > 0) last = 7;  // up to Sunday
    if (first > last || step < 1 || step > field.most + (as_in_0_3 ? 0 : 1)) return 0;
    for (int number = first; number <= last; number += step) bits |= uint64_t{1} << number;
  }
  return bits;
}

}  // namespace

absl::StatusOr<Calendar> Calendar::parse(std::string_view text, bool as_in_0_3) {
  std::string line = absl::AsciiStrToLower(std::string(text.substr(0, kMaxBytes)));
  if (!as_in_0_3 && line == "@annually") line = "@yearly";
  if (!as_in_0_3 && line == "@midnight") line = "@daily";
  for (const auto& [name, meaning] : kNamed)
    if (line == name) line = meaning;
  const std::vector<std::string> words =
      absl::StrSplit(line, absl::ByAnyChar(" \t"), absl::SkipEmpty());
  if (words.size() != std::size(kFields) || text.size() > kMaxBytes)
    return absl::InvalidArgumentError(
        "invalid cron schedule; expected MINUTE HOUR DAY MONTH WEEKDAY, as in '0 3 * * mon-fri', "
        "or @daily");
  Calendar out;
  uint64_t* const bits[] = {&out.minutes_, &out.hours_, &out.days_, &out.months_, &out.weekdays_};
  for (size_t i = 0; i < words.size(); ++i) {
    const Field& field = kFields[i];
    *bits[i] = read_field(field, words[i], as_in_0_3);
    if (*bits[i] == 0)
      return absl::InvalidArgumentError(absl::StrCat("'", words[i], "' is not a valid ", field.what,
                                                     " field; use *, or numbers from ", field.least,
                                                     " to ", field.most));
  }
  out.weekdays_ |= (out.weekdays_ & 1) << 7;  // Sunday is 0 or 7
  out.either_day_ = words[2][0] != '*' && words[4][0] != '*';
  if (!out.find(absl::CivilMinute(2000, 1, 1)))
    return absl::InvalidArgumentError("invalid cron schedule: no selected month has the given day");
  return out;
}

std::optional<absl::CivilMinute> Calendar::find(absl::CivilMinute from) const {
  const absl::CivilMonth end = absl::CivilMonth(from) + kMaxYears * 12;
  for (absl::CivilMonth month(from); month <= end; ++month) {
    for (int day = 1; day <= 31 && has(months_, month.month()); ++day) {
      if (!either_day_ && !has(days_, day)) continue;
      const absl::CivilDay date(month.year(), month.month(), day);
      if (date.day() != day || date < absl::CivilDay(from)) continue;
      const int weekday = static_cast<int>(absl::GetWeekday(date)) + 1;
      if (!has(weekdays_, weekday) && !(either_day_ && has(days_, day))) continue;
      const absl::CivilMinute midnight = date;
      for (int minute = from > midnight ? static_cast<int>(from - midnight) : 0; minute < 24 * 60;
           ++minute)
        if (has(hours_, minute / 60) && has(minutes_, minute % 60)) return midnight + minute;
    }
  }
  return std::nullopt;
}

}  // namespace xce
