// xce wait: until jobs have ended; exits with the job's own code.
#include <map>
#include <set>

#include "cli/commands.h"
#include "cli/commands/jobs/tagged_jobs.h"
#include "cli/commands/jobs/waiting.h"
#include "common/base/status_macros.h"

namespace xce::cli {
namespace {

struct WaitOptions {
  std::vector<JobRef> refs;
  std::vector<std::string> tags;
  int64_t timeout_ms = 0;  // 0: none
  WaitReport report;
};

// Also waits for the jobs that get the tags meanwhile, as when one job submits the next.
absl::StatusOr<Waited> wait_for_tags(const Context& context, Session& session,
                                     const WaitOptions& options, int64_t until_steady_ms,
                                     std::vector<Resolved>* targets) {
  Waited all;
  std::set<JobId> seen;
  while (true) {
    ASSIGN_OR_RETURN(const auto tagged,
                     resolve_tags(session, context.connection, options.tags, /*only_current=*/true));
    std::vector<Resolved> more;
    for (const Resolved& one : tagged)
      if (seen.insert(one.id).second) more.push_back(one);
    if (more.empty()) return all;
    ASSIGN_OR_RETURN(const Waited waited,
                     wait_and_report(context, session, more, until_steady_ms, options.report));
    targets->insert(targets->end(), more.begin(), more.end());
    all.jobs.insert(all.jobs.end(), waited.jobs.begin(), waited.jobs.end());
    all.arrays.insert(all.arrays.end(), waited.arrays.begin(), waited.arrays.end());
  }
}

absl::StatusOr<int> run_wait(const Context& context, const WaitOptions& options) {
  if (options.refs.empty() == options.tags.empty())
    return absl::InvalidArgumentError("specify either job IDs or --tag");
  const long long until = options.timeout_ms == 0 ? 0 : steady_ms() + options.timeout_ms;
  ASSIGN_OR_RETURN(auto session, Session::open(context.connection));
  ASSIGN_OR_RETURN(auto targets, resolve_all(*session, options.refs));

  ASSIGN_OR_RETURN(const Waited waited,
                   options.tags.empty()
                       ? wait_and_report(context, *session, targets, until, options.report)
                       : wait_for_tags(context, *session, options, until, &targets));
  Json jobs = Json::array();
  std::map<uint64_t, int> codes;  // of every job that ended
  std::map<JobId, std::map<JobId, int>> failed_tasks;  // by array
  for (const EndedJob& job : waited.jobs) {
    codes[job.id] = job.exit_code;
    if (job.exit_code != kOk) failed_tasks[job.array_id][job.id] = job.exit_code;
    if (!context.json) continue;
    jobs.push_back(Json{{"id", job.id},
                        {"job", job.text},
                        {"state", name_of(job.state)},
                        {"exit_code", job.exit_code},
                        {"reason", job.reason.text()}});
    write_code("reason", job.reason, &jobs.back());
  }
  // The first that did not succeed, in the order given, and of an array's tasks by their IDs.
  int code = kOk;
  for (const Resolved& target : targets) {
    if (code != kOk) break;
    if (!target.array) {
      code = codes[target.id];
    } else if (const auto tasks = failed_tasks.find(target.id); tasks != failed_tasks.end()) {
      code = tasks->second.begin()->second;
    }
  }
  for (auto it = codes.begin(); code == kOk && it != codes.end(); ++it) code = it->second;
  if (context.json)
    print_json(Json{{"jobs", jobs}, {"exit_code", code}, {"arrays", waited.arrays}});
  return code;
}

}  // namespace

void register_wait(Registry* registry) {
  auto [command, options] = registry->add_with<WaitOptions>(
      "wait", "wait for jobs to finish, and exit with their exit code",
      "  xce wait 17                  exit code of job 17 (128+signal when a signal ended it)\n"
      "  xce wait 17 18 19            several jobs; exits with the code of the first failure\n"
      "  xce wait 20                  an array: all its tasks\n"
      "  xce wait --timeout 10m 17    exits with 127 after ten minutes\n"
      "Exit codes of xce itself: 122 usage, 123 no such job, 125 no primary, 127 timeout.\n"
      "The command keeps waiting through failovers and outages, unless --deadline is given.",
      run_wait);
  add_job_refs(command.app, &options.refs, "jobs, arrays, or tasks (17[3])");
  add_tag_option(command.app, &options.tags, "wait for your jobs with this tag, also later ones");
  add_parsed(command.app, "--timeout", &options.timeout_ms, parse_duration_ms,
             "maximum time to wait, such as 90 (seconds) or 10m", "TIME");
  CLI::Option* const quiet =
      command.app->add_flag("--quiet", options.report.quiet, "print nothing");
  command.app
      ->add_flag("--summary", options.report.summary,
                 "for an array, print a summary instead of one line per task (default on a "
                 "terminal)")
      ->excludes(quiet);
  command.app->add_flag("--progress", options.report.progress,
                        "report an array's progress on standard error (default on a terminal)");
  command.own_codes = [] { return true; };
}

}  // namespace xce::cli
