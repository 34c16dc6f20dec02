// The audit log. Its files (audit_files.h) are written and searched by a thread of its own, so that
// a slow disk holds up nobody; when the disk does not keep up or fails, a line says which entries
// are missing. Once the queue is half full, each user gets only a share of the rest, so that a
// flood costs only its sender's lines.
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
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <utility>

#include "absl/status/status.h"
#include "controller/service/access/audit.h"

namespace xce::service {

class AuditFiles;

struct AuditOptions {
  std::string path;                         // empty: none is written
  uint64_t file_bytes = 64 * 1024 * 1024;   // then the next file begins
  int files = 10;                           // of each series
  size_t waiting_bytes = 64 * 1024 * 1024;  // of entries that wait for the disk
};

class AuditLog final : public Auditor {
 public:
  // Runs a function on the consensus thread. Called on the log's thread, and only by searches.
  using Deliver = std::function<void(std::function<void()>)>;

  explicit AuditLog(AuditOptions options, Deliver deliver = {});
  ~AuditLog() override;  // writes what waits
  AuditLog(const AuditLog&) = delete;
  AuditLog& operator=(const AuditLog&) = delete;

  // Finds out where the file ends, and starts the thread. Blocks. Unavailable: it cannot be
  // written. `starts_over`: the controller's data is new, so any lines in the file are those of
  // earlier data, whose log indexes say nothing about what has been written.
  absl::Status open(bool starts_over = false);

  void applied(AuditEntry entry) override;
  void noted(const AuditNote& note) override;
  bool search(AuditQuery query, std::string after, std::function<void(AuditPage)> done) override;
  void restored(Index index, int64_t time_ms) override;
  // As in AuditFiles.
  void set_room(uint64_t bytes, bool may_grow);
  // Asks that everything up to `index` gets safe on the disk; and how far that has come.
  void flush_to(Index index);
  Index flushed_index() const { return options_.path.empty() ? UINT64_MAX : flushed_.load(); }

 private:
  struct LeftOut {  // the requests of one user that found no room
    Identity who;
    Index first = 0, last = 0;
    int64_t time_ms = 0;
    uint64_t count = 0;
  };

  // These need mutex_.
  bool is_crowded() const { return waiting_bytes_ > options_.waiting_bytes / 2; }
  bool fits_share(const Identity& who, size_t bytes, Index index, int64_t time_ms);
  void keep_to_shares(AuditEntry* entry);
  void post(Index index, size_t bytes, std::function<void()> work);
  void run();
  // On the thread.
  void write(const AuditPosition& at, const std::string& lines);
  void write_note(Index index, const std::string& line);
  void fill_gap(Index to);
  absl::Status follow_path();
  bool append(const std::string& lines);

  const AuditOptions options_;
  const Deliver deliver_;
  std::thread thread_;
  std::atomic<int> searches_{0};
  std::atomic<Index> flushed_{0};

  // The consensus thread's.
  std::pair<uint64_t, bool> room_;  // of the last set_room()
  Index opened_at_ = 0;         // the file had the lines of all entries before this one
  int64_t opened_time_ms_ = 0;  // and none of them is later than this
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
  std::map<std::string, size_t> crowded_bytes_;  // by user, since the queue has been crowded
  std::map<std::string, LeftOut> left_out_;      // by user
  bool ended_ = false;

  // The thread's, once it runs.
  std::unique_ptr<AuditFiles> files_;
  AuditPosition last_{0, AuditPosition::kWhole};  // of what was written
  Index missing_ = 0;                             // the first entry without its lines; 0: none
  Index newest_ = 0;                              // the last entry that should have lines
  int64_t time_ms_ = 0;                           // of the newest entry
  bool moved_ = false;                            // the file was, and no line says so yet
};

}  // namespace xce::service

#endif  // XCE_CONTROLLER_CLIENT_PORT_AUDIT_LOG_H_
