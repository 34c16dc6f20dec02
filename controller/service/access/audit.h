// The audit log's lines: who changed what, from where, and what came of it. PURE: every controller
// makes the same lines of the same entries of the log.
//
// There is a line for each command that changed something and for each that was refused because its
// sender may not do that. What workers report and what the scheduler decides is in the history of
// the jobs instead.
#ifndef XCE_CONTROLLER_SERVICE_ACCESS_AUDIT_H_
#define XCE_CONTROLLER_SERVICE_ACCESS_AUDIT_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "controller/service/request.h"
#include "model/types/command.h"

namespace xce::state {
struct Changes;
}  // namespace xce::state

namespace xce::service {

// An applied entry with what came of it.
struct AuditEntry {
  Index index = 0;
  Entry entry;
  std::shared_ptr<const std::vector<Result>> results;
  std::vector<size_t> repeated;  // commands that had been applied by an earlier entry
  size_t bytes = 0;              // that it takes, about
  std::shared_ptr<state::Changes> changes = nullptr;  // may be null
};

// What one controller has done or refused outside the replicated log. No other one records it.
struct AuditNote {
  Index index = 0;  // that the controller has applied
  int64_t time_ms = 0;
  Identity who;
  std::string what;
  std::string why;  // it was refused; empty: it was done
  std::vector<JobId> jobs;
  std::vector<std::string> objects;                          // other than jobs: "queue night"
  std::vector<std::pair<const char*, std::string>> details;  // further keys
};

// A part of the result of a search.
struct AuditPage {
  std::string lines;
  std::string next_after;  // "": this is the last page
  std::string error;       // why the search failed; empty: it did not
};

// Gets what there is to write down. Thread: the consensus thread; does not wait for a disk.
class Auditor {
 public:
  virtual ~Auditor() = default;
  virtual void applied(AuditEntry entry) = 0;
  virtual void noted(const AuditNote& note) = 0;
  // Calls `done` in a later turn of the loop with the page that follows the cursor `after`. It
  // covers all that was recorded before this call. False: too many searches are in progress.
  virtual bool search(AuditQuery query, std::string after, std::function<void(AuditPage)> done) = 0;
  // The state was taken from a snapshot: entries up to `index` will not be seen.
  virtual void restored(Index index, int64_t time_ms) = 0;
};

// Where a line stands. Lines rise; one without a command stands behind all commands of its entry.
struct AuditPosition {
  static constexpr size_t kWhole = SIZE_MAX;
  Index index = 0;
  size_t command = kWhole;
  friend bool operator<(const AuditPosition& a, const AuditPosition& b) {
    return a.index != b.index ? a.index < b.index : a.command < b.command;
  }
};

// Whether it is one of the routine commands of daemons.
bool is_routine(const Command& command);
// False: the entry has only the routine commands of daemons, which never get a line.
bool may_have_lines(const Entry& entry);
// The line of a command, with its newline; empty: it is not worth one.
std::string audit_line(const AuditEntry& entry, size_t command);
std::string note_line(const AuditNote& note);
// Adds the jobs and records that a refused write names.
void name_objects(const Op& op, AuditNote* note);
// Everything up to this entry has been written; made with each snapshot.
std::string checkpoint_line(Index index, int64_t time_ms);
// Lines of the entries from..to may be missing.
std::string gap_line(Index from, Index to, int64_t time_ms);
// The same for `count` requests of one user or daemon.
std::string gap_line(Index from, Index to, int64_t time_ms, const Identity& who, uint64_t count);
// A gap: another program has taken away the file with the lines up to this entry.
std::string moved_file_line(Index to, int64_t time_ms);

// The position of a line; false: it is none of ours.
bool position_of(const std::string& line, AuditPosition* position);

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SERVICE_ACCESS_AUDIT_H_
