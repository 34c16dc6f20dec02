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
#include <memory>
#include <string>
#include <vector>

#include "controller/service/request.h"
#include "libxce/model/command.h"

namespace xce::service {

// An applied entry with what came of it.
struct AuditEntry {
  Index index = 0;
  Entry entry;
  std::shared_ptr<const std::vector<Result>> results;
  std::vector<size_t> repeated;  // commands that had been applied by an earlier entry
  size_t bytes = 0;              // that it takes, about
};

// Gets what there is to write down. Thread: the consensus thread; does not wait for a disk.
class Auditor {
 public:
  virtual ~Auditor() = default;
  virtual void applied(AuditEntry entry) = 0;
  // What this controller, which has applied `index`, has done or refused beside the log of
  // commands: no other one writes it down. why: it was refused.
  virtual void noted(Index index, int64_t time_ms, const Identity& who, const std::string& what,
                     const std::string& why) = 0;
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

// Whether a refusal means that the sender may not do that.
bool is_denial(int status, const CodedText& message);

// False: the entry has only the routine commands of daemons, which never get a line.
bool may_have_lines(const Entry& entry);
// The line of a command, with its newline; empty: it is not worth one.
std::string audit_line(const AuditEntry& entry, size_t command);
// left_out: refusals before this line that got none, because there were too many.
std::string note_line(Index index, int64_t time_ms, const Identity& who, const std::string& what,
                      const std::string& why, uint64_t left_out);
// Everything up to this entry has been written; made with each snapshot.
std::string checkpoint_line(Index index, int64_t time_ms);
// Lines of the entries from..to may be missing.
std::string gap_line(Index from, Index to, int64_t time_ms);

// The position of a line; false: it is none of ours.
bool position_of(const std::string& line, AuditPosition* position);

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SERVICE_ACCESS_AUDIT_H_
