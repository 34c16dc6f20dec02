#include "controller/state/operations/site/job_limits.h"

#include <cstddef>
#include <set>
#include <string>

#include "common/base/utf8.h"
#include "controller/state/operations/site/queues.h"
#include "model/codes/job_limits.h"

namespace xce::state {

Result check_queue_limits(const Association& record) {
  constexpr size_t kMaxLimitedQueues = 100;
  constexpr size_t kShownBytes = 64;
  if (record.user.empty() && !record.queue_limits.empty())
    return refuse(code::kQueueLimitsSetOnAccount());
  std::set<std::string> seen;
  for (const QueueQuota& entry : record.queue_limits) {
    if (!is_good_name(entry.queue) || !seen.insert(entry.queue).second ||
        seen.size() > kMaxLimitedQueues) {
      return refuse(
          code::kInvalidQueueLimits(utf8::cut(entry.queue, kShownBytes), kMaxLimitedQueues));
    }
  }
  return {};
}

void keep_job_limits(const Policy& old, Policy* policy) {
  policy->association.job_budgets = old.association.job_budgets;
  policy->association.queue_limits = old.association.queue_limits;
  policy->qos.job_budgets = old.qos.job_budgets;
  policy->qos.deny_on_limit = old.qos.deny_on_limit;
}

}  // namespace xce::state
