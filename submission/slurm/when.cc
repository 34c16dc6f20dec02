#include "submission/slurm/when.h"

#include <time.h>

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

namespace xce::slurm {
namespace {

constexpr size_t kMaxWhenBytes = 256;
constexpr char kDecimalDigits[] = "0123456789";
constexpr std::pair<std::string_view, int> kNamedHours[] = {
    {"midnight", 0}, {"elevenses", 11}, {"noon", 12}, {"fika", 15}, {"teatime", 16}};
constexpr std::pair<std::string_view, int> kNamedDays[] = {
    {"today", 0}, {"tomorrow", 1}, {"yesterday", -1}};

struct When {
  tm parts{};
  bool day = false, year = false, clock = false;  // which of them were given
  std::optional<int> utc_offset_s;
};

// "12:34:56" as {12, 34, 56}. None: it is not so many numbers of at most four digits.
std::vector<int> numbers(const std::string& text, char separator, size_t least, size_t most) {
  std::vector<int> out;
  for (const std::string& piece : std::vector<std::string>(absl::StrSplit(text, separator))) {
    int number = 0;
    if (piece.size() > 4 || piece.find_first_not_of("0123456789") != piece.npos ||
        !absl::SimpleAtoi(piece, &number))
      return {};
    out.push_back(number);
  }
  return out.size() < least || out.size() > most ? std::vector<int>() : out;
}

bool set_clock(std::vector<int> clock, When* when) {
  clock.resize(3);
  when->parts.tm_hour = clock[0];
  when->parts.tm_min = clock[1];
  when->parts.tm_sec = clock[2];
  return !std::exchange(when->clock, true) && clock[0] < 24 && clock[1] < 60 && clock[2] < 60;
}

// year < 0: not given.
bool set_day(int year, int month, int day, When* when) {
  if (year >= 0) when->parts.tm_year = year < 100 ? year + 100 : year - 1900;
  when->year = year >= 0;
  when->parts.tm_mon = month - 1;
  when->parts.tm_mday = day;
  return !std::exchange(when->day, true) && month >= 1 && month <= 12 && day >= 1 && day <= 31 &&
         when->parts.tm_year >= 70;
}

bool read_clock(std::string text, When* when) {
  for (const auto& [word, hour] : kNamedHours)
    if (text == word) return set_clock({hour}, when);
  const std::string half = text.size() > 2 ? text.substr(text.size() - 2) : "";
  const bool halves = half == "am" || half == "pm";
  if (halves) text.resize(text.size() - 2);
  std::vector<int> clock = numbers(text, ':', halves ? 1 : 2, 3);
  if (clock.empty() || (halves && (clock[0] < 1 || clock[0] > 12))) return false;
  if (halves) clock[0] = clock[0] % 12 + (half == "pm" ? 12 : 0);
  return set_clock(clock, when);
}

bool read_day(const std::string& text, When* when) {
  for (const auto& [word, days] : kNamedDays) {
    if (text != word) continue;
    when->parts.tm_mday += days;
    return when->year = true, !std::exchange(when->day, true);
  }
  if (const auto day = numbers(text, '-', 3, 3); !day.empty())
    return set_day(day[0], day[1], day[2], when);
  for (const char separator : {'/', '.'})
    if (const auto day = numbers(text, separator, 2, 3); !day.empty())
      return set_day(day.size() == 3 ? day[2] : -1, day[0], day[1], when);
  if ((text.size() != 4 && text.size() != 6) || text.find_first_not_of("0123456789") != text.npos)
    return false;
  const auto pair = [&](size_t at) { return (text[at] - '0') * 10 + text[at + 1] - '0'; };
  return set_day(text.size() == 6 ? pair(4) : -1, pair(0), pair(2), when);
}

size_t end_of_run(std::string_view text, const char* characters, size_t from = 0) {
  return std::min(text.find_first_not_of(characters, from), text.size());
}

// The length of the day or clock with which the text begins; 0: there is none.
size_t part_size(std::string_view text) {
  for (const auto& named : kNamedHours)
    if (text.rfind(named.first, 0) == 0) return named.first.size();
  for (const auto& named : kNamedDays)
    if (text.rfind(named.first, 0) == 0) return named.first.size();
  // Only a day such as "2027-01-20" contains dashes. In "0120-12:34", the dash is a separator.
  size_t end = end_of_run(text, kDecimalDigits);
  for (int dashes = 0; end > 0 && text.substr(end, 1) == "-";) {
    end = end_of_run(text, kDecimalDigits, end + 1);
    if (++dashes == 2) return end;
  }
  end = end_of_run(text, "0123456789:/.");
  const size_t half = end_of_run(text, " ", end);
  return text.substr(half, 2) == "am" || text.substr(half, 2) == "pm" ? half + 2 : end;
}

// "z", "+01:00", "-0800" or "+01".
std::optional<int> read_utc_offset_s(std::string_view text) {
  if (text == "z") return 0;
  if (text.front() != '+' && text.front() != '-') return std::nullopt;
  std::string offset(text.substr(1));
  if (offset.size() == 2) offset += "00";
  if (offset.size() == 4) offset.insert(2, ":");
  const std::vector<int> clock = numbers(offset, ':', 2, 2);
  if (clock.empty() || clock[0] > 23 || clock[1] > 59) return std::nullopt;
  return (text.front() == '-' ? -60 : 60) * (clock[0] * 60 + clock[1]);
}

// A day and a clock in either order, separated by blanks, '-' or 't'. Slurm takes an offset from
// UTC for a second clock, which is never what was meant.
bool read_parts(std::string_view text, When* when) {
  while (true) {
    text.remove_prefix(end_of_run(text, " "));
    const bool begun = when->day || when->clock;
    if (text.empty()) return begun;
    if (when->year && when->clock) {
      when->utc_offset_s = read_utc_offset_s(text);
      return when->utc_offset_s.has_value();
    }
    if (begun && part_size(text) == 0 && (text.front() == '-' || text.front() == 't'))
      text.remove_prefix(1);
    std::string part(text.substr(0, part_size(text)));
    text.remove_prefix(part.size());
    part.erase(std::remove(part.begin(), part.end(), ' '), part.end());
    if (!read_clock(part, when) && !read_day(part, when)) return false;
  }
}

// What follows "now": "+1hour", "-60".
bool read_distance(std::string_view text, int64_t* ms) {
  const size_t unit_at = std::min(text.find_first_not_of("0123456789", 1), text.size());
  const std::string unit(text.substr(unit_at));
  if (!absl::SimpleAtoi(std::string(text.substr(0, unit_at)), ms) || *ms > 1e10 || *ms < -1e10)
    return false;
  for (const auto& [word, seconds] : {std::pair("seconds", 1),
                                      {"minutes", 60},
                                      {"hours", 3600},
                                      {"days", 86400},
                                      {"weeks", 7 * 86400}}) {
    if (std::string_view(word).substr(0, unit.size()) != unit) continue;
    *ms *= seconds * 1000;
    return true;
  }
  return false;
}

}  // namespace

absl::StatusOr<int64_t> parse_when(std::string_view given, int64_t now_ms, bool ahead) {
  const absl::Status bad = absl::InvalidArgumentError(
      absl::StrCat("Invalid time specification: ", std::string(given.substr(0, 100))));
  if (given.size() > kMaxWhenBytes) return bad;
  std::string text = absl::AsciiStrToLower(std::string(given));
  if (text.rfind("now", 0) == 0) {
    text.erase(std::remove(text.begin(), text.end(), ' '), text.end());
    int64_t distance_ms = 0;
    if (text != "now" && !read_distance(std::string_view(text).substr(3), &distance_ms)) return bad;
    return now_ms + distance_ms;
  }
  if (text.rfind("uts", 0) == 0) {
    uint32_t seconds = 0;
    if (!absl::SimpleAtoi(text.substr(3), &seconds)) return bad;
    return int64_t{seconds} * 1000;
  }
  When when;
  const time_t now = now_ms / 1000;
  ::localtime_r(&now, &when.parts);
  when.parts.tm_hour = when.parts.tm_min = when.parts.tm_sec = 0;
  const int this_month = when.parts.tm_mon;
  if (!read_parts(text, &when)) return bad;
  if (when.utc_offset_s) return (int64_t{::timegm(&when.parts)} - *when.utc_offset_s) * 1000;
  if (!ahead && !when.year && when.parts.tm_mon > this_month) --when.parts.tm_year;
  const auto ms_of = [](tm parts) {
    parts.tm_isdst = -1;
    return int64_t{::mktime(&parts)} * 1000;
  };
  if (ahead && ms_of(when.parts) <= now_ms) {
    if (!when.day) ++when.parts.tm_mday;
    if (when.day && !when.year) ++when.parts.tm_year;
  }
  return ms_of(when.parts);
}

}  // namespace xce::slurm
