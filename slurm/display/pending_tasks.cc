#include "slurm/display/pending_tasks.h"

#include <cstdint>
#include <iterator>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "common/base/status_macros.h"
#include "frontend/text/labels.h"

namespace xce::slurm {

absl::StatusOr<std::vector<std::string>> warnings_about_omitted_tasks(
    cli::Session& session, const std::vector<StepRef>& refs,
    const std::vector<cli::Resolved>& jobs) {
  std::set<JobId> numeric_ids, whole_arrays;
  for (const StepRef& ref : refs)
    if (!ref.job.indices.has_value() && ref.step.empty()) numeric_ids.insert(ref.job.id);
  std::map<JobId, std::set<JobId>> named_tasks;  // by array
  std::map<JobId, JobId> first_numeric_ids;      // by array
  for (const cli::Resolved& job : jobs) {
    if (job.array) whole_arrays.insert(job.id);
    if (job.array || job.array_id == 0 || !is_waiting(job.state)) continue;
    named_tasks[job.array_id].insert(job.id);
    if (job.id != job.array_id && numeric_ids.count(job.id) != 0)
      first_numeric_ids.emplace(job.array_id, job.id);
  }
  std::vector<std::string> warnings;
  for (const auto& [array, id] : first_numeric_ids) {
    if (whole_arrays.count(array) != 0) continue;
    const std::set<JobId>& named = named_tasks.at(array);
    JobFilter filter;
    filter.array_id = array;
    filter.states = kWaitingStates;
    int64_t omitted = 0;
    RETURN_IF_ERROR(session.all_jobs(filter, [&](const Job& row) {
      omitted += row.tasks -
                 std::distance(named.lower_bound(row.id), named.lower_bound(row.id + row.tasks));
      return true;
    }));
    if (omitted == 0) continue;
    warnings.push_back(absl::StrCat("job ", id, " is only one task of array ", array,
                                    ", which has ", omitted, " more pending; for all tasks, use ",
                                    array));
  }
  return warnings;
}

}  // namespace xce::slurm
