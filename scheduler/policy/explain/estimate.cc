#include "scheduler/policy/explain/estimate.h"

#include <memory>
#include <set>
#include <utility>

namespace xce::sched {

std::vector<Estimate> estimate_starts(Outlook outlook, const EstimateLimits& limits,
                                      std::vector<PlannedStart>* planned) {
  const std::unique_ptr<View> view = outlook.build();
  std::set<JobId> unknown;
  for (const auto& [id, job] : view->jobs().records())
    if (job.place != Place::kHolding && job.place != Place::kHeld) unknown.insert(unknown.end(), id);
  std::vector<Estimate> starts;
  if (unknown.empty()) return starts;
  ForwardRun(view.get(), outlook.horizon(), limits).run(kNever, [&](PlannedStart start) {
    if (unknown.erase(start.job) != 0) starts.push_back({start.job, start.start_ms});
    const bool is_wanted = planned != nullptr && planned->size() < limits.max_records;
    if (is_wanted) planned->push_back(std::move(start));
    return is_wanted || !unknown.empty();
  });
  return starts;
}

}  // namespace xce::sched
