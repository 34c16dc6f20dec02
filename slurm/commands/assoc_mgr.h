// scontrol show assoc_mgr: the limits of accounts, users and QOS, each with its current use.
// I/O; main thread.
#ifndef XCE_SLURM_COMMANDS_ASSOC_MGR_H_
#define XCE_SLURM_COMMANDS_ASSOC_MGR_H_

#include <string>
#include <vector>

#include "frontend/session/session.h"

namespace xce::slurm {

// words: "[users=LIST] [accounts=LIST] [qos=LIST] [flags=assoc,qos]". Returns the exit code.
int show_assoc_mgr(cli::Session& session, const std::vector<std::string>& words, bool one_line);

}  // namespace xce::slurm

#endif  // XCE_SLURM_COMMANDS_ASSOC_MGR_H_
