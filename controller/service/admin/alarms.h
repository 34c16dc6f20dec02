// The conditions on this controller that need an administrator. They appear in the cluster's
// status, in `xce doctor` and in the metric xce_alarms. Alarms are not replicated: whatever raises
// one raises it again after a restart or a failover. Thread: the consensus thread.
#ifndef XCE_CONTROLLER_SERVICE_ADMIN_ALARMS_H_
#define XCE_CONTROLLER_SERVICE_ADMIN_ALARMS_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "model/types/coded_text.h"
#include "model/types/reply.h"

namespace xce::service {

inline constexpr size_t kMaxListedAlarmsPerCode = 10;

class Alarms {
 public:
  explicit Alarms(uint64_t node_id) : node_id_(node_id) {}

  // Raises an alarm, or replaces the one with this key. Begin the key with a prefix of your own,
  // such as "backup/". `message` says what is wrong, and `remedy` what to do. Every user can read
  // both.
  void raise(const std::string& key, CodedText message, std::string remedy);
  void clear(const std::string& key) { by_key_.erase(key); }
  void clear_prefix(const std::string& prefix);

  // Sorted by key. The last listed alarm of a code counts those beyond kMaxListedAlarmsPerCode.
  std::vector<Alarm> list() const;

 private:
  const uint64_t node_id_;
  std::map<std::string, Alarm> by_key_;
};

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SERVICE_ADMIN_ALARMS_H_
