// Cancels or signals a job, an array or some of its tasks.
#include <algorithm>
#include <csignal>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "common/base/status_macros.h"
#include "common/text/parse.h"
#include "frontend/session/job_control.h"
#include "frontend/text/labels.h"
#include "slurm/display/pending_tasks.h"
#include "slurm/display/show.h"
#include "slurm/rest/handlers.h"
#include "slurm/rest/job_pages.h"

namespace xce::slurm::rest {
namespace {

struct Cancellation {
  JobControl control;
  bool only_signals = false;  // it is not meant to end the job
  bool only_task = false;     // an array's ID means its first task
  bool verbose = false;       // a success is listed too
};

absl::StatusOr<Cancellation> cancellation_of(Call& call) {
  Cancellation out;
  out.control.action = JobAction::kKill;
  if (const std::string name = call.parameter("signal"); !name.empty()) {
    const absl::StatusOr<uint32_t> signal = cli::parse_signal(name);
    if (!signal.ok()) return call.reject("Unknown signal " + name);
    out.control.signal = *signal;
  }
  out.only_signals = out.control.signal != 0 && out.control.signal != SIGKILL;
  const auto flags = cli::split_commas(absl::AsciiStrToUpper(call.parameter("flags")));
  // FULL_JOB is slurmrestd's default, which any other flag replaces.
  SignalTo whom = flags.empty() ? SignalTo::kAll : SignalTo::kSteps;
  for (const std::string& flag : flags) {
    if (flag == "FULL_JOB") {
      whom = SignalTo::kAll;
    } else if (flag == "BATCH_JOB") {
      if (whom != SignalTo::kAll) whom = SignalTo::kScript;
    } else if (flag == "ARRAY_TASK") {
      out.only_task = true;
    } else if (flag == "VERBOSE") {
      out.verbose = true;
    } else if (flag != "HURRY" && flag != "NO_SIBLING_JOBS") {
      return call.reject(absl::StrCat("the flag ", flag, " is not supported"));
    }
  }
  if (out.only_signals) out.control.signal_to = whom;
  return out;
}

// A signal would end the tasks that have not started.
absl::StatusOr<std::vector<cli::Resolved>> started_tasks(Call& call, JobId array) {
  JobFilter filter;
  filter.array_id = array;
  filter.states = kAliveStates;
  filter.steps = Steps::kNone;
  std::vector<cli::Resolved> tasks;
  RETURN_IF_ERROR(call.session().all_jobs(filter, [&tasks](const Job& task) {
    if (!is_waiting(task.state))
      tasks.push_back({absl::StrCat(task.id), task.id, false, task.state});
    return true;
  }));
  return tasks;
}

// Returns how many jobs were changed.
absl::StatusOr<int> send_control(Call& call, const Cancellation& asked,
                                 const std::vector<cli::Resolved>& targets, bool key_is_per_job) {
  absl::Status failure;
  const auto keep = [&failure](const cli::Resolved&, const absl::Status& error) {
    if (failure.ok() || absl::IsUnknown(error)) failure = error;
  };
  const std::string key = absl::StrCat("slurm:", call.request.user, ":", call.request.key);
  const cli::ControlOutcome outcome = cli::control_jobs(
      call.session(),
      {asked.control, asked.only_signals ? "signal" : "cancel", key, keep, key_is_per_job},
      targets);
  // A write that fails early leaves its ID to this thread's next one, which may be another user's.
  xcecli_set_op_id(call.session().ctx(), nullptr);
  RETURN_IF_ERROR(failure);
  return outcome.changed;
}

// Returns why nothing was done, or an Error with the number 0.
absl::StatusOr<json::Error> cancel_found(Call& call, const Cancellation& asked,
                                         std::vector<cli::Resolved> targets) {
  const json::Error ended = call.request.in_doubt
                                ? json::Error()
                                : json::Error{2021, "Job/step already completing or completed"};
  const json::Error pending = {2020, "Job can not be altered now, try again later"};
  if (asked.only_task) targets[0].array = false;
  const bool is_array = targets[0].array;
  // These requests take one write per task, and a repetition may find other tasks.
  const bool key_is_per_job = targets.size() > 1 || (is_array && asked.only_signals);
  if (is_array && asked.only_signals) {
    ASSIGN_OR_RETURN(targets, started_tasks(call, targets[0].id));
  }
  const auto is_over = [](const cli::Resolved& job) { return !job.array && is_ended(job.state); };
  if (!targets.empty() && std::all_of(targets.begin(), targets.end(), is_over)) {
    // Only the controllers know whether this repeats the request that has ended the job.
    const absl::StatusOr<int> changed = send_control(call, asked, targets, key_is_per_job);
    if (absl::IsUnavailable(changed.status()) || absl::IsUnknown(changed.status()))
      return changed.status();
    return changed.value_or(0) == 0 ? ended : json::Error();
  }
  targets.erase(std::remove_if(targets.begin(), targets.end(), is_over), targets.end());
  if (targets.empty()) return pending;
  if (asked.only_signals) {
    const auto waits = [](const cli::Resolved& job) { return is_waiting(job.state); };
    targets.erase(std::remove_if(targets.begin(), targets.end(), waits), targets.end());
    if (targets.empty()) return pending;
  }
  ASSIGN_OR_RETURN(const int changed, send_control(call, asked, targets, key_is_per_job));
  return changed == 0 && !asked.only_signals ? ended : json::Error();
}

// As in scancel, the first part of a heterogeneous job stands for the job.
absl::StatusOr<std::vector<cli::Resolved>> jobs_to_cancel(Call& call,
                                                          const std::vector<StepRef>& refs) {
  ASSIGN_OR_RETURN(NamedJobs named, resolve_refs(call.session(), refs, IdUse::kShow));
  ASSIGN_OR_RETURN(const auto warnings,
                   warnings_about_omitted_tasks(call.session(), refs, named.jobs));
  for (const std::string& warning : warnings) call.warn(warning);
  for (const NamedPart& part : named.parts) {
    if (part.number != 0 && !is_ended(part.job.state)) {
      return call.reject(absl::StrCat(
          "all parts of a heterogeneous job stop together, so specify job ", part.job.id));
    }
    named.jobs.push_back(part.whole());
  }
  return std::move(named.jobs);
}

}  // namespace

absl::StatusOr<json::Content> cancel_job(Call& call) {
  ASSIGN_OR_RETURN(const Cancellation asked, cancellation_of(call));
  ASSIGN_OR_RETURN(const std::vector<StepRef> refs, parse_job_ids(call, call.argument));
  if (refs.size() != 1 || !refs[0].step.empty()) {
    return call.reject("specify one job, array or task; scancel can also cancel steps");
  }
  ASSIGN_OR_RETURN(const std::vector<cli::Resolved> found, jobs_to_cancel(call, refs));
  json::Uncancelled job{call.argument, 0, invalid_job_id()};
  if (!found.empty()) {
    job.id = found[0].id;
    ASSIGN_OR_RETURN(job.error, cancel_found(call, asked, found));
  }
  if (job.error.number == 0) {
    if (!asked.verbose) return json::cancellation_content({}, call.version());
    job.error.text = "No error";
  } else if (call.version() < 42) {  // it has no list for this, and Slurm reports no error
    call.warn(absl::StrCat("JobId=", job.name, ": ", job.error.text));
  }
  return json::cancellation_content({job}, call.version());
}

}  // namespace xce::slurm::rest
