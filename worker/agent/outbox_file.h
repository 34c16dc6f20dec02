// The file that holds the outbox (outbox.h). Not thread safe.
#ifndef XCE_WORKER_AGENT_OUTBOX_FILE_H_
#define XCE_WORKER_AGENT_OUTBOX_FILE_H_

#include <cstddef>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace xce::worker {

class OutboxFile {
 public:
  virtual ~OutboxFile() = default;
  // For error messages.
  virtual std::string path() const = 0;
  // Opens or creates the file, and returns its content. Before all other calls.
  virtual absl::StatusOr<std::string> read() = 0;
  // Cuts off what follows the first `bytes` that read() returned, and syncs those. An earlier
  // process may have been killed before its sync.
  virtual absl::Status keep(size_t bytes) = 0;
  // After a failure, the end of the file is unknown.
  virtual absl::Status append(const std::string& bytes, bool sync) = 0;
  // Replaces the content atomically and durably.
  virtual absl::Status replace(const std::string& bytes) = 0;
  // Sets disk space aside, unless that has been done.
  virtual void keep_reserve() {}
  // Frees that space. False: there was none.
  virtual bool free_reserve() { return false; }
};

std::unique_ptr<OutboxFile> local_outbox_file(std::string path);

}  // namespace xce::worker

#endif  // XCE_WORKER_AGENT_OUTBOX_FILE_H_
