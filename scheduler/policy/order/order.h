// The order in which jobs wait, and the shares that it goes by, for people. PURE.
#ifndef XCE_SCHEDULER_POLICY_ORDER_ORDER_H_
#define XCE_SCHEDULER_POLICY_ORDER_ORDER_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "scheduler/policy/order/ranking.h"

namespace xce::sched {

struct InLine {  // a record of jobs
  JobId id = 0;
  uint32_t tasks = 1;
  const ClassKey* key = nullptr;  // the view's
  Standing standing;
  Factors factors;  // with priority weights
};
// The first `most` records that could start, in scheduling order. A job with several queues comes
// once for each. `charges` are those of a pass.
std::vector<InLine> first_in_line(const View& view, int64_t now_ms, size_t most,
                                  const std::map<Member, double>& charges = {});

struct ShareRow {
  std::string account, user, parent;  // user "": the account itself
  uint32_t shares = 1;
  bool parent_shares = false;  // it has those of its parent
  double share = 1;  // of the cluster that it may have, and
  double used = 0;   // of all usage that was its own: 0 to 1
  double used_cpu_s = 0;
};
// Accounts before what is in them. Without accounts: all users who have used anything.
std::vector<ShareRow> share_rows(const View& view, int64_t now_ms);

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_ORDER_ORDER_H_
