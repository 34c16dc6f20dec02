// The release that a worker or a scheduler needs to honour a job or a setting. An older one would
// ignore a field. The functions are generated from the annotations $worker and $scheduler in
// model/schema/client.capnp by generate_releases.py. PURE.
#ifndef XCE_MODEL_TYPES_DAEMON_RELEASE_H_
#define XCE_MODEL_TYPES_DAEMON_RELEASE_H_

#include "common/base/version.h"
#include "model/types/command.h"
#include "model/types/host.h"
#include "model/types/job.h"

namespace xce {

struct DaemonRelease {
  ClusterVersion version = 0;  // 0: any daemon will do
  const char* options = "";    // that need it, for messages: "containers"

  // A worker that names no release is not known to be too old.
  bool is_met_by(const HostAttrs& host) const {
    if (version == 0) return true;
    const ClusterVersion has = version_of(host.version);
    return has == 0 || has >= version;
  }
};

inline DaemonRelease newer_of(const DaemonRelease& a, const DaemonRelease& b) {
  return b.version > a.version ? b : a;
}

// The state machine asks this, so the answer for the fields of a release must never change.
DaemonRelease worker_release_for(const JobSpec& value);

DaemonRelease scheduler_release_for(const JobSpec& value);
DaemonRelease scheduler_release_for(const Queue& value);
DaemonRelease scheduler_release_for(const Association& value);
DaemonRelease scheduler_release_for(const Policy& value);
DaemonRelease scheduler_release_for(const Reservation& value);
DaemonRelease scheduler_release_for(const Configuration& value);

}  // namespace xce

#endif  // XCE_MODEL_TYPES_DAEMON_RELEASE_H_
