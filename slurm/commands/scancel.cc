// scancel: ends jobs, arrays, tasks and steps, or signals them.
#include <signal.h>

#include <algorithm>
#include <iostream>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "common/base/status_macros.h"
#include "frontend/session/job_control.h"
#include "frontend/session/series.h"
#include "frontend/session/terminal.h"
#include "frontend/text/labels.h"
#include "model/fit/parts.h"
#include "model/text/words.h"
#include "model/types/host_names.h"
#include "slurm/commands.h"
#include "slurm/commands/chosen_jobs.h"
#include "slurm/display/choice.h"
#include "slurm/display/show.h"
#include "slurm/stored_names.h"
#include "submission/slurm/words.h"

namespace xce::slurm {
namespace {

using Target = cli::Resolved;  // with a text such as "17", "17_3" or "17.2"
using Targets = std::vector<Target>;

struct Selection {
  Targets targets;
  std::vector<std::string> missing;  // the arguments that name no job
  int code = 0;                      // the exit code, if an argument was refused
};

// Not meant to end a job: those that have not started get none.
bool is_signal(const JobControl& control) {
  return control.signal != 0 && control.signal != SIGKILL;
}

constexpr const char* kFilters[] = {"user", "name",        "jobname", "partition", "account",
                                    "qos",  "reservation", "state",   "nodelist"};

absl::StatusOr<Choice> choice_of(const Given& given) {
  // An empty list, as from an unset variable, would select every job. An empty SCANCEL_ variable
  // counts as unset.
  for (const char* option : kFilters)
    if (given.typed(option) && cli::split_commas(given.text(option)).empty())
      return absl::InvalidArgumentError(absl::StrCat("--", option, " must not be empty"));
  Choice choice;
  choice.users = users_of(given);
  const std::string name = given.text(given.text("name").empty() ? "jobname" : "name");
  if (!name.empty()) choice.names = {name};  // unlike in squeue, it is not a list
  choice.accounts = cli::split_commas(given.text("account"));
  choice.queues = cli::split_commas(given.text("partition"));
  choice.qos = cli::split_commas(given.text("qos"));
  choice.reservations = cli::split_commas(given.text("reservation"));
  auto states = parse_states(given.text("state"));
  if (!states.ok())
    return absl::InvalidArgumentError(
        absl::StrCat("Invalid job state specified: ", std::string(states.status().message())));
  choice.states = *std::move(states);
  if (given.has("nodelist")) {
    ASSIGN_OR_RETURN(choice.hosts, HostNames::parse(given.text("nodelist")));
  }
  return choice;
}

// Whether the options say which jobs are meant.
bool chooses(const Given& given) {
  for (const char* option : kFilters)
    if (!cli::split_commas(given.text(option)).empty()) return true;
  return given.has("me");
}

// Adds the records of a step, one a host.
absl::Status list_step(cli::Session& session, const cli::Resolved& job, uint32_t number,
                       Targets* to) {
  JobFilter filter;
  filter.states = kAliveStates;
  filter.steps = Steps::kOnly;
  filter.steps_of = {job.id};
  return session.all_jobs(filter, [&](const Job& row) {
    if (row.spec.step != nullptr && row.spec.step->number == number)
      to->push_back({absl::StrCat(job.id, ".", number), row.id, false, row.state});
    return true;
  });
}

// Adds the records of all steps that run in one part of a heterogeneous job.
absl::Status list_steps_in_part(cli::Session& session, const NamedPart& part, Targets* to) {
  ASSIGN_OR_RETURN(const std::vector<Job> records,
                   read_steps(session, {fit::views_of_parts(part.job)[part.number]}, false));
  for (const Job& row : records)
    if (has_hosts(row.state))
      to->push_back(
          {absl::StrCat(part.text(), ".", row.spec.step->number), row.id, false, row.state});
  return absl::OkStatus();
}

// The first part stands for its job. Another one can only have its steps signalled. Returns the
// exit code.
absl::StatusOr<int> take_parts(cli::Session& session, bool signals_steps, NamedJobs* named,
                               Targets* to) {
  int code = 0;
  for (const NamedPart& part : named->parts) {
    if (part.number == 0 || is_ended(part.job.state))
      named->jobs.push_back(part.whole());
    else if (signals_steps)
      RETURN_IF_ERROR(list_steps_in_part(session, part, to));
    else
      code = refuse_for_part(part);
  }
  return code;
}

class Canceller {
 public:
  Canceller(cli::Session& session, const Given& given, JobControl control)
      : session_(session), given_(given), control_(std::move(control)) {}

  // Gives the exit code.
  int run(const Selection& selection) {
    code_ = selection.code;
    for (const std::string& job : selection.missing) unknown(slurm_id(job));
    Targets chosen;
    for (const Target& target : selection.targets) {
      const bool over = is_ended(target.state) && !target.array;
      if (given_.has("interactive") && over) {
        complain_of(target.text, "Job/step already completing or completed");
        code_ = 1;
        continue;
      }
      if (given_.has("interactive") && !agreed(target)) continue;
      tell(target.text);
      // Of an array the state is that of its first task alone.
      if (over)
        nothing_to_end(target.text, "Job/step already completing or completed");
      else if (is_waiting(target.state) && is_signal(control_))
        nothing_to_end(target.text, "Job is pending execution");
      else
        chosen.push_back(target);
    }
    const auto on_error = [this](const Target& target, const absl::Status& error) {
      complain_of(target.text, refusal_words(error, Why::kNone));
      code_ = 1;
    };
    cli::ControlRequest request{control_, "cancel", "", on_error};
    request.reports_each_refusal = true;
    const cli::ControlOutcome outcome = cli::control_jobs(session_, request, chosen);
    if (!given_.has("quiet")) cli::report_ended_series(session_, outcome.accepted);
    return code_;
  }

 private:
  void unknown(const std::string& job) const {
    tell(job);
    nothing_to_end(job, "Invalid job id specified");
  }
  static void complain_of(const std::string& job, const std::string& why) {
    complain(absl::StrCat("Kill job error on job id ", job, ": ", why));
  }
  // That is no failure, and told only on request.
  void nothing_to_end(const std::string& job, const std::string& why) const {
    if (given_.has("verbose")) complain_of(job, why);
  }
  void tell(const std::string& job) const {
    if (!given_.has("verbose")) return;
    const char* const kind = control_.signal_to == SignalTo::kScript ? "batch job " : "job ";
    cli::complain(control_.signal == 0
                      ? "Terminating job " + job
                      : absl::StrCat("Signal ", control_.signal, " to ", kind, job));
  }
  bool agreed(const Target& target) {
    JobFilter filter;
    filter.ids = {target.id};
    std::string details;
    (void)session_.all_jobs(filter, [&details](const Job& job) {
      details =
          absl::StrCat(" name=", cli::printable(job.spec.name), " partition=", job.spec.queue);
      return false;
    });
    const bool step = target.text.find('.') != std::string::npos;
    cli::print(
        absl::StrCat("Cancel ", step ? "step" : "job", "_id=", target.text, details, " [y/n]? "));
    std::string answer;
    return std::getline(std::cin, answer) && (answer[0] == 'y' || answer[0] == 'Y');
  }

  cli::Session& session_;
  const Given& given_;
  JobControl control_;
  int code_ = 0;
};

absl::StatusOr<JobControl> control_of(const Given& given) {
  JobControl control;
  control.action = JobAction::kKill;
  if (!given.has("signal")) return control;
  const auto signal = cli::parse_signal(given.text("signal"));
  if (!signal.ok())
    return absl::InvalidArgumentError("Unknown job signal: " + given.text("signal"));
  control.signal = *signal;
  if (is_signal(control) && !given.has("full"))
    control.signal_to = given.has("batch") ? SignalTo::kScript : SignalTo::kSteps;
  return control;
}

// The jobs that `refs` name, or without any arguments those that the filters choose.
absl::StatusOr<Selection> select_jobs(cli::Session& session, const Given& given,
                                      const Choice& choice, const JobControl& control,
                                      const std::vector<StepRef>& refs) {
  ASSIGN_OR_RETURN(NamedJobs found, resolve_refs(session, refs, IdUse::kChange));
  const bool signals = is_signal(control);
  const bool signals_steps = signals && control.signal_to != SignalTo::kScript;
  Targets targets;
  ASSIGN_OR_RETURN(const int code_of_parts, take_parts(session, signals_steps, &found, &targets));
  NamedJobs chosen;
  if (given.words.empty())
    RETURN_IF_ERROR(list_chosen_jobs(session, choice, nullptr, signals, &targets, &chosen.parts));
  if (chooses(given)) {
    RETURN_IF_ERROR(
        list_chosen_among(session, choice, found.jobs, signals, &targets, &chosen.parts));
    found.jobs.clear();
  }
  for (const cli::Resolved& job : found.jobs) {
    if (job.array && signals)
      RETURN_IF_ERROR(list_chosen_jobs(session, choice, &job, signals, &targets, &chosen.parts));
    else
      targets.push_back(
          {slurm_id(job.text), job.id, job.array, job.state, /*array_id=*/0, job.may_recur});
  }
  ASSIGN_OR_RETURN(const int code_of_chosen, take_parts(session, signals_steps, &chosen, &targets));
  return Selection{std::move(targets), std::move(found.missing),
                   std::max(code_of_parts, code_of_chosen)};
}

// Adds the step with this number of the job that `ref` names, if the filters choose that job.
absl::Status select_step(cli::Session& session, const Given& given, const Choice& choice,
                         const StepRef& ref, uint32_t number, Selection* to) {
  ASSIGN_OR_RETURN(NamedJobs of, resolve_refs(session, {ref}, IdUse::kChange));
  to->missing.insert(to->missing.end(), of.missing.begin(), of.missing.end());
  for (const NamedPart& part : of.parts) of.jobs.push_back(part.whole());  // it is one step
  for (cli::Resolved& job : of.jobs) {
    job.array = false;
    if (chooses(given)) {
      NamedJobs chosen;
      RETURN_IF_ERROR(
          list_chosen_jobs(session, choice, &job, /*started=*/true, &chosen.jobs, &chosen.parts));
      if (chosen.jobs.empty() && chosen.parts.empty()) continue;
    }
    RETURN_IF_ERROR(list_step(session, job, number, &to->targets));
  }
  return absl::OkStatus();
}

absl::StatusOr<int> cancel(const Given& given) {
  ASSIGN_OR_RETURN(JobControl control, control_of(given));
  ASSIGN_OR_RETURN(Choice choice, choice_of(given));
  std::vector<StepRef> named, batch_steps;
  std::vector<std::pair<StepRef, uint32_t>> steps;
  for (const std::string& word : given.words) {
    const auto refs = parse_steps(word);
    if (!refs.ok()) return absl::InvalidArgumentError("Invalid job id " + word);
    for (const StepRef& ref : *refs) {
      uint32_t number = 0;
      if (ref.step.find('+') != std::string::npos)
        return absl::InvalidArgumentError(word + " is only part of a step; specify the whole step");
      if (absl::SimpleAtoi(ref.step, &number)) {
        steps.emplace_back(ref, number);
        continue;
      }
      if (!ref.step.empty() && ref.step != "batch")
        return absl::InvalidArgumentError("Invalid job id " + word);
      (ref.step == "batch" ? batch_steps : named).push_back(ref);
    }
  }
  if (given.words.empty() && !chooses(given))
    return absl::InvalidArgumentError("No job identification provided");

  ASSIGN_OR_RETURN(const auto session, connect(cli::kPeopleDeadlineMs));
  RETURN_IF_ERROR(use_stored_names(*session, &choice));
  // Each kind of argument has its own recipients. All are looked up before anything is cancelled.
  JobControl to_scripts = control, to_steps = control;
  to_scripts.signal_to = SignalTo::kScript;
  to_steps.signal_to = SignalTo::kAll;  // of each step
  ASSIGN_OR_RETURN(const Selection jobs, select_jobs(*session, given, choice, control, named));
  Selection scripts;
  if (!batch_steps.empty()) {
    ASSIGN_OR_RETURN(scripts, select_jobs(*session, given, choice, to_scripts, batch_steps));
  }
  Selection of_steps;
  for (const auto& [ref, number] : steps)
    RETURN_IF_ERROR(select_step(*session, given, choice, ref, number, &of_steps));
  const int code = std::max({Canceller(*session, given, std::move(control)).run(jobs),
                             Canceller(*session, given, std::move(to_scripts)).run(scripts),
                             Canceller(*session, given, std::move(to_steps)).run(of_steps)});
  if (jobs.targets.empty() && scripts.targets.empty() && of_steps.targets.empty() &&
      given.has("verbose") && chooses(given))
    complain("No active jobs match ALL job filters");
  return code;
}

int run(const Given& given) {
  const auto code = cancel(given);
  return code.ok() ? *code : complain(refusal_words(code.status(), Why::kNone));
}

}  // namespace

Command scancel() {
  return {"scancel", scancel_options(), run, "SCANCEL_", 1, false, "[JOB[_TASK][.STEP]...]"};
}

}  // namespace xce::slurm
