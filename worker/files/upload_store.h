// One user's uploads, in a directory that only that user can enter. I/O.
//
//   contents/HASH            each content once
//   snapshots/ID             a manifest. It is written after all its contents
//   jobs/OWNER/DATE-RANDOM/  a copy of a snapshot, in which a job runs
//
// Every use of a snapshot renews its modification time and those of its contents, so each file
// expires by its own time. Processes on several hosts may use the store at once.
#ifndef XCE_WORKER_FILES_UPLOAD_STORE_H_
#define XCE_WORKER_FILES_UPLOAD_STORE_H_

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "model/files/manifest.h"

namespace xce::files {

class UploadStore {
 public:
  using Sink = std::function<absl::Status(std::string_view)>;

  // Creates `root` if necessary. Refuses one that belongs to another user.
  static absl::StatusOr<UploadStore> open(const std::string& root, uint64_t lifetime_days);

  // Whether the entry's content is stored, which renews it.
  bool has_content(const Entry& entry) const;
  // `produce` passes the content to its argument. It is stored only if it matches the entry.
  absl::Status add_content(const Entry& entry,
                           const std::function<absl::Status(const Sink&)>& produce) const;
  // Returns the snapshot's ID.
  absl::StatusOr<std::string> add_snapshot(std::string_view manifest) const;

  // Returns the path of a new copy, which is on disk by then. `owner` separates the copies of
  // clusters and users that share the store, because each knows only its own jobs.
  absl::StatusOr<std::string> make_copy(const std::string& id, const std::string& owner) const;

  // The copies in which nothing has changed during the lifetime. At most 200.
  std::vector<std::string> expired_copies(const std::string& owner) const;
  // Deletes those of `copies` that have expired, and expired snapshots. Returns what is gone.
  std::vector<std::string> remove(const std::string& owner,
                                  const std::vector<std::string>& copies) const;

 private:
  UploadStore(std::string root, int64_t lifetime_s)
      : root_(std::move(root)), lifetime_s_(lifetime_s) {}

  std::string content_path(const Entry& entry) const;
  std::string copies_path(const std::string& owner) const;
  absl::Status copy_entry(const Entry& entry, const std::string& path) const;
  bool is_expired_copy(const std::string& path) const;

  std::string root_;
  int64_t lifetime_s_;
};

}  // namespace xce::files

#endif  // XCE_WORKER_FILES_UPLOAD_STORE_H_
