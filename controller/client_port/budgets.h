// What each user's connections may ask of this controller: how many there are, and how many
// requests come in a second. Administrators are exempt. PURE: the caller gives the time. The limits
// are part of the replicated state (controller/state/tables/limit_table.h).
#ifndef XCE_CONTROLLER_CLIENT_PORT_BUDGETS_H_
#define XCE_CONTROLLER_CLIENT_PORT_BUDGETS_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <unordered_map>

#include "model/types/command.h"

namespace xce::service {

class Budgets {
 public:
  using LimitsOf = std::function<xce::Limits(const std::string& user)>;
  void set_limits(LimitsOf limits_of) { limits_of_ = std::move(limits_of); }

  // Why this person may not open one more connection, or send one more request; empty: they may.
  // most: of this controller's few places, whatever the limits say.
  CodedText too_many_connections(const Identity& who, size_t most) const;
  CodedText too_many_requests(const Identity& who, uint64_t now_ms);  // counts it
  // Whether this user has more than half of the connections that too_many_connections() allows.
  bool is_crowded(const Identity& who, size_t most) const;
  // One was opened, or ended.
  void count_connection(const Identity& who, int by);

 private:
  struct Use {
    size_t connections = 0;
    uint64_t requests = 0, since_ms = 0;  // in the second that began then
  };
  xce::Limits limits_of(const Identity& who) const;

  LimitsOf limits_of_;
  std::unordered_map<std::string, Use> users_;
};

}  // namespace xce::service

#endif  // XCE_CONTROLLER_CLIENT_PORT_BUDGETS_H_
