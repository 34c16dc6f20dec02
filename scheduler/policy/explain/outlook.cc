#include "scheduler/policy/explain/outlook.h"

#include <optional>

#include "scheduler/policy/order/order.h"

namespace xce::sched {
namespace {

// Adds the first records of every class, so that one backlog does not hide the other jobs.
void choose_by_class(const View& view, size_t most, std::set<JobId>* chosen, Horizon* horizon) {
  size_t classes = 0;
  for (const auto& [line, heads] : view.ready().lines()) classes += heads.size();
  horizon->lacks_classes = classes > most;
  if (horizon->lacks_classes) return;
  for (const auto& [line, heads] : view.ready().lines()) {
    for (const auto& [position, head] : heads) {
      size_t count = 0;
      JobId last = 0;
      for (const auto& [id, waiter] : head.cls->waiting) {
        if (++count > most / classes && chosen->count(id) == 0) {
          horizon->last_jobs.insert(last);
          break;
        }
        last = id + waiter.tasks - 1;
        chosen->insert({id, last});
      }
    }
  }
}

void choose_with_dependencies(const View& view, const JobRecord& job, std::set<JobId>* chosen) {
  chosen->insert(job.id);
  if (!job.waits) return;
  const auto choose = [&](JobId id) {
    if (const JobRecord* const other = view.find(id)) chosen->insert(other->id);
  };
  for (const Dependency& dependency : job.waits->dependencies()) choose(dependency.job);
  for (const JobId array : job.waits->partners()) choose(array);
}

}  // namespace

Outlook::Outlook(const View& view, int64_t now_ms, const EstimateLimits& limits, JobId also)
    : now_ms_(now_ms) {
  std::optional<std::set<JobId>> chosen;
  const JobRecord* const record = view.find(also);
  if (view.ready().size() > limits.max_records || record != nullptr) {
    chosen.emplace();
    for (const InLine& job : first_in_line(view, now_ms, limits.max_records))
      chosen->insert({job.id, job.id + job.tasks - 1});
    choose_by_class(view, limits.max_records, &*chosen, &horizon_);
    if (record != nullptr) choose_with_dependencies(view, *record, &*chosen);
    if (record != nullptr) chosen->insert(also);
  }
  snapshot_ = std::make_unique<Snapshot>(std::move(chosen),
                                         horizon_.lacks_classes ? 0 : limits.max_records);
}

Outlook gather_outlook(const View& view, int64_t now_ms, const EstimateLimits& limits) {
  Outlook outlook(view, now_ms, limits);
  while (outlook.read(view)) {
  }
  return outlook;
}

}  // namespace xce::sched
