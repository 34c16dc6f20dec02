// Stores a snapshot of a directory in the cluster, and makes a copy of it for one submission. I/O;
// any thread.
#ifndef XCE_LIBXCE_FILES_UPLOAD_H_
#define XCE_LIBXCE_FILES_UPLOAD_H_

#include <cstdint>
#include <functional>
#include <string>

#include "absl/status/statusor.h"
#include "libxce/files/stream.h"

namespace xce::files {

struct UploadRequest {
  std::string directory;
  std::string snapshot;  // instead of a directory: the ID of an earlier upload
  std::string queue;     // of the job
  // Told of each earlier copy or snapshot that had expired, and has now been deleted.
  std::function<void(const std::string& what, uint64_t lifetime_days)> on_deleted;
};

struct Uploaded {
  std::string snapshot;
  std::string work_dir;  // the new copy
  uint64_t files = 0, bytes = 0;
  uint64_t sent_files = 0, sent_bytes = 0;
};

absl::StatusOr<Uploaded> upload(const CallCluster& call, const UploadRequest& request);

}  // namespace xce::files

#endif  // XCE_LIBXCE_FILES_UPLOAD_H_
