// The schedule of a recurring job, written as in crontab(5). PURE.
#ifndef XCE_COMMON_CALENDAR_CALENDAR_H_
#define XCE_COMMON_CALENDAR_CALENDAR_H_

#include <cstdint>
#include <optional>
#include <string_view>

#include "absl/status/statusor.h"
#include "absl/time/civil_time.h"

namespace xce {

class Calendar {
 public:
  // "MINUTE HOUR DAY MONTH WEEKDAY", each a list of "*", numbers, names and ranges, with "/STEP"; or
  // @hourly, @daily, @weekly, @monthly, @yearly. InvalidArgument says what is wrong, also of a day
  // that never comes.
  // as_in_0_3: refuse what release 0.3 refused: @annually, @midnight, sat-sun and */60.
  static absl::StatusOr<Calendar> parse(std::string_view text, bool as_in_0_3 = false);

  bool has_every_hour() const { return hours_ == (uint64_t{1} << 24) - 1; }

  // Its first time that is not before `from`, on the same wall clock.
  absl::CivilMinute next(absl::CivilMinute from) const { return *find(from); }

 private:
  Calendar() = default;
  std::optional<absl::CivilMinute> find(absl::CivilMinute from) const;

  // A bit for each number.
  uint64_t minutes_ = 0, hours_ = 0, days_ = 0, months_ = 0, weekdays_ = 0;
  bool either_day_ = false;  // days and weekdays are both given: one of them is enough
};

}  // namespace xce

#endif  // XCE_COMMON_CALENDAR_CALENDAR_H_
