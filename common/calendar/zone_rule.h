// A time zone as a POSIX rule, such as "CET-1CEST,M3.5.0,M10.5.0/3". Unlike a name, a rule gives the
// same times on every machine, whatever its time zone database. PURE.
#ifndef XCE_COMMON_CALENDAR_ZONE_RULE_H_
#define XCE_COMMON_CALENDAR_ZONE_RULE_H_

#include <cstdint>
#include <optional>
#include <string_view>

namespace xce {

// Times are milliseconds since 1970-01-01 00:00, in UTC or on the zone's clocks.
class ZoneRule {
 public:
  // A zone without daylight saving time, this far east of UTC.
  explicit ZoneRule(int32_t offset_s = 0) : standard_s_(offset_s), saving_s_(offset_s) {}
  // Accepts at most 100 bytes, and dates only in the form Mmonth.week.day.
  static std::optional<ZoneRule> parse(std::string_view text);

  bool has_changes() const { return standard_s_ != saving_s_; }
  // The first change of the clocks after this time. Requires has_changes().
  int64_t next_change_ms(int64_t utc_ms) const;

  int64_t to_local_ms(int64_t utc_ms) const;
  // A time that the clocks skip or repeat has the offset from before that change.
  int64_t to_utc_ms(int64_t local_ms) const;

 private:
  struct Change {
    int month = 0, week = 0, weekday = 0;  // week 5 is the last, and weekday 0 is Sunday
    int32_t time_s = 0;                    // on the clocks before the change
  };
  class Reader;

  static int64_t utc_ms_of(const Change& change, int64_t year, int32_t offset_s);

  int32_t standard_s_, saving_s_;
  Change start_, end_;  // of daylight saving time
};

}  // namespace xce

#endif  // XCE_COMMON_CALENDAR_ZONE_RULE_H_
