#include "slurm/submit/update_controls.h"

#include <cstdint>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/base/status_macros.h"
#include "slurm/stored_names.h"
#include "slurm/submit/submitting.h"

namespace xce::slurm {
namespace {

// One request gives all tasks the same limit, so a relative change needs them to have the same.
// Leaves `limit_s` as it is if all tasks have finished.
absl::Status read_common_time_limit(cli::Session& session, const cli::Resolved& array,
                                    uint32_t* limit_s) {
  JobFilter filter = filter_of(array);
  filter.states = kAliveStates;
  bool is_first = true, differ = false;
  RETURN_IF_ERROR(session.all_jobs(filter, [&](const Job& task) {
    differ = !std::exchange(is_first, false) && task.spec.time_limit_s != *limit_s;
    *limit_s = task.spec.time_limit_s;
    return !differ;
  }));
  if (!differ) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      "the tasks of array ", array.id,
      " have different time limits; give an absolute TimeLimit, or name single tasks"));
}

std::vector<JobControl> controls_of(const JobUpdate& update, JobControl change) {
  std::vector<JobControl> controls;
  if (change.modify_mask != 0) controls.push_back(std::move(change));
  if (update.holds()) controls.emplace_back().action = JobAction::kHold;
  return controls;
}

}  // namespace

JobFilter filter_of(const cli::Resolved& job) {
  JobFilter filter;
  filter.steps = Steps::kNone;
  if (job.array)
    filter.array_id = job.id;
  else
    filter.ids = {job.id};
  return filter;
}

absl::Status resolve_names(cli::Session& session, JobUpdate* update) {
  RETURN_IF_ERROR(find_awaited(session, update->awaited(), update->spec()));
  return use_stored_names(session, update->spec());
}

absl::StatusOr<std::vector<JobControl>> controls_for_update(cli::Session& session,
                                                            const JobUpdate& update,
                                                            const cli::Resolved& target) {
  Job first;
  RETURN_IF_ERROR(session.all_jobs(filter_of(target), [&first](const Job& job) {
    first = job;
    return false;
  }));
  if (!target.array) return controls_for_job(update, first);
  if (update.has_relative_time()) {
    RETURN_IF_ERROR(read_common_time_limit(session, target, &first.spec.time_limit_s));
  }
  return controls_of(update, update.for_job(first));
}

absl::StatusOr<std::vector<JobControl>> controls_for_job(const JobUpdate& update, const Job& job) {
  constexpr uint32_t kSizes = bit_of(JobChange::nodes) | bit_of(JobChange::wanted_hosts) |
                              bit_of(JobChange::cpus) | bit_of(JobChange::tasks);
  JobControl change = update.for_job(job);
  if (has_hosts(job.state) && (change.modify_mask & kSizes) != 0) {
    return absl::FailedPreconditionError(
        "resizing a running job is not supported; cancel it and submit it again");
  }
  return controls_of(update, std::move(change));
}

}  // namespace xce::slurm
