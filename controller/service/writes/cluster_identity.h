// The ID that clients see, and the refusal of workers that belong elsewhere
// (docs/internals/restores.md). Thread: the consensus thread.
#ifndef XCE_CONTROLLER_SERVICE_WRITES_CLUSTER_IDENTITY_H_
#define XCE_CONTROLLER_SERVICE_WRITES_CLUSTER_IDENTITY_H_

#include <cstdint>

#include "controller/consensus/replica.h"
#include "controller/service/admin/alarms.h"
#include "controller/service/request.h"
#include "controller/service/writes/term_joins.h"
#include "controller/state/state.h"

namespace xce::service {

// The cluster's ID. Until the first entry of a new cluster is applied, the primary returns the ID
// that it proposes, and other controllers return 0.
uint64_t public_cluster_id(const state::State& state, const consensus::Replica& replica);

// The Entry::cluster_id of the primary's next entries.
uint64_t cluster_id_to_propose(const state::State& state, const consensus::Replica& replica);

// Why a write cannot be applied by this cluster, although another might apply it; empty: it can.
// Raises an alarm for a refused worker.
CodedText foreign_write_refusal(const state::State& state, const consensus::Replica& replica,
                                const TermJoins& term_joins, const Request& request,
                                Alarms* alarms);
// Clears the fields of a Join that only foreign_write_refusal() needs, so that they are not logged.
void drop_cluster_claim(Join* join);
// Clears the alarm of a connection that has closed.
void forget_foreign_worker(ConnId conn, Alarms* alarms);

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SERVICE_WRITES_CLUSTER_IDENTITY_H_
