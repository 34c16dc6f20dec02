// The release that a host's worker needs for a job. An older worker would ignore the option, and run
// the job without it. PURE.
#ifndef XCE_LIBXCE_MODEL_WORKER_RELEASE_H_
#define XCE_LIBXCE_MODEL_WORKER_RELEASE_H_

#include "libxce/base/version.h"
#include "libxce/model/host.h"
#include "libxce/model/job.h"

namespace xce {

struct WorkerRelease {
  ClusterVersion version = 0;  // 0: any worker will do
  const char* options = "";    // that need it, for messages: "containers"

  // A worker that names no release is not known to be too old.
  bool is_met_by(const HostAttrs& host) const {
    if (version == 0) return true;
    const ClusterVersion has = version_of(host.version);
    return has == 0 || has >= version;
  }
};

inline WorkerRelease worker_release_for(const JobSpec& spec) {
  const JobOptions& options = spec.options;
  if (!options.sheet_columns.empty() || options.rank_variables) {
    return {5, "sample sheets and rank variables"};
  }
  if (!options.container_image.empty() || !options.container_name.empty()) return {4, "containers"};
  if (options.login_environment) return {4, "login environments"};
  if (spec.recovery->grace_s != 0) return {4, "grace periods"};
  return {};
}

}  // namespace xce

#endif  // XCE_LIBXCE_MODEL_WORKER_RELEASE_H_
