#include "frontend/session/series.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "common/base/status_macros.h"
#include "frontend/launch/tasks.h"
#include "frontend/session/caller.h"
#include "frontend/session/terminal.h"
#include "frontend/text/crontab.h"
#include "libxce/client/access.h"
#include "libxce/client/change_checks.h"

namespace xce::cli {
namespace {

// The job must have been read in full.
bool is_crontab_entry(const Job& job) {
  return job.spec.body != nullptr && slurm::stored_crontab(job.spec.body->script).has_value();
}

void report_end_of_series(Session& session, const Job& job) {
  std::string text = client::end_of_series_text(job);
  if (is_crontab_entry(read_job(session, job.id).value_or(Job())))
    absl::StrAppend(&text, ", and 'scrontab --job ", job.id, "' prints its crontab");
  complain(text);
}

absl::Status control_one_job(Session& session, JobId id, JobAction action,
                             const std::string& what) {
  JobControl control;
  control.action = action;
  control.ids = {id};
  return session.write(what, control).status();
}

// Why a copy could not take the job's place, or "".
std::string obstacle_to_copy(const Job& job, const std::string& caller) {
  if (job.spec.options->calendar.empty()) return "it is not a recurring job";
  if (is_ended(job.state)) return "it has ended; 'xce jobs --recurring' lists the next runs";
  if (!is_waiting(job.state)) return "it is running; change the next run after this one has ended";
  if (job.spec.user != caller) return "only its owner can do that";
  if (job.admin_hold) return "it is held by an administrator";
  if (is_crontab_entry(job)) return "it belongs to a crontab; use 'scrontab -e'";
  return "";
}

// The end of the replaced job would start or kill the jobs that wait for it. 0: there is none.
absl::StatusOr<JobId> first_dependent_of(Session& session, JobId id) {
  JobFilter filter;
  filter.states = kWaitingStates;
  JobId dependent = 0;
  const absl::Status read = session.all_jobs(filter, [&](const Job& other) {
    for (const Dependency& dependency : other.spec.dependencies) {
      if (dependency.job == id) dependent = other.id;
    }
    return dependent == 0;
  });
  RETURN_IF_ERROR(read);
  return dependent;
}

}  // namespace

std::vector<JobId> possibly_recurring(const std::vector<const Resolved*>& jobs) {
  std::vector<JobId> ids;
  for (const Resolved* const job : jobs) {
    if (!job->array && job->may_recur) ids.push_back(job->id);
  }
  return ids;
}

void report_ended_series(Session& session, const std::vector<const Resolved*>& killed) {
  for (const Job& job :
       client::ended_series(session.ctx(), possibly_recurring(killed), /*budget_ms=*/0))
    report_end_of_series(session, job);
}

absl::StatusOr<JobId> reschedule_series(Session& session, const Job& job,
                                        const std::string& calendar) {
  const std::string what = absl::StrCat("cannot change the schedule of job ", job.id);
  ASSIGN_OR_RETURN(const AccessInfo access, read_access(session));
  if (const std::string why = obstacle_to_copy(job, client::caller_name(access)); !why.empty())
    return absl::FailedPreconditionError(absl::StrCat(what, ": ", why));
  ASSIGN_OR_RETURN(const JobId dependent, first_dependent_of(session, job.id));
  if (dependent != 0) {
    return absl::FailedPreconditionError(
        absl::StrCat(what, ": job ", dependent, " depends on it; change that job first"));
  }
  JobSpec copy = job.spec;
  copy.hold = job.user_hold;
  copy.submit_key.clear();
  copy.body_hash = 0;
  JobOptions options = copy.options;
  options.calendar = calendar;
  options.admin_comment.clear();
  copy.options = std::move(options);

  // The controllers refuse this hold if the job has started meanwhile.
  if (!job.user_hold) RETURN_IF_ERROR(control_one_job(session, job.id, JobAction::kHold, what));
  Result made;
  if (absl::Status status = session.write(what, copy, &made).status(); !status.ok()) {
    if (absl::IsUnknown(status)) {
      complain(absl::StrCat("job ", job.id, " stays held; see 'xce jobs --recurring' for a copy"));
    } else if (!job.user_hold) {
      const absl::Status released = control_one_job(session, job.id, JobAction::kRelease,
                                                    absl::StrCat("job ", job.id, " stays held"));
      if (!released.ok()) complain(std::string(released.message()));
    }
    return status;
  }
  RETURN_IF_ERROR(control_one_job(
      session, job.id, JobAction::kKill,
      absl::StrCat("job ", made.job, " has the new schedule, but cannot kill held job ", job.id)));
  return made.job;
}

}  // namespace xce::cli
