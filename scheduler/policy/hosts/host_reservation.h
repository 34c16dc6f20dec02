// Reservations as the policy sees them: what is kept of hosts, for whom, and when. PURE.
//
// Those for whom it is kept may use it as anything else. Others may start there only if they end
// before it begins, by their time limits; of a host that is kept in part they have the rest.
#ifndef XCE_SCHEDULER_POLICY_HOSTS_HOST_RESERVATION_H_
#define XCE_SCHEDULER_POLICY_HOSTS_HOST_RESERVATION_H_

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "model/types/reservation.h"
#include "model/types/types.h"

namespace xce::sched {

using NameId = uint32_t;  // of an interned name; 0: ""

struct Owner {  // of a job
  NameId user = 0, queue = 0, account = 0;
  NameId reservation = 0;  // that it names
  std::shared_ptr<const std::vector<NameId>> part_queues;  // null: all parts are in `queue`

  // For is_reservation_member().
  using Names = std::vector<NameId>;
  bool user_in(const Names& names) const { return has(names, user); }
  bool queue_in(const Names& names) const {
    const auto is_listed = [&names](NameId name) { return has(names, name); };
    return is_listed(queue) &&
           (!part_queues || std::all_of(part_queues->begin(), part_queues->end(), is_listed));
  }
  bool account_in(const Names& names) const { return has(names, account); }
  static bool has(const Names& names, NameId name) {
    return name != 0 && std::binary_search(names.begin(), names.end(), name);
  }
};

struct HostReservation {
  Reservation record;
  NameId id = 0;
  Timetable times;
  bool maintenance = false, overlap = false, user_and_account = false;
  // Sorted. The accounts include the sub-accounts that they stand for.
  std::vector<NameId> users, queues, accounts, denied_users, denied_accounts;
  uint32_t seen = 0;  // retake in which it was last seen
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_HOSTS_HOST_RESERVATION_H_
