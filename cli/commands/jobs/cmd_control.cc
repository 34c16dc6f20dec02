// xce kill, hold, release, suspend, resume, requeue, modify: what is done to jobs.
#include <algorithm>
#include <set>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/commands/jobs/job_list.h"
#include "cli/commands/jobs/submitting.h"
#include "cli/suggestions.h"
#include "frontend/text/labels.h"
#include "libxce/base/status_macros.h"

namespace xce::cli {
namespace {

struct ControlOptions {
  std::vector<JobRef> refs;
  JobFilter filter;
  JobControl control;  // but for the jobs
  SubmitOptions changes;
  std::string op_key;
  bool quiet = false, all_users = false;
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

bool selects(const JobFilter& filter) {
  return filter.states != 0 || !(filter.user + filter.queue + filter.host + filter.name).empty();
}

// The jobs that the filter selects now, among those that are named, if any are.
absl::StatusOr<std::vector<Resolved>> select(Session& session, const Connection& connection,
                                             const ControlOptions& options,
                                             std::vector<std::string>* missing) {
  ASSIGN_OR_RETURN(const auto named, resolve(session, options.refs, missing));
  if (!selects(options.filter)) return named;
  std::set<JobId> jobs, arrays;
  for (const Resolved& one : named) (one.array ? arrays : jobs).insert(one.id);
  JobFilter filter = options.filter;
  if (filter.states == 0) filter.states = kAliveStates;
  if (filter.user.empty() && options.refs.empty() && !options.all_users) filter.user = kCaller;
  filter.descending = false;  // first those that may start next
  std::vector<Resolved> found;
  RETURN_IF_ERROR(session.all_jobs(for_caller(filter, connection), [&](const Job& record) {
    if (record.spec.step != nullptr) return true;  // it follows its job
    for (JobId id = record.id; record.stands_for(id); ++id)
      if (options.refs.empty() || jobs.count(id) != 0 || arrays.count(record.array_id) != 0)
        found.push_back({absl::StrCat(id), id, false, record.state});
    return true;
  }));
  return found;
}

absl::StatusOr<int> run_control(const Context& context, const Verb& verb,
                                const ControlOptions& options) {
  JobControl control = options.control;
  if (options.refs.empty() && !selects(options.filter))
    return absl::InvalidArgumentError(absl::StrCat("specify job IDs, or select jobs as in 'xce ",
                                                   verb.name, " --mine --state pending'"));
  if (control.signal_to != SignalTo::kAll && control.signal == 0)
    return absl::InvalidArgumentError("--script and --steps require --signal");
  if (verb.action == JobAction::kModify && changes_of(options.changes) == 0)
    return absl::InvalidArgumentError("nothing to change; see 'xce modify --help'");
  ASSIGN_OR_RETURN(auto session, Session::open(context.connection));
  if (verb.action == JobAction::kModify) {
    RETURN_IF_ERROR(read_changes(*session, options.changes, &control));
  }
  std::vector<std::string> missing;
  ASSIGN_OR_RETURN(const auto found, select(*session, context.connection, options, &missing));
  if (found.empty()) warn_of_unknown_names(*session, options.filter);
  Targets singles, arrays, ended;
  for (const Resolved& target : found) {
    const bool as_wanted = verb.action == JobAction::kKill && is_ended(target.state);
    (target.array ? arrays : as_wanted ? ended : singles).push_back(&target);
  }
  Changed changed;
  absl::Status status;
  for (const Targets* targets : {&singles, &arrays}) {
    control.whole_array = targets == &arrays;
    const absl::Status one =
        apply(*session, verb, control, *targets, options.op_key.empty() ? kJobsACall : 1,
              options.op_key, &changed);
    if (!one.ok() && !status.ok()) complain(std::string(status.message()));
    if (!one.ok()) status = one;
  }
  if (context.json) {
    Json jobs = Json::array();
    for (const Resolved* target : changed.targets)
      jobs.push_back(Json{{"id", target->id}, {"job", target->text}});
    print_json(Json{{"jobs", jobs}, {"changed", changed.jobs}, {"missing", missing}});
  } else if (!options.quiet && selects(options.filter)) {
    print(absl::StrCat(verb.done, " ", changed.jobs, changed.jobs == 1 ? " job\n" : " jobs\n"));
  } else if (!options.quiet) {
    std::string text;
    for (const Resolved* target : changed.targets)
      absl::StrAppend(&text, verb.done, target->array ? " job array " : " job ", target->text,
                      "\n");
    for (const Resolved* target : ended)
      absl::StrAppend(&text, "Job ", target->text, " has already ended (", name_of(target->state),
                      ")\n");
    print(text);
  }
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
    if (verb.action == JobAction::kModify) add_submit_options(app, &options.changes, true);
    app->add_flag("--quiet", options.quiet, "print nothing");
    app->add_option("--op-key", options.op_key,
                    "unique key that makes retries safe: for one hour, a repeated command with "
                    "this key is ignored")
        ->type_name("KEY");
    JobControl& control = options.control;
    if (verb.action == JobAction::kRequeue)
      app->add_flag_callback(
          "--hold", [&control] { control.action = JobAction::kRequeueHold; },
          "hold the jobs after requeueing them");
    if (verb.action == JobAction::kKill) add_signal_options(app, control);
    if (verb.action == JobAction::kModify) continue;
    add_filter(app, &options.filter);
    app->add_flag("--all-users", options.all_users, "apply the filters to all users' jobs");
  }
}

}  // namespace xce::cli
