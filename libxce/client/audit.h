// Searches the audit logs of the controllers. Results and errors are as in operations.h.
#ifndef XCE_LIBXCE_CLIENT_AUDIT_H_
#define XCE_LIBXCE_CLIENT_AUDIT_H_

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "model/json/json.h"
#include "model/types/access.h"
#include "xce/client.h"

namespace xce::client {

// Calls `take` with each page of matching lines in one controller's log, until it returns false.
// The controller may be a standby. With an empty `host`, it is the first one of `ctx` that answers.
// Otherwise the result is -ENXIO if the controller at that address is not controller `id`.
int search_audit_log(xcecli_ctx_t ctx, uint64_t id, const std::string& host, uint16_t port,
                     const AuditQuery& query, const std::function<bool(std::string_view)>& take);

// Merges the lines of several controllers. PURE.
class AuditRecords {
 public:
  static constexpr size_t kMaxBytes = size_t{32} << 20;  // of distinct lines

  explicit AuditRecords(bool only_denied) : only_denied_(only_denied) {}

  // False: there are more than kMaxBytes.
  bool add(uint64_t controller, std::string_view lines);
  // By time, and each replicated one once. The others have the key "controller".
  Json records() const;
  // The lines which say that a controller lacks records.
  const Json& gaps() const { return gaps_; }

 private:
  // Time, log index, and then the position of a command or the number of another line.
  using Key = std::tuple<std::string, uint64_t, uint64_t>;

  void add_line(uint64_t controller, std::string_view line);

  const bool only_denied_;
  std::map<Key, std::string> lines_;
  Json gaps_ = Json::array();
  uint64_t next_local_ = uint64_t{1} << 32;  // after all commands of an entry
  size_t bytes_ = 0;
};

}  // namespace xce::client

#endif  // XCE_LIBXCE_CLIENT_AUDIT_H_
