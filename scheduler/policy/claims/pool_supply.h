// The hosts that pools are starting, and those that they could start. PURE.
#ifndef XCE_SCHEDULER_POLICY_CLAIMS_POOL_SUPPLY_H_
#define XCE_SCHEDULER_POLICY_CLAIMS_POOL_SUPPLY_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "scheduler/policy/view/view.h"

namespace xce::sched {

// What a pool could start now.
struct PoolRoom {
  Pool pool;                       // with its defaults
  size_t hosts = 0;                // how many; 0 while it is backing off, or has no money
  std::vector<std::string> names;  // the unused ones, in order
  size_t sound_names = 0;          // the others come last, because their last start failed
};

// The cheapest pool comes first.
std::vector<PoolRoom> rooms_of_pools(const View& view, int64_t now_ms);

// A worker may report its rack only when it joins. Until then, a host that boots for a job is taken
// to be beside those that have joined for that job.
std::vector<Host> booting_hosts(const View& view);

// Hosts that have not joined, but are usable in the view while it lives.
class AssumedHosts {
 public:
  // The view must outlive it.
  explicit AssumedHosts(View* view) : view_(*view) {}
  AssumedHosts(const AssumedHosts&) = delete;
  AssumedHosts& operator=(const AssumedHosts&) = delete;
  ~AssumedHosts() { clear(); }

  // A host that is starting, or an unused name of a pool.
  void add(const Host& host);
  void add(const Pool& pool, const std::string& name);
  // No job may be on the host.
  void remove(const std::string& name);
  void clear();
  bool has(const std::string& name) const { return names_.count(name) != 0; }
  size_t size() const { return names_.size(); }
  // Where a host that has not been started is taken to be.
  const std::string& location_of(const std::string& name);

 private:
  View& view_;
  std::set<std::string> names_;
  std::map<std::string, std::string> locations_;  // from the topology, once one is needed
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_CLAIMS_POOL_SUPPLY_H_
