// Points in time as users type them, for `xce`, REST and reports. Slurm's commands have their own
// syntax. PURE.
#ifndef XCE_COMMON_CALENDAR_TIME_TEXT_H_
#define XCE_COMMON_CALENDAR_TIME_TEXT_H_

#include <cstdint>
#include <optional>
#include <string_view>

#include "absl/time/civil_time.h"

namespace xce {

// Converts between a civil time and seconds since the epoch. absl::TimeZone cannot represent the
// local zone, because it does not read POSIX rules in TZ.
struct Zone {
  absl::CivilSecond (*to_civil)(int64_t seconds);
  int64_t (*to_seconds)(absl::CivilSecond civil);
};
extern const Zone kUtcZone;

// "90m", "1d12h", "0.5d" or "250ms", up to 300 years. Only "0" needs no unit.
std::optional<int64_t> parse_age_ms(std::string_view text);

// Returns milliseconds since the epoch for:
//
//   an age                                  that long before now_ms; the result can be negative
//   now, today, yesterday                   the last two at midnight
//   14:30, 14:30:05                         today
//   2026-11, 2026-11-30, 2026-11-30 14:30   from 1970 to 9999; also with T, seconds and a fraction
//
// A date or time is in `zone`, unless a date ends with Z or an offset such as +02:00.
std::optional<int64_t> parse_time_ms(std::string_view text, int64_t now_ms, const Zone& zone);

}  // namespace xce

#endif  // XCE_COMMON_CALENDAR_TIME_TEXT_H_
