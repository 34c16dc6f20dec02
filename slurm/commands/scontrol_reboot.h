// scontrol reboot and cancel_reboot. I/O; main thread.
#ifndef XCE_SLURM_COMMANDS_SCONTROL_REBOOT_H_
#define XCE_SLURM_COMMANDS_SCONTROL_REBOOT_H_

#include <string>
#include <vector>

namespace xce::slurm {

// Each takes the words after the verb, and returns the exit code.
int scontrol_reboot(const std::vector<std::string>& words);
int scontrol_cancel_reboot(const std::vector<std::string>& words);

}  // namespace xce::slurm

#endif  // XCE_SLURM_COMMANDS_SCONTROL_REBOOT_H_
