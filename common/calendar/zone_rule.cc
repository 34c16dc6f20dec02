#include "common/calendar/zone_rule.h"

#include <algorithm>
#include <cstddef>

#include "absl/strings/ascii.h"
#include "absl/time/civil_time.h"

namespace xce {
namespace {

constexpr size_t kMaxRuleBytes = 100;
constexpr int32_t kHourS = 3600;
constexpr int64_t kDayMs = 86'400'000;
constexpr int kMaxOffsetHours = 24, kMaxTimeHours = 167;

int64_t year_of(int64_t time_ms) { return (absl::CivilSecond(1970) + time_ms / 1000).year(); }

}  // namespace

// After a mistake, the results mean nothing.
class ZoneRule::Reader {
 public:
  explicit Reader(std::string_view text) : rest_(text) {}

  bool is_complete() const { return is_valid_ && rest_.empty(); }
  bool at(char letter) const { return !rest_.empty() && rest_.front() == letter; }

  void skip_name() {
    const bool is_quoted = take('<');
    size_t length = 0;
    for (; !rest_.empty(); ++length, rest_.remove_prefix(1)) {
      const auto letter = static_cast<unsigned char>(rest_.front());
      const bool is_numeric = absl::ascii_isdigit(letter) || at('+') || at('-');
      if (!absl::ascii_isalpha(letter) && !(is_quoted && is_numeric)) break;
    }
    require(length >= 3 && (!is_quoted || take('>')));
  }
  // [+-]hh[:mm[:ss]]
  int32_t seconds(int max_hours) {
    const bool is_negative = !take('+') && take('-');
    int32_t sum_s = number(0, max_hours) * kHourS;
    if (take(':')) sum_s += number(0, 59) * 60;
    if (take(':')) sum_s += number(0, 59);
    return is_negative ? -sum_s : sum_s;
  }
  // ,Mm.w.d[/time]
  Change change() {
    Change read;
    require(take(',') && take('M'));
    read.month = number(1, 12);
    require(take('.'));
    read.week = number(1, 5);
    require(take('.'));
    read.weekday = number(0, 6);
    read.time_s = take('/') ? seconds(kMaxTimeHours) : 2 * kHourS;
    return read;
  }

 private:
  void require(bool condition) { is_valid_ = is_valid_ && condition; }
  bool take(char letter) {
    if (!at(letter)) return false;
    rest_.remove_prefix(1);
    return true;
  }
  int number(int min, int max) {
    int value = 0, digits = 0;
    for (; digits < 3 && !rest_.empty() && absl::ascii_isdigit(rest_.front()); ++digits) {
      value = 10 * value + (rest_.front() - '0');
      rest_.remove_prefix(1);
    }
    require(digits != 0 && value >= min && value <= max);
    return value;
  }

  std::string_view rest_;
  bool is_valid_ = true;
};

std::optional<ZoneRule> ZoneRule::parse(std::string_view text) {
  if (text.size() > kMaxRuleBytes) return std::nullopt;
  Reader in(text);
  in.skip_name();
  ZoneRule rule(-in.seconds(kMaxOffsetHours));  // POSIX counts westward
  if (in.is_complete()) return rule;
  in.skip_name();
  rule.saving_s_ = in.at(',') ? rule.standard_s_ + kHourS : -in.seconds(kMaxOffsetHours);
  rule.start_ = in.change();
  rule.end_ = in.change();
  return in.is_complete() ? std::optional(rule) : std::nullopt;
}

int64_t ZoneRule::utc_ms_of(const Change& change, int64_t year, int32_t offset_s) {
  const auto weekday = static_cast<absl::Weekday>((change.weekday + 6) % 7);
  const absl::CivilDay first(year, change.month, 1);
  absl::CivilDay day = absl::NextWeekday(first - 1, weekday) + 7 * (change.week - 1);
  if (day.month() != change.month) day -= 7;
  return (day - absl::CivilDay(1970)) * kDayMs + int64_t{change.time_s - offset_s} * 1000;
}

int64_t ZoneRule::next_change_ms(int64_t utc_ms) const {
  int64_t next_ms = INT64_MAX;
  for (int64_t year = year_of(utc_ms); next_ms == INT64_MAX; ++year)
    for (const int64_t change_ms :
         {utc_ms_of(start_, year, standard_s_), utc_ms_of(end_, year, saving_s_)})
      if (change_ms > utc_ms) next_ms = std::min(next_ms, change_ms);
  return next_ms;
}

int64_t ZoneRule::to_local_ms(int64_t utc_ms) const {
  bool is_saving = false;
  if (has_changes()) {
    const int64_t year = year_of(utc_ms);
    const int64_t start_ms = utc_ms_of(start_, year, standard_s_);
    const int64_t end_ms = utc_ms_of(end_, year, saving_s_);
    is_saving = start_ms < end_ms ? start_ms <= utc_ms && utc_ms < end_ms
                                  : start_ms <= utc_ms || utc_ms < end_ms;
  }
  return utc_ms + int64_t{is_saving ? saving_s_ : standard_s_} * 1000;
}

int64_t ZoneRule::to_utc_ms(int64_t local_ms) const {
  const int64_t early_ms = local_ms - int64_t{std::max(standard_s_, saving_s_)} * 1000;
  if (to_local_ms(early_ms) == local_ms) return early_ms;
  return local_ms - int64_t{std::min(standard_s_, saving_s_)} * 1000;
}

}  // namespace xce
