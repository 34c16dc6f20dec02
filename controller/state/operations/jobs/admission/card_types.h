// Resolves a request for a type of card that the cluster offers only as partitions
// (model/fit/partitioned_cards.h). The job stores the result, so schedulers and workers see an
// ordinary request. PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_CARD_TYPES_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_CARD_TYPES_H_

#include "controller/state/tables/tables.h"
#include "model/types/job.h"

namespace xce::state {

// Considers all hosts and pools. Changes nothing if the work budget does not suffice for that.
void settle_card_types(const Tables& tables, JobSpec& spec);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_CARD_TYPES_H_
