// xce_controller --restore: a backup becomes the data directory of a new cluster. I/O, blocking;
// once, before anything else runs.
#ifndef XCE_CONTROLLER_RESTORE_H_
#define XCE_CONTROLLER_RESTORE_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "controller/consensus/options.h"

namespace xce {

struct Restore {
  std::string file;
  bool keep_pending = false;  // it is known that no job has started since the backup
  bool accept_loss = false;   // what cannot be read is left out, and named
  bool replace_data = false;  // a controller's data in the directory is moved aside
  bool small_job_ids = false;  // see state::RestoreOptions
};

// Checks the whole backup, then makes options.data_dir: a cluster whose only member is
// options.self. Nothing is made of a file that will not do. What was done, in words; or what is
// wrong and the way out. Root becomes the controller's user; see new_data_dir.h.
absl::StatusOr<std::string> restore(const Restore& what, const consensus::Options& options);

// The same with the state of this controller's own log, whose files it moves aside. what.file is
// not used.
absl::StatusOr<std::string> force_new_cluster(const Restore& what,
                                              const consensus::Options& options);

// Makes options.data_dir the directory of a controller that waits for `xce cluster add`, even if it
// is started without --join. The result is as for restore().
absl::StatusOr<std::string> prepare_join(bool replace_data, const consensus::Options& options);

}  // namespace xce

#endif  // XCE_CONTROLLER_RESTORE_H_
