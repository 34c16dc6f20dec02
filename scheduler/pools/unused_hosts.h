// A pool's unused hosts cost money, so they count against the limits of their owners. PURE.
#ifndef XCE_SCHEDULER_POOLS_UNUSED_HOSTS_H_
#define XCE_SCHEDULER_POOLS_UNUSED_HOSTS_H_

#include <map>
#include <string>

#include "scheduler/policy/view/view.h"

namespace xce::sched {

// Finds the unused hosts for which the limits have no room beside new hosts.
class UnusedHosts {
 public:
  // The view must outlive it.
  explicit UnusedHosts(View* view) : view_(*view) {}

  // A host is started for a job of this class.
  void note_start(const ClassKey& key);
  // Counts an unused host in full. False: it does not fit, and is not counted. Call it once the
  // view has all jobs that are to start.
  bool keep(const std::string& host, const Instance& instance);

 private:
  View& view_;
  std::map<Holder, Quota> growing_;  // those with limits for which hosts are started
  std::map<Holder, Use> use_;
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POOLS_UNUSED_HOSTS_H_
