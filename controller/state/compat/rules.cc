// If the log is empty, or its version is older than the previous release, the primary first raises
// the version with an empty entry. New requests are thus always handled by the rules of the current
// or the previous release.
//
// When the version changes, each controller takes a snapshot, so that later starts do not replay
// entries under the old rules. The entry that raises the version to 0.8 also migrates the state.
// - Before version 0.5, the length of stored error messages affected which sessions were dropped.
//   If you reword a message that release 0.4 could produce, keep its length.
#include "controller/state/compat/rules.h"

namespace xce::state {

size_t max_ended_jobs(ClusterVersion) { return kMaxEndedJobs; }

}  // namespace xce::state
