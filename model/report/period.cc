#include "model/report/period.h"

#include <algorithm>
#include <array>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/time/civil_time.h"
#include "absl/time/time.h"
#include "common/base/utf8.h"
#include "common/calendar/time_text.h"
#include "model/codes/client.h"
#include "model/codes/coded_status.h"

namespace xce::report {
namespace {

constexpr int kFirstYear = 1970, kLastYear = 9998;
constexpr size_t kMaxQuotedBytes = 64;

absl::Status period_error(const CodedText& reason) {
  return coded_status(absl::StatusCode::kInvalidArgument, reason);
}

absl::Time start_of(absl::CivilSecond time) { return absl::FromCivil(time, absl::UTCTimeZone()); }

template <typename MonthOrYear>
Period whole(MonthOrYear unit) {
  return {absl::ToUnixMillis(start_of(unit)), absl::ToUnixMillis(start_of(unit + 1))};
}

std::optional<int> number_between(const std::string& text, int least, int most) {
  int number = 0;
  if (text.find_first_not_of("0123456789") != std::string::npos ||
      !absl::SimpleAtoi(text, &number) || number < least || number > most) {
    return std::nullopt;
  }
  return number;
}

absl::Status parse_bound(const std::string& text, int64_t now_ms, int64_t* bound_ms) {
  if (text.empty()) return absl::OkStatus();
  const std::optional<int64_t> time_ms = parse_time_ms(text, now_ms, kUtcZone);
  if (!time_ms || *time_ms < 0 || *time_ms > whole(absl::CivilYear(kLastYear)).until_ms) {
    return period_error(code::kInvalidReportTime(utf8::cut(text, kMaxQuotedBytes)));
  }
  *bound_ms = *time_ms;
  return absl::OkStatus();
}

absl::StatusOr<Period> parse_month(const std::string& text, std::optional<int> year,
                                   absl::CivilMonth current) {
  if (absl::EqualsIgnoreCase(text, "last")) {
    if (year) return period_error(code::kReportPeriodConflict());
    return whole(current - 1);
  }
  std::optional<int> month = month_named(text);
  if (!month) month = number_between(text, 1, 12);
  if (const size_t dash = text.find('-'); dash != std::string::npos) {
    if (year) return period_error(code::kReportPeriodConflict());
    year = number_between(text.substr(0, dash), kFirstYear, kLastYear);
    if (year) month = number_between(text.substr(dash + 1), 1, 12);
  }
  if (!month) return period_error(code::kInvalidReportMonth(utf8::cut(text, kMaxQuotedBytes)));
  if (year) return whole(absl::CivilMonth(*year, *month));
  return whole(absl::CivilMonth(current.year() - (*month > current.month() ? 1 : 0), *month));
}

}  // namespace

absl::StatusOr<Period> parse_period(const PeriodOptions& options, int64_t now_ms) {
  if (!options.since.empty() || !options.until.empty()) {
    if (!options.month.empty() || !options.year.empty()) {
      return period_error(code::kReportPeriodConflict());
    }
    Period period{0, now_ms};
    absl::Status status = parse_bound(options.since, now_ms, &period.since_ms);
    status.Update(parse_bound(options.until, now_ms, &period.until_ms));
    if (!status.ok()) return status;
    if (period.since_ms < period.until_ms) return period;
    return period_error(
        code::kEmptyReportPeriod(utc_text(period.since_ms), utc_text(period.until_ms)));
  }
  const auto year = number_between(options.year, kFirstYear, kLastYear);
  if (!year && !options.year.empty()) {
    return period_error(code::kInvalidReportYear(utf8::cut(options.year, kMaxQuotedBytes)));
  }
  const auto current = absl::ToCivilMonth(absl::FromUnixMillis(now_ms), absl::UTCTimeZone());
  if (!options.month.empty()) return parse_month(options.month, year, current);
  return year ? whole(absl::CivilYear(*year)) : whole(current);
}

absl::StatusOr<Period> parse_open_period(const PeriodOptions& options, int64_t now_ms) {
  const bool has_end = !(options.month + options.year + options.until).empty();
  if (!has_end && options.since.empty()) return Period();
  absl::StatusOr<Period> period = parse_period(options, now_ms);
  if (period.ok() && !has_end) period->until_ms = 0;
  return period;
}

// The ledger would round a script's "$(date)" down, and omit the current hour.
bool means_present(int64_t until_ms, int64_t now_ms) {
  constexpr int64_t kRecentMs = 60'000, kWholeHourMs = 3'600'000;
  return until_ms >= now_ms || (until_ms >= now_ms - kRecentMs && until_ms % kWholeHourMs != 0);
}

std::optional<CodedText> period_notice(Period asked, Period covered, int64_t now_ms) {
  const auto differ = [now_ms](int64_t a_ms, int64_t b_ms) {
    return std::min(a_ms, now_ms) != std::min(b_ms, now_ms);
  };
  if (!differ(covered.since_ms, asked.since_ms) && !differ(covered.until_ms, asked.until_ms))
    return std::nullopt;
  return code::kReportPeriodMoved(utc_text(covered.since_ms), utc_text(covered.until_ms));
}

std::optional<int> month_named(const std::string& name) {
  constexpr std::array kMonths = {"January",   "February", "March",    "April",
                                  "May",       "June",     "July",     "August",
                                  "September", "October",  "November", "December"};
  for (size_t i = 0; i < kMonths.size() && name.size() >= 3; ++i) {
    if (absl::StartsWithIgnoreCase(kMonths[i], name)) return static_cast<int>(i) + 1;
  }
  return std::nullopt;
}

std::string utc_text(int64_t time_ms) {
  return absl::FormatTime("%Y-%m-%dT%H:%M:%SZ", absl::FromUnixMillis(time_ms), absl::UTCTimeZone());
}

}  // namespace xce::report
