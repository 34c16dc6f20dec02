// What the hosts count for in the book of capacity now. PURE.
#ifndef XCE_CONTROLLER_STATE_QUERIES_PRESENT_CAPACITY_H_
#define XCE_CONTROLLER_STATE_QUERIES_PRESENT_CAPACITY_H_

#include "controller/state/tables/tables.h"

namespace xce::state {

inline void count_all_hosts(const Tables& tables, HostCapacity* capacity) {
  capacity->set_reservations(tables.reservations, tables.now_ms);
  for (const auto& [name, host] : tables.hosts.all()) {
    tables.count_progress();
    capacity->count(host, tables.hosts.exclusive_holder(name) != 0);
  }
}

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_QUERIES_PRESENT_CAPACITY_H_
