// Charges the hosts of pools to their owners (docs/internals/pools.md). PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_SITE_HOST_CHARGES_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_SITE_HOST_CHARGES_H_

#include "controller/state/tables/tables.h"

namespace xce::state {

// The user under whom the ledger has the hosts that have no owner.
inline constexpr char kPoolItself[] = "(pool)";

// Null: the instance gets no owner.
void set_owner(const Job* job, Instance* instance);
// A job of the host, if its owner's job is not among them. Otherwise null.
const Job* next_owner(const Tables& tables, const Host& host);

// From now on, the ledger counts the instance for its present owner, at the price of `pool`.
void meter_host(Tables& tables, const Instance& instance, const Pool& pool, int64_t now_ms);
void end_host_meter(Tables& tables, const Instance& instance, int64_t now_ms);
// Gives each instance whose start is confirmed a meter, and ends all other meters of hosts.
void meter_all_hosts(Tables& tables, int64_t now_ms);
// The same after parts of a snapshot were lost. Call it after repair_charges().
void repair_host_meters(Tables& tables);

// Charges the owner of an unused instance for its planned share, from the confirmed start until now.
void charge_planned_share(ApplyContext& context, const Instance& instance);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_SITE_HOST_CHARGES_H_
