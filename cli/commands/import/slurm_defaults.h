// What Slurm assumes for the settings that slurm.conf omits, as `scontrol show config` and
// `scontrol show partition` print it. Defaults that XCE shares are left out. PURE.
// `./dev compare slurm --configs N` compares these tables with real Slurm.
#ifndef XCE_CLI_COMMANDS_IMPORT_SLURM_DEFAULTS_H_
#define XCE_CLI_COMMANDS_IMPORT_SLURM_DEFAULTS_H_

#include <vector>

#include "frontend/text/slurm_settings.h"

namespace xce::cli {

// The defaults of the cluster's keys that `given` lacks.
std::vector<Setting> omitted_cluster_settings(const std::vector<Setting>& given);

// Whether this is a default that matters only beside another setting, or never. It counts as
// omitted, so omitted_cluster_settings() returns it if it does matter.
bool is_passive_default(const Setting& setting);

std::vector<Setting> slurm_partition_defaults();

// Whether Slurm counts memory when it places the jobs of a partition with these settings.
bool schedules_memory(const std::vector<Setting>& cluster, const std::vector<Setting>& partition);

// Whether Slurm can kill a job that uses more memory than it has requested. `cgroups` are the
// settings of cgroup.conf.
bool may_enforce_memory(const std::vector<Setting>& given, const std::vector<Setting>& cgroups);

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_IMPORT_SLURM_DEFAULTS_H_
