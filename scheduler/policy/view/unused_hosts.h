// Hosts that a pool has started for jobs, and that no job uses. They cost money, so they count
// against the limits of those jobs when the pools start further hosts. PURE.
#ifndef XCE_SCHEDULER_POLICY_VIEW_UNUSED_HOSTS_H_
#define XCE_SCHEDULER_POLICY_VIEW_UNUSED_HOSTS_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "scheduler/policy/shares/running.h"

namespace xce::sched {

class UnusedHosts {
 public:
  // The host counts against these holders whenever it is unused. None: it is nobody's.
  void set_holders(const std::string& host, std::vector<Holder> holders);
  bool has_holders(const std::string& host) const { return holders_.count(host) != 0; }

  void begin_count() { sums_.clear(); }
  void count(const std::string& host, const JobUse& whole_host);
  // The holder's unused hosts, for a job with that many hosts. The job needs one new host, and
  // could use unused ones for the rest, so that many are left out.
  const Sums& of(const Holder& holder, uint64_t job_hosts) const;

 private:
  std::map<std::string, std::vector<Holder>> holders_;
  std::map<Holder, std::vector<Use>> sums_;  // of the first host, of the first two, and so on
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_VIEW_UNUSED_HOSTS_H_
