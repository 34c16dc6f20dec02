// The hosts of pools, and all other hosts whose names are taken although they offer nothing. PURE.
#ifndef XCE_SCHEDULER_POLICY_VIEW_POOL_HOSTS_H_
#define XCE_SCHEDULER_POLICY_VIEW_POOL_HOSTS_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "model/types/host.h"

namespace xce::sched {

class PoolHosts {
 public:
  struct Entry {
    Host host;
    uint32_t seen = 0;  // the retake in which it was last seen
  };

  // Ignores a record that is older than what is known. False: the HostPool cannot tell that, because
  // the host has since been removed or is gone.
  bool put(const Host& host, uint32_t seen);
  void remove(const std::string& name, Index revision);
  void begin_retake() { retaking_ = true; }
  // Removes the hosts that this retake has not seen, and returns their names.
  std::vector<std::string> end_retake(uint32_t seen);

  const std::map<std::string, Entry>& all() const { return hosts_; }
  const Host* find(const std::string& name) const;

 private:
  std::map<std::string, Entry> hosts_;
  std::map<std::string, Index> removed_;  // during a retake, when older rows may still come
  bool retaking_ = false;
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_VIEW_POOL_HOSTS_H_
