// Data directories of controllers that were added or replaced under release 0.1. I/O, blocking.
//
// A member's tag names its data directory (core/members.h): a controller is accepted only if the
// second half of the instance in its hello equals its tag. Release 0.1 drew tags at random instead,
// and each peer noted in its own log which instance went with which tag. Those notes cannot reach a
// controller that joins later. So a directory that 0.1 made adopts its tag at its first start, in
// the file `member-tag`, and presents that from then on. An empty directory has no tag to adopt and
// is still refused.
//
// A directory of a later release must never adopt a tag: while it catches up, its log holds the tag
// of the controller that it replaces. Such a directory is recognised by its file `applying`.
#ifndef XCE_CONTROLLER_CONSENSUS_LOG_RELEASE_0_1_H_
#define XCE_CONTROLLER_CONSENSUS_LOG_RELEASE_0_1_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "controller/consensus/log/file_system.h"

namespace xce::consensus {

// Creates `applying` in a new data directory. The caller syncs the directory.
absl::Status mark_as_newer_than_0_1(FileSystem* fs, const std::string& data_dir);

// Returns the tag that the directory has adopted, or 0 if it has none. A directory that only 0.1
// has used adopts `own_tag`, this controller's tag in its newest configuration, durably. Call it
// before ApplyMark::open. DataLoss: `member-tag` is damaged.
absl::StatusOr<uint64_t> tag_from_0_1(FileSystem* fs, const std::string& data_dir,
                                      uint64_t own_tag);

}  // namespace xce::consensus

#endif  // XCE_CONTROLLER_CONSENSUS_LOG_RELEASE_0_1_H_
