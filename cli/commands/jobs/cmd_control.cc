// xce kill, hold, release, suspend, resume, requeue, modify: what is done to jobs.
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <optional>
#include <set>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/commands/jobs/archived_jobs.h"
#include "cli/commands/jobs/changed_scripts.h"
#include "cli/commands/jobs/job_list.h"
#include "cli/commands/jobs/submitting.h"
#include "cli/suggestions.h"
#include "common/base/status_macros.h"
#include "frontend/launch/tasks.h"
#include "frontend/review/review.h"
#include "frontend/session/caller.h"
#include "frontend/session/job_control.h"
#include "frontend/session/series.h"
#include "frontend/session/unstarted_hosts.h"
#include "frontend/text/labels.h"
#include "model/codes/coded_status.h"
#include "model/codes/jobs.h"
#include "model/codes/site.h"
#include "model/text/no_limit.h"
#include "model/text/words.h"
#include "model/types/gpu_fractions.h"
#include "model/types/pauses.h"

namespace xce::cli {
namespace {

struct ControlOptions {
  std::vector<JobRef> refs;
  JobFilter filter;
  Causes causes;
  JobControl control;  // but for the jobs
  SubmitOptions changes;
  std::string op_key;
  std::string calendar;                 // a new schedule
  std::string script;                   // the path of a new one
  std::optional<uint32_t> array_limit;  // 0: none
  bool quiet = false, all_users = false, resubmit = false, restored = false;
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
    {"requeue", JobAction::kRequeue, "Requeued", "run jobs again, with the script as it was submitted",
     "  xce requeue 17\n"
     "  xce requeue 20 --state failed              the failed tasks of an array\n"
     "  xce requeue 20 --cause memory --memory 8G  those that ran out of memory, with more\n"
     "  xce requeue --hold 17  requeue the job and hold it until 'xce release 17'"},
    {"modify", JobAction::kModify, "Modified", "change pending or running jobs",
     "  xce modify 17 --priority 10 --time 2h\n"
     "  xce modify 17 --afterok none --gres none   no dependencies or GPUs per host"},
};

constexpr size_t kMaxArchivedFound = 1000;
constexpr uint32_t kRequeueChanges = bit_of(JobChange::memory_mb) |
                                     bit_of(JobChange::memory_per_cpu_mb) |
                                     bit_of(JobChange::time_limit_s) | bit_of(JobChange::cpus);

// "none" clears the features or hosts, unless the cluster has a feature or host of that name.
absl::Status clear_none(Session& session, JobSpec* change) {
  constexpr char kNone[] = "none";
  JobOptions rest = change->options;
  if (rest.features != kNone && rest.wanted_hosts != kNone && rest.refused_hosts != kNone)
    return absl::OkStatus();
  ASSIGN_OR_RETURN(const std::vector<Host> hosts, read_possible_hosts(session));
  bool is_feature = false, is_host = false;
  for (const Host& host : hosts) {
    is_host = is_host || host.attrs.name == kNone;
    for (const std::string& feature : host.attrs.features)
      is_feature = is_feature || feature == kNone;
  }
  if (!is_feature && rest.features == kNone) rest.features.clear();
  for (std::string* const names : {&rest.wanted_hosts, &rest.refused_hosts})
    if (!is_host && *names == kNone) names->clear();
  change->options = std::move(rest);
  return absl::OkStatus();
}

// What is to be changed, and into what.
absl::Status read_changes(Session& session, const SubmitOptions& options, JobControl* control) {
  control->modify_mask = changes_of(options);
  Submission changed;
  RETURN_IF_ERROR(changed.set_options(options));
  RETURN_IF_ERROR(find_awaited(session, &changed));
  ASSIGN_OR_RETURN(control->modify, changed.spec());
  control->modify.body = nullptr;
  RETURN_IF_ERROR(clear_none(session, &control->modify));
  if (control->modify.options->all_memory)
    return absl::InvalidArgumentError(
        "'--memory all' works only at submission; specify a size instead");
  return absl::OkStatus();
}

bool selects(const ControlOptions& options) {
  const JobFilter& filter = options.filter;
  return filter.states != 0 || filter.submitted_since_ms != 0 || filter.submitted_until_ms != 0 ||
         !options.causes.empty() || options.restored ||
         !(filter.user + filter.queue + filter.host + filter.name + filter.name_contains +
           filter.account)
              .empty();
}

JobFilter filter_of(const Connection& connection, const ControlOptions& options) {
  JobFilter filter = options.filter;
  if (filter.states == 0) filter.states = options.causes.empty() ? kAliveStates : kEndedStates;
  if (filter.user.empty() && options.refs.empty() && !options.all_users) filter.user = kCaller;
  filter.descending = false;  // first those that may start next
  filter.steps = Steps::kNone;  // they follow their jobs
  return for_caller(filter, connection);
}

// The records that the filter selects now, if no jobs are named. To requeue, also some of the newest
// archived ones.
absl::StatusOr<std::vector<Job>> search(Session& session, JobFilter filter, const Causes& causes,
                                        bool with_archived) {
  std::vector<Job> records;
  std::set<JobId> ids;
  const auto add = [&](const Job& record) {
    if (has_cause(record, causes) && ids.insert(record.id).second) records.push_back(record);
    return true;
  };
  RETURN_IF_ERROR(session.all_jobs(filter, add));
  filter.states &= kEndedStates;
  if (!with_archived || filter.states == 0) return records;
  filter.descending = true;
  const size_t most = records.size() + kMaxArchivedFound;
  RETURN_IF_ERROR(session.ended_jobs(
      filter, [&](const Job& record) { return add(record) && records.size() < most; }));
  return records;
}

// False for the jobs that a filter without states leaves out, because they would be refused.
bool applies_to(const JobControl& control, const Job& job) {
  switch (control.action) {
    case JobAction::kRelease: return is_waiting(job.state) || job.user_hold || job.admin_hold;
    case JobAction::kSuspend:
    case JobAction::kResume: return !is_waiting(job.state) && job.desired != Desired::kKill;
    case JobAction::kRequeue: return !is_waiting(job.state);
    case JobAction::kKill:
      return !is_waiting(job.state) || (control.signal_to == SignalTo::kAll &&
                                        (control.signal == 0 || control.signal == SIGKILL));
    default: return true;
  }
}

struct Selection {
  std::vector<Resolved> found;
  std::vector<Job> archived;  // which cannot be requeued
  std::vector<std::string> missing;
};

absl::StatusOr<Selection> select(Session& session, const Connection& connection, const Verb& verb,
                                 const ControlOptions& options) {
  Selection out;
  ASSIGN_OR_RETURN(out.found, resolve(session, options.refs, &out.missing));
  const bool requeues = verb.action == JobAction::kRequeue;
  if (!selects(options) && !requeues) return out;
  const JobFilter filter = selects(options) ? filter_of(connection, options) : JobFilter();
  ASSIGN_OR_RETURN(std::vector<Job> records,
                   options.refs.empty() ? search(session, filter, options.causes, requeues)
                                        : records_of(session, out.found, filter, options.causes));
  if (options.restored) {
    const auto is_other = [&verb](const Job& job) {
      if (verb.action == JobAction::kResume)
        return !job.attempts->may_be_replaced || !is_paused(job) || job.admin_suspend;
      return job.state != JobState::kHeld || !job.reason.is(code::kRestoredHeld);
    };
    records.erase(std::remove_if(records.begin(), records.end(), is_other), records.end());
  }
  if (requeues) {
    ASSIGN_OR_RETURN(out.archived, take_archived(session, &records));
  }
  if (!selects(options) && out.archived.empty() && changes_of(options.changes) == 0) return out;
  out.found.clear();
  for (const Job& record : records) {
    if (selects(options) && options.filter.states == 0 && !applies_to(options.control, record))
      continue;
    for (JobId id = record.id; record.stands_for(id); ++id)
      out.found.push_back(
          {record.tasks == 1 && !selects(options) ? id_of(record) : absl::StrCat(id), id, false,
           record.state, /*array_id=*/0, !record.spec.options->calendar.empty()});
  }
  return out;
}

// Checks a requeue with changes before any job is requeued.
absl::Status check_changed_requeue(const ControlOptions& options,
                                   const std::vector<Resolved>& targets) {
  // With a key, this may be a repetition that finds the jobs requeued.
  for (const Resolved& target : targets)
    if (!is_ended(target.state) && options.op_key.empty())
      return absl::FailedPreconditionError(absl::StrCat(
          "job ", target.text, " is ", name_of(target.state),
          ", but only finished jobs can be requeued with other resources; select them with "
          "--state or --cause"));
  return absl::OkStatus();
}

// A change replaces all of a job's generic resources, but --gpus means only its GPUs.
absl::Status keep_other_resources(Session& session, const std::vector<Resolved>& targets,
                                  JobSpec* changed) {
  ASSIGN_OR_RETURN(const auto records, records_of(session, targets, JobFilter(), Causes()));
  std::optional<std::vector<Gres>> common;
  for (const Job& job : records) {
    if (!is_waiting(job.state)) continue;
    std::vector<Gres> others;
    for (const Gres& gres : job.spec.gres)
      if (!is_gpu(gres.name) && gres.name != kShard) others.push_back(gres);
    if (common && *common != others)
      return absl::InvalidArgumentError(
          "the jobs request different resources besides GPUs; modify them separately");
    common = std::move(others);
  }
  for (const Gres& gres : common.value_or(std::vector<Gres>())) changed->gres.push_back(gres);
  return absl::OkStatus();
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
         why.is(code::kCannotResumeWaitingJob) || why.is(code::kCannotRequeueWaitingJob);
}

absl::Status rerun_archived(Session& session, const ControlOptions& options,
                            const JobControl& control, const std::vector<Job>& archived,
                            std::vector<Resubmission>* made) {
  if (archived.empty()) return absl::OkStatus();
  if (options.resubmit) return resubmit(session, archived, control, options.op_key, made);
  return absl::FailedPreconditionError(absl::StrCat(
      archived.size() >= kMaxArchivedFound && options.refs.empty() ? "at least " : "",
      archived_words(archived), " cannot be requeued; to submit copies, ",
      options.refs.empty() ? "name the jobs and add --resubmit, or leave old jobs out with "
                             "--submitted-since"
                           : "add --resubmit"));
}

void report_changes(const Context& context, const Verb& verb, const ControlOptions& options,
                    const Selection& selection, const ControlOutcome& outcome,
                    const std::vector<Resolved>& ended, const std::vector<Resubmission>& copies) {
  if (context.json) {
    Json jobs = Json::array();
    for (const Resolved* target : outcome.accepted)
      jobs.push_back(Json{{"id", target->id}, {"job", target->text}});
    Json json{{"jobs", jobs}, {"changed", outcome.changed}, {"missing", selection.missing}};
    for (const Job& record : selection.archived) json["archived"].push_back(id_of(record));
    for (const Resubmission& copy : copies)
      json["resubmitted"].push_back(Json{{"id", copy.id}, {"copy_of", copy.jobs}});
    return print_json(json);
  }
  if (options.quiet) return;
  std::string text;
  if (options.script.empty() && (selects(options) || !selection.archived.empty())) {
    text = absl::StrCat(verb.done, " ", count_words(outcome.changed, "job", "jobs"), "\n");
  } else {
    for (const Resolved* target : outcome.accepted)
      absl::StrAppend(&text, verb.done, target->array ? " job array " : " job ", target->text,
                      "\n");
    for (const Resolved& target : ended)
      absl::StrAppend(&text, "Job ", target.text, " has already ended (", name_of(target.state),
                      ")\n");
  }
  for (const Resubmission& copy : copies)
    absl::StrAppend(&text, "Resubmitted ", copy.jobs, " as job ", copy.id, "\n");
  print(text);
  for (const std::string& notice : outcome.notices) complain(notice);
}

absl::StatusOr<int> run_reschedule(const Context& context, const Verb& verb,
                                   const ControlOptions& options) {
  if (options.refs.size() != 1 || changes_of(options.changes) != 0 || options.array_limit ||
      !options.op_key.empty())
    return absl::InvalidArgumentError("--calendar takes one job, and no other change or --op-key");
  ASSIGN_OR_RETURN(const auto session, Session::open(context.connection));
  ASSIGN_OR_RETURN(const Resolved target, resolve_one(*session, options.refs[0]));
  ASSIGN_OR_RETURN(const Job job, read_job(*session, target.id));
  ASSIGN_OR_RETURN(const JobId copy, reschedule_series(*session, job, options.calendar));
  report_changes(context, verb, options, {}, {}, {}, {{copy, target.text}});
  if (!options.quiet && isatty(STDERR_FILENO) == 1)
    complain(printable(absl::StrCat("job ", copy, ": calendar ", job.spec.options->calendar, " -> ", options.calendar)));
  return kOk;
}

// A job's script never changes, so the jobs are submitted again.
absl::StatusOr<int> run_new_script(const Context& context, Session& session, const Verb& verb,
                                   const ControlOptions& options, const JobControl& control) {
  ASSIGN_OR_RETURN(const NewScript script, read_new_script(options.script));
  ASSIGN_OR_RETURN(const auto named, resolve_all(session, options.refs));
  const JobFilter filter = for_caller(options.filter, context.connection);
  ASSIGN_OR_RETURN(const auto records, records_of(session, named, filter, options.causes));
  for (const Job& job : records) {
    if (!is_ended(job.state))
      return absl::FailedPreconditionError(absl::StrCat(
          "job ", id_of(job), " is ", name_of(job.state),
          ", but only finished jobs can get a new script; kill it, or select jobs with --state"));
  }
  if (records.empty() && !options.quiet) complain("no job matches");
  std::vector<Resubmission> copies;
  const absl::Status status = resubmit(session, records, control, options.op_key, &copies, &script);
  report_changes(context, verb, options, {}, {}, {}, copies);
  RETURN_IF_ERROR(status);
  return kOk;
}

absl::StatusOr<int> run_control(const Context& context, const Verb& verb,
                                const ControlOptions& options) {
  if (!options.calendar.empty()) return run_reschedule(context, verb, options);
  JobControl control = options.control;
  if (options.refs.empty() && !selects(options))
    return absl::InvalidArgumentError(absl::StrCat("specify job IDs, or select jobs as in 'xce ",
                                                   verb.name, " --mine --state pending'"));
  if ((options.resubmit || !options.script.empty()) && options.refs.empty())
    return absl::InvalidArgumentError(absl::StrCat(options.resubmit ? "--resubmit" : "--script",
                                                   " requires the IDs of jobs or arrays"));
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
  if (!options.script.empty()) return run_new_script(context, *session, verb, options, control);
  ASSIGN_OR_RETURN(Selection selection, select(*session, context.connection, verb, options));
  if (selection.found.empty()) warn_of_unknown_names(*session, options.filter);
  if (verb.action == JobAction::kRequeue && control.modify_mask != 0) {
    RETURN_IF_ERROR(check_changed_requeue(options, selection.found));
  }
  if (options.changes.has("--gpus") && !options.changes.has("--gres") && !selection.found.empty()) {
    RETURN_IF_ERROR(keep_other_resources(*session, selection.found, &control.modify));
  }
  if ((control.modify_mask & bit_of(JobChange::gres)) != 0 && !options.quiet &&
      !selection.found.empty()) {
    RETURN_IF_ERROR(warn_of_gpus_per_task(*session, selection.found));
  }
  std::vector<Resolved> ended;
  const bool skips = skips_needless_changes(options, selection.found);
  if (verb.action == JobAction::kKill || (skips && verb.action != JobAction::kRequeue))
    ended = take_ended(&selection.found);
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
  std::vector<Resubmission> copies;
  const absl::Status rerun =
      rerun_archived(*session, options, control, selection.archived, &copies);
  report_changes(context, verb, options, selection, outcome, ended, copies);
  if (outcome.changed != 0) review.report();
  if (verb.action == JobAction::kKill && !options.quiet)
    report_ended_series(*session, outcome.accepted);
  if (verb.action == JobAction::kRequeue && !options.quiet) {
    std::vector<JobId> requeued;
    for (const Resolved* target : outcome.accepted) requeued.push_back(target->id);
    for (const Resubmission& copy : copies) requeued.push_back(copy.id);
    warn_of_changed_scripts(*session, requeued);
  }
  if (!rerun.ok()) keep_failure(rerun, &status);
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

void add_requeue_options(CLI::App* app, ControlOptions* options) {
  app->add_flag_callback(
      "--hold", [options] { options->control.action = JobAction::kRequeueHold; },
      "hold the jobs after requeueing them");
  add_submit_options(app, &options->changes, kRequeueChanges);
  app->add_flag("--resubmit", options->resubmit,
                "submit copies of jobs that are archived and cannot be requeued");
  add_parsed(app, "--script", &options->script, parse_text,
             "submit copies of finished jobs that run this script, with the same options, arguments "
             "and environment",
             "FILE");
  add_cause_option(app, &options->causes);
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
    app->add_flag("--quiet", options.quiet, "print nothing");
    app->add_option("--op-key", options.op_key,
                    "unique key that makes retries safe: for one hour, a repeated command with "
                    "this key is ignored")
        ->type_name("KEY");
    JobControl& control = options.control;
    if (verb.action == JobAction::kRequeue) add_requeue_options(app, &options);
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
