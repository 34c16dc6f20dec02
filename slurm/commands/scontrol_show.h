// scontrol show: everything about one thing, as KEY=VALUE. I/O; main thread.
#ifndef XCE_SLURM_COMMANDS_SCONTROL_SHOW_H_
#define XCE_SLURM_COMMANDS_SCONTROL_SHOW_H_

#include <string>
#include <vector>

#include "submission/slurm/options.h"

namespace xce::slurm {

// words: what follows `show`: "job 17", "node=n1", "hostnames n[1-3]". Gives the exit code.
int scontrol_show(const Given& given, const std::vector<std::string>& words);
// Saves the settings, hosts and queues in the format of slurm.conf. Without a path, the file is
// slurm.conf.DATE in the current directory. Returns the exit code.
int scontrol_write_config(std::string path);
// "Slurmctld(primary) at c1 is UP". Gives the exit code.
int scontrol_ping();
// Lists the jobs that are being stopped.
int scontrol_completing();

}  // namespace xce::slurm

#endif  // XCE_SLURM_COMMANDS_SCONTROL_SHOW_H_
