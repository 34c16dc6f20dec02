// xce kill, hold, release, suspend, resume, modify: what is done to jobs.
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <optional>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/commands/jobs/job_changes.h"
#include "cli/commands/jobs/job_list.h"
#include "cli/commands/jobs/submitting.h"
#include "cli/commands/jobs/tagged_jobs.h"
#include "cli/suggestions.h"
#include "common/base/status_macros.h"
#include "frontend/launch/tasks.h"
#include "frontend/review/review.h"
#include "frontend/session/caller.h"
#include "frontend/session/job_control.h"
#include "frontend/session/series.h"
#include "frontend/text/labels.h"
#include "model/codes/coded_status.h"
#include "model/codes/jobs.h"
#include "model/codes/site.h"
#include "model/text/no_limit.h"
#include "model/text/words.h"
#include "model/types/pauses.h"

namespace xce::cli {
namespace {

struct ControlOptions {
  std::vector<JobRef> refs;
  JobFilter filter;
  JobControl control;  // but for the jobs
  SubmitOptions changes;
  std::string op_key;
  std::string calendar;                 // a new schedule
  std::optional<uint32_t> array_limit;  // 0: none
  bool quiet = false, all_users = false, restored = false;
};

struct Verb {
  const char* name;
  JobAction action;
  const char* done;  // "Killing" job 17
  const char* help;
  const char* examples;
};

constexpr Verb kVerbs[] = {
    {"kill", JobAction::kKill, "Killing", "stop jobs with SIGTERM, then SIGKILL",
     "  xce kill 17            a job, or a whole array\n"
     "  xce kill 20[3] 20[5-9] tasks of an array\n"
     "  xce kill --mine --state pending   all your pending jobs\n"
     "  xce kill -s USR1 17    send this signal if the job has started\n"
     "  xce kill -s USR1 --script 17   signal only the script, not its steps"},
    {"hold", JobAction::kHold, "Held", "keep pending jobs from starting", "  xce hold 17"},
    {"release", JobAction::kRelease, "Released", "let held jobs start",
     "  xce release 17\n"
     "  xce release --restored --all-users   the jobs that a restore has held"},
    {"suspend", JobAction::kSuspend, "Suspending", "pause running jobs; they keep their memory",
     "  xce suspend 17"},
    {"resume", JobAction::kResume, "Resuming", "resume suspended jobs",
     "  xce resume 17\n"
     "  xce resume --restored --all-users   the jobs that a restore has suspended"},
    {"modify", JobAction::kModify, "Modified", "change pending or running jobs",
     "  xce modify 17 --priority 10 --time 2h\n"
     "  xce modify 17 --afterok none --gres none   no dependencies or GPUs per host"},
};

bool selects(const ControlOptions& options) {
  return has_criteria(options.filter) || options.restored;
}

JobFilter filter_of(const Connection& connection, const ControlOptions& options) {
  JobFilter filter = options.filter;
  if (filter.states == 0) filter.states = kAliveStates;
  if (filter.user.empty() && options.refs.empty() && !options.all_users) filter.user = kCaller;
  filter.descending = false;  // first those that may start next
  filter.steps = Steps::kNone;  // they follow their jobs
  return for_caller(filter, connection);
}

// False for the jobs that a filter without states leaves out, because they would be refused.
bool applies_to(const JobControl& control, const Job& job) {
  switch (control.action) {
    case JobAction::kRelease: return is_waiting(job.state) || job.user_hold || job.admin_hold;
    case JobAction::kSuspend:
    case JobAction::kResume: return !is_waiting(job.state) && job.desired != Desired::kKill;
    case JobAction::kKill:
      return !is_waiting(job.state) || (control.signal_to == SignalTo::kAll &&
                                        (control.signal == 0 || control.signal == SIGKILL));
    default: return true;
  }
}

struct Selection {
  std::vector<Resolved> found;
  std::vector<std::string> missing;
};

absl::StatusOr<Selection> select(Session& session, const Connection& connection, const Verb& verb,
                                 const ControlOptions& options) {
  Selection out;
  ASSIGN_OR_RETURN(out.found, resolve(session, options.refs, &out.missing));
  if (!selects(options)) return out;
  const JobFilter filter = filter_of(connection, options);
  ASSIGN_OR_RETURN(std::vector<Job> records, records_of(session, out.found, filter, Causes()));
  if (options.refs.empty()) {
    RETURN_IF_ERROR(session.all_jobs(filter, [&records](const Job& record) {
      records.push_back(record);
      return true;
    }));
  }
  if (options.restored) {
    const auto is_other = [&verb](const Job& job) {
      if (verb.action == JobAction::kResume)
        return !job.attempts->may_be_replaced || !is_paused(job) || job.admin_suspend;
      return job.state != JobState::kHeld || !job.reason.is(code::kRestoredHeld);
    };
    records.erase(std::remove_if(records.begin(), records.end(), is_other), records.end());
  }
  out.found.clear();
  for (const Job& record : records) {
    if (options.filter.states == 0 && !applies_to(options.control, record)) continue;
    for (JobId id = record.id; record.stands_for(id); ++id)
      out.found.push_back({absl::StrCat(id), id, false, record.state, /*array_id=*/0,
                           !record.spec.options->calendar.empty()});
  }
  return out;
}

// No change reaches a job's resources per task, which count in addition to those per host.
absl::Status warn_of_gpus_per_task(Session& session, const std::vector<Resolved>& targets) {
  ASSIGN_OR_RETURN(const auto records, records_of(session, targets, JobFilter(), Causes()));
  const auto keeps_some = [](const Job& job) {
    return is_waiting(job.state) && !job.spec.options->task_gres.empty();
  };
  const auto first = std::find_if(records.begin(), records.end(), keeps_some);
  if (first == records.end()) return absl::OkStatus();
  const bool several = std::any_of(first + 1, records.end(), keeps_some);
  complain(absl::StrCat("warning: job ", id_of(*first), several ? " and others keep" : " keeps",
                        " the GPUs of --gpus-per-task in addition; to change those, submit again"));
  return absl::OkStatus();
}

// Removes the jobs that have ended from `targets`, and returns them.
std::vector<Resolved> take_ended(std::vector<Resolved>* targets) {
  const auto first = std::stable_partition(targets->begin(), targets->end(), [](const auto& one) {
    return one.array || !is_ended(one.state);
  });
  std::vector<Resolved> ended(first, targets->end());
  targets->erase(first, targets->end());
  return ended;
}

// A command on a list of jobs succeeds if any of them does, and the others need no change.
bool skips_needless_changes(const ControlOptions& options, const std::vector<Resolved>& targets) {
  const auto is_live_job = [](const Resolved& one) { return !one.array && !is_ended(one.state); };
  return targets.size() >= 2 && options.op_key.empty() &&
         std::any_of(targets.begin(), targets.end(), is_live_job);
}

bool is_needless_change(const absl::Status& refusal) {
  const CodedText why = coded_text_of(refusal);
  return why.is(code::kJobHasEnded) || why.is(code::kCannotResumeEndedJob) ||
         why.is(code::kCannotModifyEndedJob) || why.is(code::kJobNotHeld) ||
         why.is(code::kCannotResumeWaitingJob);
}

void report_changes(const Context& context, const Verb& verb, const ControlOptions& options,
                    const Selection& selection, const ControlOutcome& outcome,
                    const std::vector<Resolved>& ended) {
  if (context.json) {
    Json jobs = Json::array();
    for (const Resolved* target : outcome.accepted)
      jobs.push_back(Json{{"id", target->id}, {"job", target->text}});
    return print_json(
        Json{{"jobs", jobs}, {"changed", outcome.changed}, {"missing", selection.missing}});
  }
  if (options.quiet) return;
  std::string text;
  if (selects(options)) {
    text = absl::StrCat(verb.done, " ", count_words(outcome.changed, "job", "jobs"), "\n");
  } else {
    for (const Resolved* target : outcome.accepted)
      absl::StrAppend(&text, verb.done, target->array ? " job array " : " job ", target->text,
                      "\n");
    for (const Resolved& target : ended)
      absl::StrAppend(&text, "Job ", target.text, " has already ended (", name_of(target.state),
                      ")\n");
  }
  print(text);
  for (const std::string& notice : outcome.notices) complain(notice);
}

absl::StatusOr<int> run_reschedule(const Context& context, const ControlOptions& options) {
  if (options.refs.size() != 1 || changes_of(options.changes) != 0 || options.array_limit ||
      !options.op_key.empty())
    return absl::InvalidArgumentError("--calendar takes one job, and no other change or --op-key");
  ASSIGN_OR_RETURN(const auto session, Session::open(context.connection));
  ASSIGN_OR_RETURN(const Resolved target, resolve_one(*session, options.refs[0]));
  ASSIGN_OR_RETURN(const Job job, read_job(*session, target.id));
  ASSIGN_OR_RETURN(const JobId copy, reschedule_series(*session, job, options.calendar));
  if (context.json) {
    Json json{{"jobs", Json::array()}, {"changed", 0}, {"missing", Json::array()}};
    json["resubmitted"].push_back(Json{{"id", copy}, {"copy_of", target.text}});
    print_json(json);
  } else if (!options.quiet) {
    print(absl::StrCat("Resubmitted ", target.text, " as job ", copy, "\n"));
  }
  if (!options.quiet && isatty(STDERR_FILENO) == 1)
    complain(printable(absl::StrCat("job ", copy, ": calendar ", job.spec.options->calendar, " -> ", options.calendar)));
  return kOk;
}

absl::StatusOr<int> run_control(const Context& context, const Verb& verb,
                                const ControlOptions& options) {
  if (!options.calendar.empty()) return run_reschedule(context, options);
  JobControl control = options.control;
  if (options.refs.empty() && !selects(options))
    return absl::InvalidArgumentError(absl::StrCat("specify job IDs, or select jobs as in 'xce ",
                                                   verb.name, " --mine --state pending'"));
  if (control.signal_to != SignalTo::kAll && control.signal == 0)
    return absl::InvalidArgumentError("--script and --steps require --signal");
  if (verb.action == JobAction::kModify && changes_of(options.changes) == 0 && !options.array_limit)
    return absl::InvalidArgumentError("nothing to change; see 'xce modify --help'");
  ASSIGN_OR_RETURN(auto session, Session::open(context.connection));
  if (changes_of(options.changes) != 0) {
    RETURN_IF_ERROR(read_changes(*session, options.changes, &control));
  }
  if (options.array_limit) {
    control.modify.array_limit = *options.array_limit;
    control.modify_mask |= bit_of(JobChange::array_limit);
  }
  ASSIGN_OR_RETURN(Selection selection, select(*session, context.connection, verb, options));
  if (selection.found.empty()) {
    RETURN_IF_ERROR(check_tags_in_use(*session, options.filter.tags));
    warn_of_unknown_names(*session, options.filter);
  }
  if (options.changes.has("--gpus") && !options.changes.has("--gres") && !selection.found.empty()) {
    JobFilter waiting;
    waiting.states = kWaitingStates;
    ASSIGN_OR_RETURN(const auto records, records_of(*session, selection.found, waiting, Causes()));
    RETURN_IF_ERROR(keep_other_resources(records, &control.modify));
  }
  if ((control.modify_mask & bit_of(JobChange::gres)) != 0 && !options.quiet &&
      !selection.found.empty()) {
    RETURN_IF_ERROR(warn_of_gpus_per_task(*session, selection.found));
  }
  std::vector<Resolved> ended;
  const bool skips = skips_needless_changes(options, selection.found);
  if (verb.action == JobAction::kKill || skips) ended = take_ended(&selection.found);
  absl::Status status, needless;
  const auto on_error = [&](const Resolved& job, const absl::Status& error) {
    keep_failure(error, skips && !job.array && is_needless_change(error) ? &needless : &status);
  };
  const JobReview review(*session, selection.found, options.quiet || control.modify_mask == 0);
  const ControlOutcome outcome =
      control_jobs(*session, {control, verb.name, options.op_key, on_error}, selection.found);
  if (!needless.ok() && status.ok() && (outcome.accepted.empty() || outcome.refused_in_part))
    status = needless;
  else if (!needless.ok())
    complain(std::string(needless.message()));
  report_changes(context, verb, options, selection, outcome, ended);
  if (outcome.changed != 0) review.report();
  if (verb.action == JobAction::kKill && !options.quiet)
    report_ended_series(*session, outcome.accepted);
  const std::vector<std::string>& missing = selection.missing;
  if (missing.empty()) return status.ok() ? absl::StatusOr<int>(kOk) : status;
  if (!status.ok()) complain(std::string(status.message()));
  return no_visible_job(*session, absl::StrJoin(missing, ", "));
}

void add_signal_options(CLI::App* app, JobControl& control) {
  add_parsed(app, "-s,--signal", &control.signal, parse_signal,
             "send this signal, such as USR1 or 10, instead of killing the job", "SIGNAL");
  CLI::Option* const script = app->add_flag_callback(
      "--script", [&control] { control.signal_to = SignalTo::kScript; },
      "signal only the job's script");
  app->add_flag_callback(
         "--steps", [&control] { control.signal_to = SignalTo::kSteps; },
         "signal only the job's steps ('xce run --job', srun)")
      ->excludes(script);
}

void add_modify_options(CLI::App* app, ControlOptions* options) {
  add_submit_options(app, &options->changes, kAllChanges<JobChange>);
  const auto parse_schedule = [](const std::string& text) -> absl::StatusOr<std::string> {
    RETURN_IF_ERROR(find_submit_option("--calendar")->check(text).status());
    return parse_text(text);
  };
  add_parsed(app, "--calendar", &options->calendar, parse_schedule,
             "new schedule of a recurring job; a copy with a new ID replaces the job", "TIMES");
  const auto parse_limit = [](const std::string& text) -> absl::StatusOr<uint32_t> {
    if (means_no_limit(text)) return 0;
    return number<uint32_t>(1, INT32_MAX)(text);
  };
  add_parsed(app, "--array-limit", &options->array_limit, parse_limit,
             "maximum number of an array's tasks that run at a time, or 'unlimited'", "N");
}

}  // namespace

void register_control(Registry* registry) {
  for (const Verb& verb : kVerbs) {
    const auto run = [&verb](const Context& context, const ControlOptions& options) {
      return run_control(context, verb, options);
    };
    auto [command, options] =
        registry->add_with<ControlOptions>(verb.name, verb.help, verb.examples, run);
    CLI::App* const app = command.app;
    add_job_refs(app, &options.refs, "jobs, arrays, or tasks (17[3])")
        ->required(verb.action == JobAction::kModify);
    options.control.action = verb.action;
    if (verb.action == JobAction::kModify) add_modify_options(app, &options);
    add_write_options(app, &options.quiet, &options.op_key);
    JobControl& control = options.control;
    if (verb.action == JobAction::kKill) add_signal_options(app, control);
    if (verb.action == JobAction::kRelease)
      app->add_flag("--restored", options.restored,
                    "only jobs that are held because the cluster was restored from a backup");
    if (verb.action == JobAction::kResume)
      app->add_flag("--restored", options.restored,
                    "only jobs that are suspended because the cluster was restored from a backup");
    if (verb.action == JobAction::kModify) continue;
    add_filter(app, &options.filter);
    app->add_flag("--all-users", options.all_users, "apply the filters to all users' jobs");
  }
}

}  // namespace xce::cli
