// When a reservation is in force, and which jobs it admits. The state machine, the scheduler and the
// commands share these rules. PURE.
#ifndef XCE_MODEL_TYPES_RESERVATION_H_
#define XCE_MODEL_TYPES_RESERVATION_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "common/calendar/zone_rule.h"
#include "model/types/command.h"

namespace xce {

inline constexpr char kRepetitionNames[] = "none, hourly, daily, weekly, weekday or weekend";
const char* name_of(Repetition repeat);  // "?" for an unknown value
std::optional<Repetition> repetition_named(std::string_view name);

struct Occurrence {
  int64_t start_ms = 0, end_ms = 0;
};

// The times of a reservation. Its occurrences start and end at the same times on its zone's clocks.
class Timetable {
 public:
  Timetable() = default;
  explicit Timetable(const Reservation& reservation);

  bool repeats() const { return period_ms() != 0; }
  // The shortest time between two starts, or 0. This and the next ignore changes of the clocks.
  int64_t period_ms() const;
  // The longest time between two occurrences of a repeating reservation.
  int64_t longest_gap_ms() const;

  // The first occurrence that ends after this time, or the only one if there is no repetition.
  Occurrence next(int64_t time_ms) const;
  bool is_over(int64_t time_ms) const { return !repeats() && first_.end_ms <= time_ms; }
  bool is_active(int64_t time_ms) const { return overlaps(time_ms, time_ms + 1); }
  bool overlaps(int64_t from_ms, int64_t until_ms) const;
  // Whether both are ever in force at once. Ignores repetitions that ended before now_ms.
  bool meets(const Timetable& other, int64_t now_ms) const;

 private:
  bool skips(int64_t local_start_ms) const;
  // Checks enough occurrences for a whole pattern, while no clocks change.
  bool meets_from(const Timetable& other, int64_t time_ms) const;

  Occurrence first_, local_;  // the first one, in UTC and on the zone's clocks
  Repetition repeat_ = Repetition::kNone;
  ZoneRule zone_;
};

// The reservation with the times of its current or next occurrence.
Reservation at_occurrence(Reservation reservation, int64_t now_ms);

// The hosts of the reservations must be sorted.
bool reserves_host(const Reservation& reservation, const std::string& host);
// A host that both claim at the same time although neither may overlap. "*" means all hosts.
std::optional<std::string> contested_host(const Reservation& a, const Reservation& b,
                                          int64_t now_ms);

// The bits of ReservationChange in which the two differ.
uint32_t reservation_changes(const Reservation& a, const Reservation& b);
// A change of the times refers to the current or next occurrence, which becomes the first one.
Reservation updated_reservation(Reservation old, const ReservationControl& update, int64_t now_ms);

// In these templates, `Terms` is a Reservation or has members of the same names. `job` answers whether
// a list has its user, its queue, or its account or an ancestor of that.
template <typename Terms, typename Candidate>
bool is_reservation_member(const Terms& terms, const Candidate& job) {
  if (job.user_in(terms.denied_users) || job.account_in(terms.denied_accounts)) return false;
  if (terms.users.empty() && terms.queues.empty() && terms.accounts.empty()) {
    return !terms.denied_users.empty() || !terms.denied_accounts.empty();
  }
  if (job.queue_in(terms.queues)) return true;
  return terms.user_and_account ? job.user_in(terms.users) && job.account_in(terms.accounts)
                                : job.user_in(terms.users) || job.account_in(terms.accounts);
}

// Whether the job may use what `terms` reserves. `named` is the reservation that it names, or null.
template <typename Terms, typename Candidate>
bool reservation_admits(const Terms& terms, const Terms* named, const Candidate& job) {
  if (named == &terms) return is_reservation_member(terms, job);
  if (named != nullptr && named->maintenance) return true;
  if (terms.maintenance) return false;
  return (named != nullptr && named->overlap) || is_reservation_member(terms, job);
}

}  // namespace xce

#endif  // XCE_MODEL_TYPES_RESERVATION_H_
