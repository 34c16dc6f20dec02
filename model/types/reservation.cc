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
      utc_offset_s_(reservation.utc_offset_s) {}

int64_t Timetable::period_ms() const { return hours_in_ms(repetition_row(repeat_).period_h); }

int64_t Timetable::longest_gap_ms() const {
  return hours_in_ms(repetition_row(repeat_).longest_period_h) - (first_.end_ms - first_.start_ms);
}

bool Timetable::skips(int64_t start_ms) const {
  if (!depends_on_weekday()) return false;
  // The epoch was three days after a Monday.
  const int64_t since_monday_ms = start_ms + int64_t{utc_offset_s_} * 1000 + hours_in_ms(72);
  const bool weekend = since_monday_ms / hours_in_ms(24) % 7 >= 5;
  return weekend != (repeat_ == Repetition::kWeekend);
}

Occurrence Timetable::next(int64_t time_ms) const {
  const int64_t step_ms = period_ms();
  if (step_ms == 0) return first_;
  const int64_t late_ms = std::min(time_ms, INT64_MAX / 2) - first_.end_ms;
  int64_t shift_ms = late_ms < 0 ? 0 : (late_ms / step_ms + 1) * step_ms;
  while (skips(first_.start_ms + shift_ms)) shift_ms += step_ms;
  return {first_.start_ms + shift_ms, first_.end_ms + shift_ms};
}

bool Timetable::overlaps(int64_t from_ms, int64_t until_ms) const {
  const Occurrence occurrence = next(from_ms);
  return from_ms < occurrence.end_ms && until_ms > occurrence.start_ms;
}

bool Timetable::meets(const Timetable& other, int64_t now_ms) const {
  if (!repeats() && !other.repeats()) return other.overlaps(first_.start_ms, first_.end_ms);
  const bool is_rarer = !repeats() || (other.repeats() && period_ms() > other.period_ms());
  const Timetable& rare = is_rarer ? *this : other;
  const Timetable& frequent = is_rarer ? other : *this;
  int64_t time_ms = std::max({now_ms, first_.start_ms, other.first_.start_ms});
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
      sets(ReservationChange::repeat)) {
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
