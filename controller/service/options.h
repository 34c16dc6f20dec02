// The settings of the service, and the time limits that are derived from them.
#ifndef XCE_CONTROLLER_SERVICE_OPTIONS_H_
#define XCE_CONTROLLER_SERVICE_OPTIONS_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>

#include "controller/push/hub.h"
#include "controller/service/monitors/fencer.h"
#include "controller/service/request.h"
#include "model/types/host_names.h"

namespace xce::service {

struct ServiceOptions {
  uint64_t node_id = 1;
  uint64_t host_grace_ms = 10000;  // silence after which a host is declared lost
  // How long a job that can restart may run after a hello of its host's worker. The host then pauses
  // it, and it starts elsewhere kFenceMs later. 0: such jobs wait for their host, as others do.
  uint32_t lease_ms = 300'000;
  // The rest of this group is described in docs/internals/attempts.md.
  uint32_t short_lease_ms = 2000;  // of expedited jobs; 0: they have the ordinary lease
  uint64_t host_timeout_ms =
      300'000;                      // silence after which jobs without a lease are lost; 0: never
  uint32_t mass_silence_hosts = 8;  // 0: no guard against mass silence
  uint64_t mass_silence_timeout_ms = 86'400'000;
  uint32_t drain_after = 3;        // see Host::drain_after
  std::shared_ptr<Fencer> fencer;  // null: none

  uint64_t answer_ms = 5000;  // time for a daemon to answer a query
  // How long the active scheduler may be absent before standby schedulers are notified. If it
  // disconnects from a serving primary, they are notified at once.
  uint64_t scheduler_grace_ms = 1500;
  uint64_t scheduler_silence_ms = 2500;  // the same for a scheduler that is connected but silent
  uint64_t tick_ms = 60000;        // interval of the entries that advance time while sessions exist
  uint64_t turn_budget_us = 4000;  // time for requests in one turn of the event loop
  uint64_t first_query_id = 1;
  uint32_t operator_uid = 0;      // may change the membership and take backups, as root may
  bool owner_is_admin = false;    // see promote_owner() in owner.h
  uint32_t rejoin_us = 500;       // time that a new primary reserves for each returning worker
  uint32_t rejoin_at_once = 100;  // number of hosts up to which a cluster has no spread
  HostNames login_hosts;          // see doubt_voucher() in rights.h
  push::HubOptions hub;
  // Hands a request to the site's submit filter, from which it comes in again. May be empty.
  std::function<void(Request)> submit_filter;
};

// The period over which workers spread their reconnects. Thousands of workers that return at once
// would keep a new primary from serving anyone else, and would time out in its queue. All of them
// must be back well within their lease.
inline uint32_t reconnect_spread_ms(const ServiceOptions& options, size_t hosts) {
  const size_t more_hosts = hosts - std::min<size_t>(hosts, options.rejoin_at_once);
  const size_t ms = more_hosts * options.rejoin_us / 1000;
  return static_cast<uint32_t>(options.lease_ms == 0 ? ms
                                                     : std::min<size_t>(ms, options.lease_ms / 3));
}

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SERVICE_OPTIONS_H_
