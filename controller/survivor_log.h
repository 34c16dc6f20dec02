// Computes the state from the data directory of a stopped controller, for --force-new-cluster. No
// other controller can say which of its last entries were committed, so all of them count. I/O,
// blocking.
#ifndef XCE_CONTROLLER_SURVIVOR_LOG_H_
#define XCE_CONTROLLER_SURVIVOR_LOG_H_

#include <functional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "controller/backup_contents.h"
#include "controller/consensus/core/members.h"
#include "controller/consensus/options.h"
#include "model/types/job.h"

namespace xce {

struct SurvivorLog {
  BackupContents contents;    // without a history
  std::vector<Job> archived;  // by the entries that the directory's history lacks
  std::vector<consensus::NodeId> other_members;
};

// Is called while the directory is locked. Returns the last entry that its history covers.
using ReadHistory = std::function<absl::StatusOr<Index>()>;

// FailedPrecondition: the directory is in use, has no cluster's data, has a state that is known to
// be wrong, or is that of a cluster's only member. Other errors are those of a controller's start.
absl::StatusOr<SurvivorLog> read_survivor_log(consensus::Options options,
                                              const ReadHistory& read_history);

}  // namespace xce

#endif  // XCE_CONTROLLER_SURVIVOR_LOG_H_
