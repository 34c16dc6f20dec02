#include "slurm/commands/chosen_jobs.h"

#include <algorithm>
#include <map>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "common/base/status_macros.h"
#include "frontend/session/job_records.h"
#include "model/fit/parts.h"
#include "slurm/commands/whole_array.h"

namespace xce::slurm {
namespace {

JobFilter filter_of_unfinished(const Choice& choice) {
  JobFilter filter = choice.filter();
  filter.states &= kAliveStates;
  if (filter.states == 0) filter.states = kAliveStates;
  filter.steps = Steps::kNone;
  return filter;
}

absl::Status add_chosen_jobs(cli::Session& session, const Choice& choice, const JobFilter& filter,
                             bool started, std::vector<cli::Resolved>* to,
                             std::vector<NamedPart>* later, size_t limit) {
  // Otherwise an array is cancelled with one request, unless the choice takes only a part of it.
  const bool by_task = started || !choice.states.empty() || choice.hosts || !filter.ids.empty();
  const auto add_tasks = [to, limit](JobId first, uint32_t count, JobState state, bool recurs) {
    for (JobId id = first; id < first + count && to->size() <= limit; ++id)
      to->push_back({absl::StrCat(id), id, false, state, /*array_id=*/0, recurs});
  };
  struct Tasks {
    JobId first;
    uint32_t count;
    JobState state;
  };
  std::map<JobId, std::vector<Tasks>> arrays;
  const auto earlier = static_cast<std::ptrdiff_t>(to->size());
  RETURN_IF_ERROR(session.all_jobs(filter, [&](const Job& row) {
    if (to->size() + arrays.size() + later->size() > limit) return false;
    if (!choice.takes(row) || (started && is_waiting(row.state))) return true;
    if (const auto parts = fit::views_of_parts(row); !parts.empty() && !choice.takes(parts[0])) {
      for (uint32_t number = 1; number < parts.size(); ++number)
        if (choice.takes(parts[number])) later->push_back({row, number});
      return true;
    }
    if (row.array_id != 0 && !by_task)
      arrays[row.array_id].push_back({row.id, row.tasks, row.state});
    else
      add_tasks(row.id, row.tasks, row.state, !row.spec.options->calendar.empty());
    return true;
  }));
  for (const auto& [array, rows] : arrays) {
    bool is_whole = true;
    if (can_split_arrays(choice)) {
      ASSIGN_OR_RETURN(is_whole, takes_all_tasks(session, choice, array));
    }
    if (is_whole)
      to->push_back({absl::StrCat(array), array, true, rows.front().state});
    else
      for (const Tasks& tasks : rows) add_tasks(tasks.first, tasks.count, tasks.state, false);
  }
  std::stable_sort(to->begin() + earlier, to->end(),
                   [](const cli::Resolved& a, const cli::Resolved& b) { return a.id < b.id; });
  return absl::OkStatus();
}

}  // namespace

absl::Status list_chosen_jobs(cli::Session& session, const Choice& choice, const cli::Resolved* of,
                              bool started, std::vector<cli::Resolved>* to,
                              std::vector<NamedPart>* later, size_t limit) {
  JobFilter filter = filter_of_unfinished(choice);
  if (of != nullptr && of->array) filter.array_id = of->id;
  if (of != nullptr && !of->array) filter.ids = {of->id};
  return add_chosen_jobs(session, choice, filter, started, to, later, limit);
}

absl::Status list_chosen_among(cli::Session& session, const Choice& choice,
                               const std::vector<cli::Resolved>& jobs, bool started,
                               std::vector<cli::Resolved>* to, std::vector<NamedPart>* later) {
  std::vector<JobFilter> filters;
  for (const cli::Resolved& job : jobs) {
    // A reply is sorted by ID, so only rising IDs share a request.
    const bool continues = !job.array && !filters.empty() && !filters.back().ids.empty() &&
                           filters.back().ids.back() < job.id &&
                           filters.back().ids.size() < cli::kIdsPerRead;
    if (!continues) filters.push_back(filter_of_unfinished(choice));
    if (job.array)
      filters.back().array_id = job.id;
    else
      filters.back().ids.push_back(job.id);
  }
  for (const JobFilter& filter : filters)
    RETURN_IF_ERROR(add_chosen_jobs(session, choice, filter, started, to, later, SIZE_MAX));
  return absl::OkStatus();
}

std::string slurm_id(const std::string& job) {
  return absl::StrReplaceAll(job, {{"[", "_"}, {"]", ""}});
}

}  // namespace xce::slurm
