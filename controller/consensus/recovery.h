// What a data directory holds when a node starts: the newest snapshot that is whole, and the log
// that goes on from it. I/O, blocking.
#ifndef XCE_CONTROLLER_CONSENSUS_RECOVERY_H_
#define XCE_CONTROLLER_CONSENSUS_RECOVERY_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "controller/consensus/core/members.h"
#include "controller/consensus/core/state_machine.h"
#include "controller/consensus/log/data_dir.h"
#include "controller/consensus/options.h"
#include "controller/consensus/runtime.h"
#include "controller/consensus/snapshots/snapshot_format.h"

namespace xce::consensus {

// In a data directory.
inline std::string snapshots_directory(const std::string& data_dir) {
  return data_dir + "/snapshots";
}

// Sorts the peers by id. InvalidArgument: no node can be started with these options.
absl::Status check_options(Options* options);

struct Recovered {
  std::unique_ptr<DataDir> dir;
  SnapshotMeta snapshot;  // index 0: there is none; else its state is the state machine's by now
  LogContents log;
};
// Opens the data directory, or makes it. Errors: what DataDir::open returns; DataLoss: no snapshot
// and log that fit are left, the message says what to do.
absl::StatusOr<Recovered> recover(const Options& options, Runtime* runtime,
                                  StateMachine* state_machine);
// The same with a directory that is open. now_ns: a monotonic clock, for messages.
absl::StatusOr<Recovered> recover_from(std::unique_ptr<DataDir> dir, const Options& options,
                                       const std::function<uint64_t()>& now_ns,
                                       StateMachine* state_machine);

// Members change, so what is given when a node is started again need not be what its cluster was
// founded with. But when it has nothing to do with the cluster's members, the directory is the
// wrong one: FailedPrecondition.
absl::Status check_founders(const Options& options, const Members& members, uint64_t cluster);

}  // namespace xce::consensus

#endif  // XCE_CONTROLLER_CONSENSUS_RECOVERY_H_
