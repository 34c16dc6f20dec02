// The files of the audit log. Every line is appended to FILE, which is rotated to FILE.1 and so on.
// When the oldest of these is deleted, only the lines of the user who wrote most of the newest one
// are dropped. The others move to a second series, FILE.kept, FILE.kept.1 and so on, so that one
// user cannot push out the records of others. Thread: one at a time; the calls block.
#ifndef XCE_CONTROLLER_CLIENT_PORT_AUDIT_FILES_H_
#define XCE_CONTROLLER_CLIENT_PORT_AUDIT_FILES_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/base/unique_fd.h"
#include "controller/service/access/audit.h"

namespace xce::service {

class AuditFiles {
 public:
  // Each series has up to `files` files of `file_bytes`.
  AuditFiles(const std::string& path, uint64_t file_bytes, int files);

  // Removes a partly written line, and finds the position of the last one, and the latest time
  // among the last lines.
  absl::Status open(AuditPosition* last, int64_t* latest_ms);
  // Opens the path again if another program, such as logrotate, has moved or truncated the file.
  // Returns whether it did. All cursors are then invalid.
  absl::StatusOr<bool> reopen_if_moved();
  // Makes the next files smaller, so that both series fit into `bytes`. Without `may_grow`, the
  // oldest files are deleted to make room for new lines.
  void set_room(uint64_t bytes, bool may_grow);
  // Appends whole lines, all or none.
  absl::Status append(const std::string& lines);
  absl::Status sync();
  // The matching lines of a bounded part of the files, oldest first. A cursor stays valid when the
  // files are rotated, but not when the process restarts.
  AuditPage search(const AuditQuery& query, const std::string& after) const;

 private:
  struct Series {
    std::string path;
    // Of the newest file; each older one has one less. It is counted only in memory, from the time
    // of the start, so that it differs from those in the cursors of an earlier process.
    uint64_t generation = 0;
    UniqueFd fd;
    uint64_t size = 0;
    bool is_rotated = false;  // `fd` is the previous file, because no new one could be opened

    std::string name(uint64_t age) const;
    absl::Status open();
    absl::Status write(const std::string& lines);
    void rotate(int files);
  };

  bool is_full(const Series& series, size_t more_bytes) const;
  void rotate();
  uint64_t delete_oldest_file();     // returns its size; 0: there is none
  std::string largest_user() const;  // in the newest file
  absl::Status keep_lines_of_others(int fd, uint64_t from = 0);
  void finish_keeping();

  const uint64_t max_file_bytes_;
  const int files_;
  uint64_t file_bytes_ = max_file_bytes_;
  std::optional<int64_t> spare_bytes_;  // while the files may not grow: what deletions have freed
  Series main_, kept_;
  UniqueFd deleted_;  // the file that was deleted last, for searches that are in it
};

}  // namespace xce::service

#endif  // XCE_CONTROLLER_CLIENT_PORT_AUDIT_FILES_H_
