#include "scheduler/pipeline/latest_plan.h"

#include <cstddef>
#include <utility>

#include "libxce/json/json.h"

namespace xce::sched {

void LatestPlan::set(std::vector<PlannedStart> starts) {
  const std::lock_guard<std::mutex> lock(mutex_);
  starts_.swap(starts);
}

std::string LatestPlan::json() const {
  constexpr size_t kMaxPlanBytes = 900 << 10;  // an answer has at most 1 MiB
  std::unique_lock<std::mutex> lock(mutex_);
  const std::vector<PlannedStart> starts = starts_;
  lock.unlock();
  Json rows = Json::array();
  size_t bytes = 0;
  for (const PlannedStart& start : starts) {
    Json row{{"job", start.job},
             {"start_ms", start.start_ms},
             {"end_ms", start.end_ms},
             {"hosts", start.hosts}};
    bytes += json_text(row).size() + 1;
    if (bytes > kMaxPlanBytes) break;
    rows.push_back(std::move(row));
  }
  const bool more = rows.size() < starts.size();
  return json_text(Json{{"starts", std::move(rows)}, {"more", more}});
}

}  // namespace xce::sched
