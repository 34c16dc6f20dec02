#include "model/types/reservation.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace xce {
namespace {

struct RepetitionRow {
  const char* name;
  int64_t period_h, longest_period_h;
};
constexpr RepetitionRow kRepetitions[] = {{"none", 0, 0},      {"hourly", 1, 1},
                                          {"daily", 24, 24},   {"weekly", 168, 168},
                                          {"weekday", 24, 72}, {"weekend", 24, 144}};

RepetitionRow repetition_row(Repetition repeat) {
  const auto index = static_cast<size_t>(repeat);
  return index < std::size(kRepetitions) ? kRepetitions[index] : RepetitionRow{"?", 0, 0};
}

constexpr int64_t hours_in_ms(int64_t hours) { return hours * 3'600'000; }

}  // namespace

const char* name_of(Repetition repeat) { return repetition_row(repeat).name; }

std::optional<Repetition> repetition_named(std::string_view name) {
  for (size_t i = 0; i < std::size(kRepetitions); ++i) {
    if (name == kRepetitions[i].name) return static_cast<Repetition>(i);
  }
  return std::nullopt;
}

Timetable::Timetable(const Reservation& reservation)
    : first_{reservation.start_ms, reservation.end_ms},
      repeat_(reservation.repeat),
      zone_(reservation.utc_offset_s) {
  if (!repeats()) return;
  if (repeat_ != Repetition::kHourly)
    zone_ = ZoneRule::parse(reservation.time_zone).value_or(zone_);
  const auto local_ms = [this](int64_t utc_ms) {  // a request's times are not checked yet
    return zone_.to_local_ms(std::clamp<int64_t>(utc_ms, 0, INT64_MAX / 2));
  };
  local_ = {local_ms(first_.start_ms), local_ms(first_.end_ms)};
}

int64_t Timetable::period_ms() const { return hours_in_ms(repetition_row(repeat_).period_h); }

int64_t Timetable::longest_gap_ms() const {
  return hours_in_ms(repetition_row(repeat_).longest_period_h) - (first_.end_ms - first_.start_ms);
}

bool Timetable::skips(int64_t local_start_ms) const {
  if (repeat_ != Repetition::kWeekday && repeat_ != Repetition::kWeekend) return false;
  // The epoch was three days after a Monday.
  const bool weekend = (local_start_ms + hours_in_ms(72)) / hours_in_ms(24) % 7 >= 5;
  return weekend != (repeat_ == Repetition::kWeekend);
}

Occurrence Timetable::next(int64_t time_ms) const {
  const int64_t step_ms = period_ms();
  if (step_ms == 0) return first_;
  time_ms = std::clamp<int64_t>(time_ms, 0, INT64_MAX / 2);
  // A change of the clocks can move the end of the preceding occurrence past this time.
  const int64_t ended = (time_ms - first_.end_ms) / step_ms - (zone_.has_changes() ? 1 : 0);
  for (int64_t shift_ms = std::max<int64_t>(ended, 0) * step_ms;; shift_ms += step_ms) {
    if (skips(local_.start_ms + shift_ms)) continue;
    Occurrence one = first_;
    if (shift_ms != 0)
      one = {zone_.to_utc_ms(local_.start_ms + shift_ms),
             zone_.to_utc_ms(local_.end_ms + shift_ms)};
    // The clocks may skip its start, but not its end.
    if (one.end_ms <= one.start_ms) one.end_ms = one.start_ms + (first_.end_ms - first_.start_ms);
    if (one.end_ms > time_ms) return one;
  }
}

bool Timetable::overlaps(int64_t from_ms, int64_t until_ms) const {
  const Occurrence occurrence = next(from_ms);
  return from_ms < occurrence.end_ms && until_ms > occurrence.start_ms;
}

bool Timetable::meets(const Timetable& other, int64_t now_ms) const {
  if (!repeats() && !other.repeats()) return other.overlaps(first_.start_ms, first_.end_ms);
  const int64_t from_ms = std::max({now_ms, first_.start_ms, other.first_.start_ms});
  if (meets_from(other, from_ms)) return true;
  // Each change of the clocks within a year starts another pattern.
  for (const ZoneRule* const zone : {&zone_, &other.zone_}) {
    if (!zone->has_changes() || !repeats() || !other.repeats()) continue;
    const int64_t change_ms = zone->next_change_ms(from_ms);
    if (meets_from(other, change_ms) || meets_from(other, zone->next_change_ms(change_ms)))
      return true;
  }
  return false;
}

bool Timetable::meets_from(const Timetable& other, int64_t time_ms) const {
  const bool is_rarer = !repeats() || (other.repeats() && period_ms() > other.period_ms());
  const Timetable& rare = is_rarer ? *this : other;
  const Timetable& frequent = is_rarer ? other : *this;
  // Their pattern recurs after at most seven whole occurrences of the rarer one.
  for (int i = 0; i < 8 && !rare.is_over(time_ms); ++i) {
    const Occurrence one = rare.next(time_ms);
    if (frequent.overlaps(std::max(one.start_ms, time_ms), one.end_ms)) return true;
    time_ms = one.end_ms;
  }
  return false;
}

Reservation at_occurrence(Reservation reservation, int64_t now_ms) {
  const Occurrence occurrence = Timetable(reservation).next(now_ms);
  reservation.start_ms = occurrence.start_ms;
  reservation.end_ms = occurrence.end_ms;
  return reservation;
}

bool reserves_host(const Reservation& reservation, const std::string& host) {
  return reservation.all_hosts ||
         std::binary_search(reservation.hosts.begin(), reservation.hosts.end(), host);
}

std::optional<std::string> contested_host(const Reservation& a, const Reservation& b,
                                          int64_t now_ms) {
  if (a.maintenance || a.overlap || b.maintenance || b.overlap) return std::nullopt;
  if (!Timetable(a).meets(Timetable(b), now_ms)) return std::nullopt;
  if (a.all_hosts) return b.hosts.empty() ? "*" : b.hosts.front();
  const bool is_shorter = b.all_hosts || a.hosts.size() <= b.hosts.size();
  for (const std::string& host : (is_shorter ? a : b).hosts) {
    if (reserves_host(is_shorter ? b : a, host)) return host;
  }
  return std::nullopt;
}

uint32_t reservation_changes(const Reservation& a, const Reservation& b) {
  uint32_t mask = 0;
#define XCE_COMPARE_SETTING(member) \
  if (a.member != b.member) mask |= bit_of(ReservationChange::member);
  XCE_RESERVATION_CHANGES(XCE_COMPARE_SETTING)
#undef XCE_COMPARE_SETTING
  return mask;
}

Reservation updated_reservation(Reservation old, const ReservationControl& update, int64_t now_ms) {
  const auto sets = [&update](ReservationChange change) {
    return (update.mask & bit_of(change)) != 0;
  };
  const Reservation& given = update.reservation;
  if (sets(ReservationChange::start_ms) || sets(ReservationChange::end_ms) ||
      sets(ReservationChange::repeat) || sets(ReservationChange::time_zone)) {
    old = at_occurrence(std::move(old), now_ms);
  }
  const bool sets_count = sets(ReservationChange::host_count) && given.host_count != 0;
  const bool sets_list = sets(ReservationChange::hosts) && !sets_count;
  if (sets_list || sets_count) old.all_hosts = false;
  if (sets_list || (sets(ReservationChange::all_hosts) && given.all_hosts) ||
      (sets(ReservationChange::host_count) && !sets_count)) {
    old.host_count = 0;
    old.hosts_from.clear();
  }
  if (sets(ReservationChange::all_hosts) && given.all_hosts) old.hosts.clear();
#define XCE_COPY_SETTING(member) \
  if (sets(ReservationChange::member)) old.member = given.member;
  XCE_RESERVATION_CHANGES(XCE_COPY_SETTING)
#undef XCE_COPY_SETTING
  return old;
}

}  // namespace xce
