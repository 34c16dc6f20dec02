// Reads the tree of shares, for sshare and Slurm's REST API. I/O; the session's thread.
#ifndef XCE_SLURM_DISPLAY_READ_SHARES_H_
#define XCE_SLURM_DISPLAY_READ_SHARES_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "frontend/session/session.h"
#include "frontend/text/user_name.h"
#include "slurm/json/contents.h"

namespace xce::slurm {

// The rows of these accounts, with those of these users, in the order of share_tree(). An empty
// list selects all.
absl::StatusOr<std::vector<json::Share>> read_shares(cli::Session& session,
                                                     std::vector<std::string> accounts,
                                                     const UserNames& users);

}  // namespace xce::slurm

#endif  // XCE_SLURM_DISPLAY_READ_SHARES_H_
