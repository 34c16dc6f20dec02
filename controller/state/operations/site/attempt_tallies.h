// Books what an attempt has measured and what it has lost, at the time at which it ends. PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_SITE_ATTEMPT_TALLIES_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_SITE_ATTEMPT_TALLIES_H_

#include <cstdint>

#include "controller/state/tables/tables.h"

namespace xce::state {

// The job must still have its times and hosts. An attempt that no worker has measured is omitted.
void tally_efficiency(Tables& tables, const Job& job, int64_t end_ms);
// Adds a step that has ended after its attempt. Call it before the attempt's usage becomes `sum`.
void tally_late_step(Tables& tables, const Job& job, const Usage& sum);

struct LostWork {
  JobState outcome;
  bool restarts;     // the job waits again afterwards
  Resources rates;   // as charged
  uint64_t seconds;  // since the last checkpoint
  LedgerWaste waste;
};
// Does nothing for an attempt that has completed, was cancelled or never started.
void tally_loss(Tables& tables, const Job& job, const LostWork& work);
// The result of an attempt has replaced its assumed end. Takes the loss out of the hour that has
// it, and a completed attempt out of the ledger's failed or preempted usage.
void correct_loss(Tables& tables, const Job& job);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_SITE_ATTEMPT_TALLIES_H_
