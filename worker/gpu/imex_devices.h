// The device files of the jobs' IMEX channels (worker/gpu/imex.h). A file exists while a
// script or step of its job runs on this host, and only the job's user may open it.
// Not thread-safe: the supervisor's loop owns it.
#ifndef XCE_WORKER_GPU_IMEX_DEVICES_H_
#define XCE_WORKER_GPU_IMEX_DEVICES_H_

#include <cstdint>
#include <map>

#include "absl/status/status.h"
#include "worker/gpu/imex.h"
#include "worker/lifecycle/lifecycle.h"

namespace xce::worker {

class ImexDevices {
 public:
  // Fills in the spec's IMEX fields, and creates the file of its channel if it has one. A host
  // outside an NVLink domain leaves the channels to its administrator.
  absl::Status prepare(Key key, bool in_nvlink_domain, ShepherdSpec* spec);
  // Takes up a script or step that an earlier worker process has prepared.
  void restore(Key key, const ShepherdSpec& spec);
  // Removes the file after its last script or step.
  void release(Key key);

 private:
  std::map<Key, uint32_t> channels_;
};

}  // namespace xce::worker

#endif  // XCE_WORKER_GPU_IMEX_DEVICES_H_
