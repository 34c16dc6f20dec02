// xce kill, hold, release, suspend, resume, requeue, modify: what is done to jobs.
#include <algorithm>
#include <set>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/commands/jobs/archived_jobs.h"
#include "cli/commands/jobs/job_list.h"
#include "cli/commands/jobs/submitting.h"
#include "cli/suggestions.h"
#include "frontend/text/labels.h"
#include "frontend/text/words.h"
#include "libxce/base/status_macros.h"

namespace xce::cli {
namespace {

struct ControlOptions {
  std::vector<JobRef> refs;
  JobFilter filter;
  Causes causes;
  JobControl control;  // but for the jobs
  SubmitOptions changes;
  std::string op_key;
  bool quiet = false, all_users = false, resubmit = false;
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
     "  xce kill -s USR1 17    only send this signal\n"
     "  xce kill -s USR1 --script 17   signal only the script, not its steps"},
    {"hold", JobAction::kHold, "Held", "keep pending jobs from starting", "  xce hold 17"},
    {"release", JobAction::kRelease, "Released", "let held jobs start", "  xce release 17"},
    {"suspend", JobAction::kSuspend, "Suspending", "pause running jobs; they keep their memory",
     "  xce suspend 17"},
    {"resume", JobAction::kResume, "Resuming", "resume suspended jobs", "  xce resume 17"},
    {"requeue", JobAction::kRequeue, "Requeued", "stop jobs and put them back in the queue",
     "  xce requeue 17\n"
     "  xce requeue 20 --state failed              the failed tasks of an array\n"
     "  xce requeue 20 --cause memory --memory 8G  those that ran out of memory, with more\n"
     "  xce requeue --hold 17  requeue the job and hold it until 'xce release 17'"},
    {"modify", JobAction::kModify, "Modified", "change pending or running jobs",
     "  xce modify 17 --priority 10 --time 2h\n"
     "  xce modify 17 --afterok none --gres none   remove its dependencies and GPUs"},
};

// Gives this thread's next write the operation id of the key and the job, so that a command that is
// typed or run again changes nothing the second time. An empty key: none.
void set_op_id(xcecli_ctx_t ctx, const std::string& key, const Resolved& job) {
  xce_op_id_t id;
  const std::string full = absl::StrCat(key, "/", job.text, job.array ? "[]" : "");
  if (!key.empty() && xce_op_id_of_key(full.c_str(), &id) == 0) xcecli_set_op_id(ctx, &id);
}

// Controllers refuse more than 2,000 jobs in one request: everybody would wait for it.
constexpr size_t kJobsACall = 1000;
constexpr size_t kChangesACall = 500;  // of the resources that jobs request
constexpr size_t kMaxArchivedFound = 1000;
constexpr uint32_t kRequeueChanges = bit_of(JobChange::memory_mb) |
                                     bit_of(JobChange::memory_per_cpu_mb) |
                                     bit_of(JobChange::time_limit_s) | bit_of(JobChange::cpus);

using Targets = std::vector<const Resolved*>;

struct Changed {
  Targets targets;
  int jobs = 0;  // tasks of an array count each
};

// Controls the targets, `step` in one call; where that is refused, each by itself, so that each
// gets its own answer. After an error it goes on, and returns the last one.
absl::Status apply(Session& session, const Verb& verb, JobControl control, const Targets& targets,
                   size_t step, const std::string& op_key, Changed* changed) {
  absl::Status last;
  for (size_t at = 0; at < targets.size(); at += step) {
    const auto from = targets.begin() + static_cast<std::ptrdiff_t>(at);
    const Targets some(from,
                       from + static_cast<std::ptrdiff_t>(std::min(step, targets.size() - at)));
    control.ids.clear();
    for (const Resolved* target : some) control.ids.push_back(target->id);
    const auto rc = session.call(
        absl::StrCat("cannot ", verb.name, " ",
                     some.size() == 1 ? "job " + some[0]->text : std::string("these jobs")),
        [&](xcecli_ctx_t ctx) {
          set_op_id(ctx, op_key, *some[0]);
          return client::write(ctx, control);
        });
    if (rc.ok()) {
      changed->targets.insert(changed->targets.end(), some.begin(), some.end());
      changed->jobs += *rc;
      continue;
    }
    absl::Status status = rc.status();
    if (some.size() > 1 && !absl::IsUnavailable(status) && !absl::IsUnknown(status))
      status = apply(session, verb, control, some, 1, op_key, changed);
    if (!status.ok()) keep_failure(status, &last);
  }
  return last;
}

// What is to be changed, and into what.
absl::Status read_changes(Session& session, const SubmitOptions& options, JobControl* control) {
  control->modify_mask = changes_of(options);
  Submission changed;
  RETURN_IF_ERROR(changed.set_options(options));
  warn_of_bare_numbers(options);
  RETURN_IF_ERROR(find_awaited(session, &changed));
  ASSIGN_OR_RETURN(control->modify, changed.spec());
  control->modify.body = nullptr;
  if (control->modify.options->all_memory)
    return absl::InvalidArgumentError(
        "'--memory all' works only at submission; specify a size instead");
  return absl::OkStatus();
}

bool selects(const ControlOptions& options) {
  const JobFilter& filter = options.filter;
  return filter.states != 0 || filter.submitted_since_ms != 0 || filter.submitted_until_ms != 0 ||
         !options.causes.empty() ||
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
    // Older controllers ignore some criteria, which must not widen the selection.
    if (matches(record, filter) && has_cause(record, causes) && ids.insert(record.id).second)
      records.push_back(record);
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
  if (requeues) {
    ASSIGN_OR_RETURN(out.archived, take_archived(session, &records));
  }
  if (!selects(options) && out.archived.empty() && changes_of(options.changes) == 0) return out;
  out.found.clear();
  for (const Job& record : records)
    for (JobId id = record.id; record.stands_for(id); ++id)
      out.found.push_back(
          {record.tasks == 1 && !selects(options) ? id_of(record) : absl::StrCat(id), id, false,
           record.state});
  return out;
}

// Requeues finished jobs as held, changes them, and releases them. The first job goes alone, so that
// a change that is refused leaves only that job held.
absl::Status requeue_with_changes(Session& session, const Verb& verb, const JobControl& control,
                                  const Targets& targets, const std::string& op_key,
                                  Changed* changed) {
  for (const Resolved* target : targets)
    if (!is_ended(target->state))
      return absl::FailedPreconditionError(absl::StrCat(
          "job ", target->text, " is ", name_of(target->state),
          ", but only finished jobs can be requeued with other resources; select them with "
          "--state or --cause"));
  const auto send = [&](JobAction action, const Targets& some, Changed* done) -> absl::Status {
    JobControl request = action == JobAction::kModify ? control : JobControl();
    request.action = action;
    const std::string key = op_key.empty() ? "" : absl::StrCat(op_key, "/", bit_of(action));
    RETURN_IF_ERROR(apply(session, verb, request, some, key.empty() ? some.size() : 1, key, done));
    if (static_cast<size_t>(done->jobs) == some.size()) return absl::OkStatus();
    return absl::FailedPreconditionError("the controllers refused the change for some jobs");
  };
  set_interrupt_note("\nxce: interrupted; see 'xce jobs --state held' for jobs left on hold\n");
  for (size_t at = 0, size = 1; at < targets.size(); at += size, size = kChangesACall) {
    const auto from = targets.begin() + static_cast<std::ptrdiff_t>(at);
    const Targets some(from,
                       from + static_cast<std::ptrdiff_t>(std::min(size, targets.size() - at)));
    Changed held, modified, released;
    absl::Status status = send(JobAction::kRequeueHold, some, &held);
    if (status.ok()) status = send(JobAction::kModify, some, &modified);
    if (status.ok() && control.action != JobAction::kRequeueHold)
      status = send(JobAction::kRelease, some, &released);
    if (!status.ok() && held.jobs != 0)
      complain(absl::StrCat(count_words(held.jobs, "job is", "jobs are"),
                            " now on hold, beginning with job ", held.targets[0]->text,
                            "; continue with 'xce modify' and 'xce release', or 'xce kill'"));
    RETURN_IF_ERROR(status);
    changed->targets.insert(changed->targets.end(), some.begin(), some.end());
    changed->jobs += held.jobs;
  }
  set_interrupt_note("");
  return absl::OkStatus();
}

// Applies the verb to all targets. `ended` gets those that need not be killed any more.
absl::Status control_all(Session& session, const Verb& verb, JobControl control,
                         const std::vector<Resolved>& found, const std::string& op_key,
                         Changed* changed, Targets* ended) {
  Targets singles, arrays;
  for (const Resolved& target : found) {
    const bool as_wanted = verb.action == JobAction::kKill && is_ended(target.state);
    (target.array ? arrays : as_wanted ? *ended : singles).push_back(&target);
  }
  const bool requeues = verb.action == JobAction::kRequeue;
  if (requeues && control.modify_mask != 0)
    return requeue_with_changes(session, verb, control, singles, op_key, changed);
  absl::Status status;
  for (const Targets* targets : {&singles, &arrays}) {
    control.whole_array = targets == &arrays;
    const absl::Status one =
        apply(session, verb, control, *targets, op_key.empty() ? kJobsACall : 1, op_key, changed);
    if (!one.ok() && !status.ok()) complain(std::string(status.message()));
    if (!one.ok()) status = one;
  }
  // A request succeeds if it changes any of its jobs.
  const auto finished = std::count_if(singles.begin(), singles.end(),
                                      [](const Resolved* one) { return is_ended(one->state); });
  if (!status.ok() || !requeues || changed->jobs >= finished) return status;
  return absl::FailedPreconditionError(
      absl::StrCat(count_words(finished - changed->jobs, "finished job", "finished jobs"),
                   " could not be requeued; run the command again to see why"));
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
                    const Selection& selection, const Changed& changed, const Targets& ended,
                    const std::vector<Resubmission>& copies) {
  if (context.json) {
    Json jobs = Json::array();
    for (const Resolved* target : changed.targets)
      jobs.push_back(Json{{"id", target->id}, {"job", target->text}});
    Json json{{"jobs", jobs}, {"changed", changed.jobs}, {"missing", selection.missing}};
    for (const Job& record : selection.archived) json["archived"].push_back(id_of(record));
    for (const Resubmission& copy : copies)
      json["resubmitted"].push_back(Json{{"id", copy.id}, {"copy_of", copy.jobs}});
    return print_json(json);
  }
  if (options.quiet) return;
  std::string text;
  if (selects(options) || !selection.archived.empty()) {
    text = absl::StrCat(verb.done, " ", count_words(changed.jobs, "job", "jobs"), "\n");
  } else {
    for (const Resolved* target : changed.targets)
      absl::StrAppend(&text, verb.done, target->array ? " job array " : " job ", target->text,
                      "\n");
    for (const Resolved* target : ended)
      absl::StrAppend(&text, "Job ", target->text, " has already ended (", name_of(target->state),
                      ")\n");
  }
  for (const Resubmission& copy : copies)
    absl::StrAppend(&text, "Resubmitted ", copy.jobs, " as job ", copy.id, "\n");
  print(text);
}

absl::StatusOr<int> run_control(const Context& context, const Verb& verb,
                                const ControlOptions& options) {
  JobControl control = options.control;
  if (options.refs.empty() && !selects(options))
    return absl::InvalidArgumentError(absl::StrCat("specify job IDs, or select jobs as in 'xce ",
                                                   verb.name, " --mine --state pending'"));
  if (options.resubmit && options.refs.empty())
    return absl::InvalidArgumentError("--resubmit requires the IDs of jobs or arrays");
  if (control.signal_to != SignalTo::kAll && control.signal == 0)
    return absl::InvalidArgumentError("--script and --steps require --signal");
  if (verb.action == JobAction::kModify && changes_of(options.changes) == 0)
    return absl::InvalidArgumentError("nothing to change; see 'xce modify --help'");
  ASSIGN_OR_RETURN(auto session, Session::open(context.connection));
  if (changes_of(options.changes) != 0) {
    RETURN_IF_ERROR(read_changes(*session, options.changes, &control));
  }
  ASSIGN_OR_RETURN(const Selection selection, select(*session, context.connection, verb, options));
  if (selection.found.empty()) warn_of_unknown_names(*session, options.filter);
  Changed changed;
  Targets ended;
  absl::Status status =
      control_all(*session, verb, control, selection.found, options.op_key, &changed, &ended);
  std::vector<Resubmission> copies;
  const absl::Status rerun =
      rerun_archived(*session, options, control, selection.archived, &copies);
  report_changes(context, verb, options, selection, changed, ended, copies);
  if (!rerun.ok()) keep_failure(rerun, &status);
  const std::vector<std::string>& missing = selection.missing;
  if (missing.empty()) return status.ok() ? absl::StatusOr<int>(kOk) : status;
  if (!status.ok()) complain(std::string(status.message()));
  return no_such_job(absl::StrJoin(missing, ", "));
}

void add_signal_options(CLI::App* app, JobControl& control) {
  add_parsed(app, "-s,--signal", &control.signal, parse_signal,
             "send this signal instead of killing the job, such as USR1 or 10", "SIGNAL");
  CLI::Option* const script = app->add_flag_callback(
      "--script", [&control] { control.signal_to = SignalTo::kScript; },
      "signal only the job's script");
  app->add_flag_callback(
         "--steps", [&control] { control.signal_to = SignalTo::kSteps; },
         "signal only the job's steps ('xce run --job', srun)")
      ->excludes(script);
}

void add_requeue_options(CLI::App* app, ControlOptions* options) {
  app->add_flag_callback(
      "--hold", [options] { options->control.action = JobAction::kRequeueHold; },
      "hold the jobs after requeueing them");
  add_submit_options(app, &options->changes, kRequeueChanges);
  app->add_flag("--resubmit", options->resubmit,
                "submit copies of jobs that are archived and cannot be requeued");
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
    if (verb.action == JobAction::kModify)
      add_submit_options(app, &options.changes, kAllChanges<JobChange>);
    app->add_flag("--quiet", options.quiet, "print nothing");
    app->add_option("--op-key", options.op_key,
                    "unique key that makes retries safe: for one hour, a repeated command with "
                    "this key is ignored")
        ->type_name("KEY");
    JobControl& control = options.control;
    if (verb.action == JobAction::kRequeue) add_requeue_options(app, &options);
    if (verb.action == JobAction::kKill) add_signal_options(app, control);
    if (verb.action == JobAction::kModify) continue;
    add_filter(app, &options.filter);
    app->add_flag("--all-users", options.all_users, "apply the filters to all users' jobs");
  }
}

}  // namespace xce::cli
