// The hosts on which a further job can get a promise. PURE.
//
// Jobs are of one kind if they need the same sorts of generic resources and licenses. A job with a
// promise is first, for its kind, on all hosts that could run it. A later job gets a promise of its
// own if it can run on the remaining hosts. Otherwise it is behind an earlier job, and moves up
// when that job starts. So every job comes to have a promise, and a uniform cluster has one per
// kind.
#ifndef XCE_SCHEDULER_POLICY_CLAIMS_OPEN_HOSTS_H_
#define XCE_SCHEDULER_POLICY_CLAIMS_OPEN_HOSTS_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <tuple>
#include <vector>

#include "scheduler/policy/placement/selector.h"
#include "scheduler/policy/view/view.h"

namespace xce::sched {

class OpenHosts {
 public:
  // The view must outlive it.
  explicit OpenHosts(const View& view) : view_(view) {}

  // No further promise may use these hosts.
  void close(const Selection& hosts);
  // The job is first on the hosts that could run it between these times.
  void take(const ClassKey& key, const Where& where, int64_t from_ms, int64_t until_ms);

  // Leaves out the hosts that are not open to the job. Valid until the next change.
  Where narrow(const ClassKey& key, const Where& where);
  // Whether they are too few or too small for it, even if they are idle. Adds its cost to `work`.
  bool are_too_few(const ClassKey& key, const Where& where, size_t* work);
  // The sizes of those in the job's queue, whatever its terms. Adds its work units to `work`.
  std::vector<HostSize> sizes(const ClassKey& key, size_t* work);

 private:
  using Kind = std::string;
  using BySize = std::map<uint32_t, std::vector<const HostSlot*>>;  // by HostSlot::kind

  static Kind kind_of(const ClassKey& key);
  bool is_open(const std::vector<bool>& taken, const HostSlot& host) const;
  const BySize& hosts_in_queue(const ClassKey& key, const Kind& kind, size_t* work);
  const BySize& hosts_for(const ClassKey& key, size_t* work);

  const View& view_;
  std::vector<bool> closed_;                 // by HostSlot::number
  std::map<Kind, std::vector<bool>> taken_;  // likewise
  // By queue, kind and the terms that choose hosts.
  std::map<std::tuple<NameId, Kind, uint64_t>, BySize> open_;
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_CLAIMS_OPEN_HOSTS_H_
