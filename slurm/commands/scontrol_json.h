// scontrol with --json. I/O; main thread.
#ifndef XCE_SLURM_COMMANDS_SCONTROL_JSON_H_
#define XCE_SLURM_COMMANDS_SCONTROL_JSON_H_

#include <string>
#include <vector>

#include "submission/slurm/options.h"

namespace xce::slurm {

// `words` follow "show". As in Slurm, an unknown name gives an empty list. Both return the exit
// code.
int scontrol_show_json(const Given& given, const std::vector<std::string>& words);
int scontrol_ping_json(const Given& given);

}  // namespace xce::slurm

#endif  // XCE_SLURM_COMMANDS_SCONTROL_JSON_H_
