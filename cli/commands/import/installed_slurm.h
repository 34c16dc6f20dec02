// Asks the Slurm on this machine for its version. I/O.
#ifndef XCE_CLI_COMMANDS_IMPORT_INSTALLED_SLURM_H_
#define XCE_CLI_COMMANDS_IMPORT_INSTALLED_SLURM_H_

#include <optional>
#include <string>

#include "submission/slurm/release.h"

namespace xce::cli {

struct SiteRelease {
  slurm::Release release;  // the nearest that XCE can imitate
  std::string source;      // "/usr/sbin/slurmctld -V"
  std::string version;     // as the source gives it
};

// Tries slurmctld and then sinfo, on PATH and in /usr/sbin. XCE's own sinfo does not count.
std::optional<SiteRelease> find_installed_slurm();

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_IMPORT_INSTALLED_SLURM_H_
