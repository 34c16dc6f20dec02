// Budgets and their use, as Slurm's commands print them. PURE.
#ifndef XCE_SLURM_DISPLAY_BUDGETS_H_
#define XCE_SLURM_DISPLAY_BUDGETS_H_

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "model/accounting/budget.h"

namespace xce::slurm {

// "cpu=6000,gres/gpu=600", in minutes. Slurm shows the wall time budget in another column.
inline std::string budgets_text(const std::vector<TimeBudget>& budgets) {
  std::string out;
  for (const TimeBudget& budget : budgets)
    if (budget.resource != Resources::kNames[Resources::kWall])
      absl::StrAppend(&out, out.empty() ? "" : ",", budget.resource, "=", budget.minutes);
  return out;
}

// "cpu=12,mem=1200,node=3,billing=12,gres/gpu=0", in whole minutes.
inline std::string used_minutes_text(const std::vector<TimeUsed>& used) {
  std::vector<TimeBudget> minutes;
  for (const char* const name : Resources::kNames)
    minutes.push_back({name, used_seconds(used, name) / 60});
  return budgets_text(minutes);
}

}  // namespace xce::slurm

#endif  // XCE_SLURM_DISPLAY_BUDGETS_H_
