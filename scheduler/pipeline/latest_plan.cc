#include "scheduler/pipeline/latest_plan.h"

#include <cstddef>
#include <utility>

#include "model/json/json.h"

namespace xce::sched {

void LatestPlan::set(std::vector<PlannedStart> starts) {
  const std::lock_guard<std::mutex> lock(mutex_);
  starts_.swap(starts);
}

std::vector<PlannedStart> LatestPlan::starts() const {
  const std::lock_guard<std::mutex> lock(mutex_);
  return starts_;
}

std::string plan_json(const std::vector<PlannedStart>& starts) {
  constexpr size_t kMaxPlanBytes = 900 << 10;  // an answer has at most 1 MiB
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
