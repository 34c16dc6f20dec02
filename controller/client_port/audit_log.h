// The audit log's files: FILE, and FILE.1 to FILE.9, the older the higher. Written by a thread of
// its own, so that a slow disk holds up nobody; when the disk does not keep up or fails, a line
// says which entries are missing.
//
// No line is written twice: after a restart the log is applied again from the last snapshot on, and
// what the file already has is left out. A snapshot counts only once everything before it is in the
// file, so nothing is left out either.
#ifndef XCE_CONTROLLER_CLIENT_PORT_AUDIT_LOG_H_
#define XCE_CONTROLLER_CLIENT_PORT_AUDIT_LOG_H_

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <deque>
#include <functional>
#include <mutex>
#include <string>
#include <thread>
#include <utility>

#include "absl/status/status.h"
#include "controller/client_port/warning_limit.h"
#include "controller/service/access/audit.h"

namespace xce::service {

struct AuditOptions {
  std::string path;                         // empty: none is written
  uint64_t file_bytes = 64 * 1024 * 1024;   // then the next file begins
  int files = 10;                           // in all
  size_t waiting_bytes = 64 * 1024 * 1024;  // of entries that wait for the disk
};

class AuditLog final : public Auditor {
 public:
  explicit AuditLog(AuditOptions options) : options_(std::move(options)) {}
  ~AuditLog() override;  // writes what waits
  AuditLog(const AuditLog&) = delete;
  AuditLog& operator=(const AuditLog&) = delete;

  // Finds out where the file ends, and starts the thread. Blocks. Unavailable: it cannot be
  // written.
  absl::Status open();

  void applied(AuditEntry entry) override;
  void noted(Index index, int64_t time_ms, const Identity& who, const std::string& what,
             const std::string& why) override;
  void restored(Index index, int64_t time_ms) override;
  // Asks that everything up to `index` gets safe on the disk; and how far that has come.
  void flush_to(Index index);
  Index flushed_index() const { return options_.path.empty() ? UINT64_MAX : flushed_.load(); }

 private:
  void post(Index index, size_t bytes, std::function<void()> work);
  void run();
  // On the thread.
  void write(const AuditPosition& at, const std::string& lines);
  void fill_gap(Index to);
  bool append(const std::string& lines);
  void rotate();

  const AuditOptions options_;
  std::thread thread_;
  std::atomic<Index> flushed_{0};

  // The consensus thread's.
  WarningLimit refusals_;       // a flood of them would push everything else out
  Index opened_at_ = 0;         // the file had the lines of all entries before this one
  int64_t newest_time_ms_ = 0;  // of the newest entry, whether or not it has lines

  std::mutex mutex_;
  std::condition_variable wake_;
  struct Work {
    size_t bytes;
    std::function<void()> run;
  };
  std::deque<Work> works_;  // guarded by mutex_, as all below
  size_t waiting_bytes_ = 0;
  Index dropped_ = 0;  // the first entry that found no room; 0: none did
  bool ended_ = false;

  // The thread's, once it runs.
  int fd_ = -1;
  uint64_t size_ = 0;
  AuditPosition last_{0, AuditPosition::kWhole};  // of what was written
  Index missing_ = 0;                             // the first entry without its lines; 0: none
  int64_t time_ms_ = 0;                           // of the newest entry
};

}  // namespace xce::service

#endif  // XCE_CONTROLLER_CLIENT_PORT_AUDIT_LOG_H_
