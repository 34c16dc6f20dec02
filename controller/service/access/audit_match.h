// Which lines of the audit log a search finds, also among those of earlier releases. PURE.
#ifndef XCE_CONTROLLER_SERVICE_ACCESS_AUDIT_MATCH_H_
#define XCE_CONTROLLER_SERVICE_ACCESS_AUDIT_MATCH_H_

#include <string>
#include <string_view>

#include "model/types/access.h"
#include "model/types/types.h"

namespace xce::service {

// Among a line's objects: it is about all hosts, or about too many to name.
inline constexpr std::string_view kEveryHost = "host *";

// The user who acted, or else the daemon, as quoted in the line. Empty if there is neither.
std::string_view actor_of(std::string_view line);

class AuditMatcher {
 public:
  explicit AuditMatcher(const AuditQuery& query);

  // A gap matches if it may hide a match. The lines that mark snapshots never do.
  bool matches(std::string_view line) const;

 private:
  bool names_object(std::string_view line) const;
  bool covers(const std::string& object) const;

  std::string actor_, object_, since_, until_;  // empty: any
  std::string needle_;                          // in every line that names the object itself
  JobId job_ = 0;                               // if the object is a job
};

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SERVICE_ACCESS_AUDIT_MATCH_H_
