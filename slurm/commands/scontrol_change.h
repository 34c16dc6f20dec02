// What scontrol changes: jobs, hosts, queues, reservations. I/O; main thread.
#ifndef XCE_SLURM_COMMANDS_SCONTROL_CHANGE_H_
#define XCE_SLURM_COMMANDS_SCONTROL_CHANGE_H_

#include <optional>
#include <string>
#include <vector>

namespace xce::slurm {

// verb: "hold", "update", or how one begins; words: what follows it. Gives the exit code; nothing:
// there is no such verb.
std::optional<int> scontrol_change(const std::string& verb, const std::vector<std::string>& words);

}  // namespace xce::slurm

#endif  // XCE_SLURM_COMMANDS_SCONTROL_CHANGE_H_
