// scontrol token. I/O; main thread.
#ifndef XCE_SLURM_COMMANDS_SCONTROL_TOKEN_H_
#define XCE_SLURM_COMMANDS_SCONTROL_TOKEN_H_

#include <string>
#include <vector>

namespace xce::slurm {

// Prints "SLURM_JWT=TOKEN". `words` may be username=NAME and lifespan=SECONDS. Returns the exit
// code.
int scontrol_token(const std::vector<std::string>& words);

}  // namespace xce::slurm

#endif  // XCE_SLURM_COMMANDS_SCONTROL_TOKEN_H_
