// Cancels or signals jobs, arrays or some of their tasks.
#include <algorithm>
#include <csignal>
#include <cstddef>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "common/base/status_macros.h"
#include "frontend/text/labels.h"
#include "model/text/parse.h"
#include "model/types/host_names.h"
#include "slurm/commands/chosen_jobs.h"
#include "slurm/rest/handlers.h"
#include "slurm/rest/job_pages.h"
#include "slurm/rest/writes.h"
#include "slurm/stored_names.h"
#include "submission/slurm/limit_words.h"

namespace xce::slurm::rest {
namespace {

constexpr size_t kMaxCancelledJobs = 1000;  // a whole array counts as one

struct Cancellation {
  JobControl control;
  bool only_signals = false;  // it is not meant to end the job
  bool only_task = false;     // an array's ID means its first task
  bool verbose = false;       // a success is listed too
};

absl::StatusOr<Cancellation> cancellation_of(Call& call, SignalTo without_flags) {
  Cancellation out;
  out.control.action = JobAction::kKill;
  if (const std::string name = call.parameter("signal"); !name.empty()) {
    const absl::StatusOr<uint32_t> signal = cli::parse_signal(name);
    if (!signal.ok()) return call.reject("Unknown signal " + name);
    out.control.signal = *signal;
  }
  out.only_signals = out.control.signal != 0 && out.control.signal != SIGKILL;
  const auto flags = cli::split_commas(absl::AsciiStrToUpper(call.parameter("flags")));
  SignalTo whom = flags.empty() ? without_flags : SignalTo::kSteps;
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

json::Error job_is_pending() { return {2020, "Job can not be altered now, try again later"}; }

// Returns why nothing was done, or an Error with the number 0.
absl::StatusOr<json::Error> cancel_found(Call& call, const Cancellation& asked,
                                         std::vector<cli::Resolved> targets, bool key_is_per_job) {
  const json::Error ended = call.request.in_doubt
                                ? json::Error()
                                : json::Error{2021, "Job/step already completing or completed"};
  const auto send = [&] {
    return send_control(call, asked.control, asked.only_signals ? "signal" : "cancel", targets,
                        {"", key_is_per_job});
  };
  const auto is_over = [](const cli::Resolved& job) { return !job.array && is_ended(job.state); };
  if (!targets.empty() && std::all_of(targets.begin(), targets.end(), is_over)) {
    // Only the controllers know whether this repeats the request that has ended the job.
    const absl::StatusOr<int> changed = send();
    if (is_outage(changed.status())) return changed.status();
    return changed.value_or(0) == 0 ? ended : json::Error();
  }
  targets.erase(std::remove_if(targets.begin(), targets.end(), is_over), targets.end());
  if (asked.only_signals) {
    const auto waits = [](const cli::Resolved& job) { return is_waiting(job.state); };
    targets.erase(std::remove_if(targets.begin(), targets.end(), waits), targets.end());
  }
  if (targets.empty()) return job_is_pending();
  ASSIGN_OR_RETURN(const int changed, send());
  return changed == 0 && !asked.only_signals ? ended : json::Error();
}

// The same for what one ID names.
absl::StatusOr<json::Error> cancel_named(Call& call, const Cancellation& asked,
                                         std::vector<cli::Resolved> targets) {
  if (asked.only_task) targets[0].array = false;
  // These requests take one write per task, and a repetition may find other tasks.
  bool key_is_per_job = targets.size() > 1;
  if (targets[0].array && asked.only_signals) {  // only tasks that have started can get it
    const cli::Resolved array = std::exchange(targets, {})[0];
    std::vector<NamedPart> no_parts;
    RETURN_IF_ERROR(
        list_chosen_jobs(call.session(), {}, &array, /*started=*/true, &targets, &no_parts));
    key_is_per_job = true;
  }
  return cancel_found(call, asked, std::move(targets), key_is_per_job);
}

absl::StatusOr<std::vector<std::string>> filter_values(Call& call, const char* name) {
  std::vector<std::string> values = cli::split_commas(call.parameter(name));
  // An empty list, as from an unset variable, would select every job.
  if (values.empty() && call.request.query.count(name) != 0) {
    return call.reject(absl::StrCat(name, " must not be empty"));
  }
  return values;
}

// Nothing if the request has no filter.
absl::StatusOr<std::optional<Choice>> cancellation_filters(Call& call) {
  Choice choice;
  std::vector<std::string> uids, logins, hosts;
  bool has_filter = false;
  for (const auto& [name, values] : {std::pair("account", &choice.accounts),
                                     {"job_name", &choice.names},
                                     {"job_state", &choice.states},
                                     {"nodes", &hosts},
                                     {"partition", &choice.queues},
                                     {"qos", &choice.qos},
                                     {"reservation", &choice.reservations},
                                     {"user_id", &uids},
                                     {"user_name", &logins}}) {
    ASSIGN_OR_RETURN(*values, filter_values(call, name));
    has_filter = has_filter || !values->empty();
  }
  if (!has_filter) return std::optional<Choice>();
  if (!choice.names.empty()) choice.names = {call.parameter("job_name")};  // it may contain commas
  if (!uids.empty() && !logins.empty())
    return call.reject("specify either user_id or user_name, not both");
  choice.users = typed_users(call.parameter(uids.empty() ? "user_name" : "user_id"));
  auto states = parse_states(call.parameter("job_state"));
  if (!states.ok())
    return call.reject(absl::StrCat("unknown job_state ", states.status().message()));
  choice.states = *std::move(states);
  if (!hosts.empty()) {
    auto names = HostNames::parse(call.parameter("nodes"));
    if (!names.ok()) return call.reject(absl::StrCat("nodes: ", names.status().message()));
    choice.hosts = *std::move(names);
  }
  RETURN_IF_ERROR(use_stored_names(call.session(), &choice));
  return std::optional<Choice>(std::move(choice));
}

// The jobs to cancel. Adds to `listed` what the request means but cannot cancel.
absl::StatusOr<std::vector<cli::Resolved>> selected_jobs(Call& call, const Cancellation& asked,
                                                         std::vector<json::Uncancelled>* listed) {
  RETURN_IF_ERROR(filter_values(call, "jobs").status());
  ASSIGN_OR_RETURN(const std::vector<StepRef> refs, parse_job_ids(call, call.parameter("jobs")));
  for (const StepRef& ref : refs) {
    if (!ref.step.empty()) return call.reject("to cancel a step, use scancel");
  }
  ASSIGN_OR_RETURN(const std::optional<Choice> choice, cancellation_filters(call));
  if (refs.empty() && !choice.has_value()) return call.reject("specify jobs or a filter");
  std::vector<cli::Resolved> jobs;
  std::vector<NamedPart> parts;
  const auto add = [&](const cli::Resolved* of) {
    return list_chosen_jobs(call.session(), choice.value_or(Choice()), of, asked.only_signals,
                            &jobs, &parts, kMaxCancelledJobs);
  };
  if (refs.empty()) RETURN_IF_ERROR(add(nullptr));
  ASSIGN_OR_RETURN(NamedJobs named, jobs_to_control(call, refs));
  for (const std::string& name : named.missing) {
    listed->push_back({slurm_id(name), 0, invalid_job_id()});
  }
  for (cli::Resolved& job : named.jobs) {
    job.array = job.array && !asked.only_task;
    if (!choice.has_value() && !(job.array && asked.only_signals)) {
      jobs.push_back(job);
      continue;
    }
    const size_t before = jobs.size();
    RETURN_IF_ERROR(add(&job));
    if (!choice.has_value() && jobs.size() == before) {
      listed->push_back({job.text, job.id, job_is_pending()});
    }
  }
  if (jobs.size() + parts.size() > kMaxCancelledJobs) {
    return call.reject(absl::StrCat("the request selects more than ", kMaxCancelledJobs,
                                    " jobs; narrow it, or use scancel"));
  }
  for (const NamedPart& part : parts) {
    listed->push_back({part.text(), part.job.id + part.number, {-1, only_whole_job(part)}});
  }
  return jobs;
}

bool may_succeed_later(const absl::Status& failure) {
  return is_outage(failure) || absl::IsCancelled(failure) ||
         (absl::IsResourceExhausted(failure) && !is_final_refusal(failure));
}

// Each job takes a write of its own, and the end of one must not start another. So waiting jobs
// come first, and each before the older jobs on which it can depend.
void sort_for_cancelling(std::vector<cli::Resolved>* jobs) {
  const auto rank = [](const cli::Resolved& job) {
    return std::pair(job.array || is_waiting(job.state), job.id);
  };
  std::sort(jobs->begin(), jobs->end(),
            [&rank](const cli::Resolved& a, const cli::Resolved& b) { return rank(a) > rank(b); });
}

}  // namespace

absl::StatusOr<json::Content> cancel_job(Call& call) {
  // FULL_JOB is slurmrestd's default, which any other flag replaces.
  ASSIGN_OR_RETURN(const Cancellation asked, cancellation_of(call, SignalTo::kAll));
  ASSIGN_OR_RETURN(const std::vector<StepRef> refs, parse_job_ids(call, call.argument));
  if (refs.size() != 1 || !refs[0].step.empty()) {
    return call.reject("specify one job, array or task; scancel can also cancel steps");
  }
  ASSIGN_OR_RETURN(const NamedJobs found, jobs_to_control(call, refs));
  json::Uncancelled job{call.argument, 0, invalid_job_id()};
  if (!found.jobs.empty()) {
    job.id = found.jobs[0].id;
    ASSIGN_OR_RETURN(job.error, cancel_named(call, asked, found.jobs));
  }
  if (job.error.number == 0) {
    if (!asked.verbose) return json::cancellation_content({}, call.version());
    job.error.text = "No error";
  } else if (call.version() < 42) {  // it has no list for this, and Slurm reports no error
    call.warn(absl::StrCat("JobId=", job.name, ": ", job.error.text));
  }
  return json::cancellation_content({job}, call.version());
}

absl::StatusOr<json::Content> cancel_jobs(Call& call) {
  ASSIGN_OR_RETURN(const Cancellation asked, cancellation_of(call, SignalTo::kSteps));
  std::vector<json::Uncancelled> listed;
  ASSIGN_OR_RETURN(std::vector<cli::Resolved> jobs, selected_jobs(call, asked, &listed));
  sort_for_cancelling(&jobs);
  for (const cli::Resolved& job : jobs) {
    const absl::StatusOr<json::Error> done =
        cancel_found(call, asked, {job}, /*key_is_per_job=*/true);
    if (!done.ok() && may_succeed_later(done.status())) return done.status();
    json::Error error = done.ok() ? *done
                        : absl::IsPermissionDenied(done.status())
                            ? access_denied()
                            : error_of_refusal(done.status(), call.why);
    if (error.number == 0 && !asked.verbose) continue;
    if (error.number == 0) error.text = "No error";
    listed.push_back({slurm_id(job.text), job.id, std::move(error)});
  }
  json::Content content = json::cancellation_content(listed, call.version());
  content.subject = json::Subject::kCancellations;
  return content;
}

}  // namespace xce::slurm::rest
