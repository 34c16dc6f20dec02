// scrontab: a user's recurring jobs, edited as a crontab.
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "common/base/status_macros.h"
#include "common/base/unique_fd.h"
#include "frontend/launch/tasks.h"
#include "frontend/session/caller.h"
#include "frontend/session/terminal.h"
#include "frontend/text/crontab.h"
#include "frontend/text/user_name.h"
#include "libxce/client/access.h"
#include "libxce/client/operations.h"
#include "model/text/script.h"
#include "slurm/commands.h"
#include "slurm/commands/saved_crontab.h"
#include "slurm/display/show.h"
#include "slurm/submit/submitting.h"

namespace xce::slurm {
namespace {

constexpr char kEmptyCrontab[] =
    "# Each entry is MINUTE HOUR DAY MONTH WEEKDAY COMMAND. Lines that begin with #SCRON set\n# "
    "sbatch options for the next entry.\n";

struct InstalledCrontab {
  std::string table;  // "": there is none
  std::vector<JobId> jobs;
  JobId running = 0;        // one of them
  JobId held_by_admin = 0;  // one of them
};

absl::StatusOr<InstalledCrontab> read_crontab(cli::Session& session, const std::string& user) {
  JobFilter filter;
  filter.user = user;
  filter.states = kAliveStates;
  filter.steps = Steps::kNone;
  std::vector<JobId> recurring;
  RETURN_IF_ERROR(session.all_jobs(filter, [&](const Job& job) {
    if (!job.spec.options->calendar.empty()) recurring.push_back(job.id);
    return true;
  }));
  InstalledCrontab installed;
  std::set<size_t> lines;
  for (const JobId id : recurring) {
    ASSIGN_OR_RETURN(const auto page,
                     session.read<client::JobPage>("cannot read the crontab",
                                                   [id](xcecli_ctx_t ctx, client::JobPage* out) {
                                                     return client::job(ctx, id, out);
                                                   }));
    if (page.jobs.empty() || page.jobs[0].spec.body == nullptr) continue;
    const auto stored = stored_crontab(page.jobs[0].spec.body->script);
    if (!stored) continue;
    installed.table = stored->table;
    installed.jobs.push_back(id);
    if (has_hosts(page.jobs[0].state)) installed.running = id;
    if (page.jobs[0].admin_hold) installed.held_by_admin = id;
    lines.insert(stored->line);
  }
  if (!lines.empty()) installed.table = with_disabled_entries(installed.table, lines);
  return installed;
}

// The cluster's ID from before any restore.
absl::StatusOr<uint64_t> read_lasting_id(cli::Session& session) {
  ASSIGN_OR_RETURN(const auto status,
                   session.read<ClusterStatus>("cannot ask the cluster", client::cluster_status));
  return status.founder_id != 0 ? status.founder_id : status.cluster_id;
}

// Updates the caller's copy. The crontab works without it, so a failure is only a warning, and
// only on a terminal: programs without a home directory would get it with every listing.
void keep_copy(cli::Session& session, const std::string& table) {
  const absl::StatusOr<uint64_t> cluster = read_lasting_id(session);
  const absl::Status saved = cluster.ok() ? save_crontab(*cluster, table) : cluster.status();
  if (saved.ok() || ::isatty(STDERR_FILENO) != 1) return;
  cli::complain(absl::StrCat("Warning: cannot update your copy of the crontab: ", saved.message()));
}

// The caller's crontab after all its entries have been cancelled, or "".
std::string table_from_copy(cli::Session& session) {
  const absl::StatusOr<uint64_t> cluster = read_lasting_id(session);
  const absl::StatusOr<std::string> saved =
      cluster.ok() ? read_saved_crontab(*cluster) : cluster.status();
  if (saved.ok()) return saved->empty() ? "" : with_disabled_entries(*saved, {});
  cli::complain(absl::StrCat("cannot read your copy of the crontab: ", saved.status().message()));
  return "";
}

// The command's first word after any assignments, which may hold secrets: job names are public.
std::string cron_job_name(const std::string& command) {
  for (const absl::string_view word :
       absl::StrSplit(command, absl::ByAnyChar(" \t"), absl::SkipEmpty())) {
    if (word.find('=') == word.npos) return std::string(word);
    // After these characters, the next word may not be the command.
    if (word.find_first_of("\"'`\\({;&|<>") != word.npos) break;
  }
  return "cron";
}

// As under cron, the job starts in the home directory and without the caller's environment.
absl::StatusOr<JobSpec> cron_job(cli::Session& session, const CronEntry& entry,
                                 const std::string& table) {
  ASSIGN_OR_RETURN(Given given, parse(sbatch(), entry.options));
  if (!given.words.empty()) return absl::InvalidArgumentError("invalid option " + given.words[0]);
  for (const char* const option : {"array", "begin", "test-only", "wait", "wrap"})
    if (given.has(option))
      return absl::InvalidArgumentError(absl::StrCat("--", option, " cannot be used in a crontab"));
  ASSIGN_OR_RETURN(Surroundings around, surroundings());
  for (const std::string& entry : around.login)
    if (entry.rfind("HOME=", 0) == 0) around.dir = entry.substr(entry.find('=') + 1);
  around.environment = around.login;
  around.environment.insert(around.environment.end(), entry.variables.begin(),
                            entry.variables.end());
  Program program;
  program.name = cron_job_name(entry.command);
  program.script = cron_script(entry, table);
  Why why = Why::kNone;
  ASSIGN_OR_RETURN(Submission asked, submission_of(given, around, std::move(program), &why));
  for (const Awaited& one : asked.awaited)
    if (one.kind != DependencyKind::kSingleton)
      return absl::InvalidArgumentError("--dependency can only be singleton in a crontab");
  if (!asked.awaited.empty())
    asked.warnings.emplace_back(
        "singleton does not wait for other jobs with this name, but an entry's runs never overlap");
  for (const std::string& warning : asked.warnings)
    cli::complain(absl::StrCat("warning: line ", entry.line, ": ", warning));
  JobSpec& job = asked.spec;
  asked.awaited.clear();
  RETURN_IF_ERROR(complete_submission(session, &asked));
  if (job.stdout_path.empty()) job.stdout_path = std::string("slurm-%j.out");
  for (Rare<std::string>* path : {&job.stdin_path, &job.stdout_path, &job.stderr_path})
    *path = script_pattern(*path);
  JobOptions options = job.options;
  options.calendar = entry.calendar;
  options.command = entry.command;
  job.options = std::move(options);
  return std::move(job);
}

absl::Status end_series(cli::Session& session, std::vector<JobId> jobs) {
  if (jobs.empty()) return absl::OkStatus();
  JobControl kill;
  kill.ids = std::move(jobs);
  return session.write("cannot remove the crontab's jobs", kill).status();
}

// Submits the new entries before it removes the old ones, which stay if any entry is refused.
absl::Status install_crontab(cli::Session& session, const std::string& user, std::string table) {
  const std::string notice = cli::convert_script("the crontab", &table, XCE_MAX_SCRIPT_BYTES);
  if (!notice.empty()) cli::complain(notice);
  ASSIGN_OR_RETURN(const std::vector<CronEntry> entries, parse_crontab(table));
  ASSIGN_OR_RETURN(const InstalledCrontab old, read_crontab(session, user));
  if (old.running != 0)
    return absl::FailedPreconditionError(absl::StrCat(
        "job ", old.running,
        " from the current crontab is still running; wait for it to finish, or cancel it"));
  ASSIGN_OR_RETURN(const AccessInfo access, cli::read_access(session));
  if (old.held_by_admin != 0 && !cli::may_do_all(access, authz::Right::kExceedLimits))
    return absl::PermissionDeniedError(
        absl::StrCat("job ", old.held_by_admin,
                     " from the current crontab is held by an administrator; ask for its release"));
  std::vector<JobId> made;
  for (const CronEntry& entry : entries) {
    const absl::StatusOr<JobSpec> job = cron_job(session, entry, table);
    const absl::StatusOr<JobId> id = job.ok() ? submit(session, *job) : job.status();
    if (id.ok()) {
      made.push_back(*id);
      continue;
    }
    RETURN_IF_ERROR(end_series(session, made));
    return absl::InvalidArgumentError(absl::StrCat("line ", entry.line, ": ", id.status().message(),
                                                   "; the crontab has not been changed"));
  }
  keep_copy(session, table);
  // An old entry may have run meanwhile, and have a new job.
  ASSIGN_OR_RETURN(const InstalledCrontab both, read_crontab(session, user));
  std::vector<JobId> replaced;
  for (const JobId id : both.jobs)
    if (std::count(made.begin(), made.end(), id) == 0) replaced.push_back(id);
  return end_series(session, replaced);
}

absl::Status edit_crontab(cli::Session& session, const std::string& user,
                          const std::string& table) {
  std::string path = "/tmp/scrontab-XXXXXX";
  const UniqueFd file(::mkstemp(path.data()));
  if (file.get() < 0 || !cli::write_all(file.get(), table.empty() ? kEmptyCrontab : table))
    return absl::InternalError("cannot write " + path);
  const std::string editor = "${VISUAL:-${EDITOR:-vi}} " + path;
  if (std::system(editor.c_str()) != 0) {  // NOLINT: the variable may hold arguments, too
    ::unlink(path.c_str());
    return absl::AbortedError("the editor failed; the crontab has not been changed");
  }
  ASSIGN_OR_RETURN(const std::string edited, read_file(path));
  if (const absl::Status status =
          edited == table ? absl::OkStatus() : install_crontab(session, user, edited);
      !status.ok())
    return absl::InvalidArgumentError(
        absl::StrCat(status.message(), "; your changes were saved in ", path));
  ::unlink(path.c_str());
  return absl::OkStatus();
}

// Works for as long as the job's record is kept, also after all entries were cancelled.
absl::Status print_crontab_of_job(cli::Session& session, const std::string& text) {
  JobId id = 0;
  if (!absl::SimpleAtoi(text, &id)) return absl::InvalidArgumentError("Invalid job id " + text);
  ASSIGN_OR_RETURN(const Job job, cli::read_job(session, id));
  const auto stored = stored_crontab(job.spec.body == nullptr ? "" : job.spec.body->script);
  if (!stored) return absl::NotFoundError("job " + text + " has no crontab that you may read");
  cli::print(stored->table);
  return absl::OkStatus();
}

absl::Status serve_crontab(const Given& given) {
  if (given.has("job") &&
      (!given.words.empty() || given.has("remove") || given.has("edit") || given.has("user")))
    return absl::InvalidArgumentError("--job cannot be combined with -e, -r, -u or FILE");
  if (given.words.size() + given.has("list") + given.has("remove") + given.has("edit") > 1)
    return absl::InvalidArgumentError("specify only one of -e, -l, -r or FILE");
  ASSIGN_OR_RETURN(const auto session, connect(cli::kPeopleDeadlineMs));
  if (given.has("job")) return print_crontab_of_job(*session, given.text("job"));
  ASSIGN_OR_RETURN(const AccessInfo access, cli::read_access(*session));
  const std::string me = client::caller_name(access);
  const std::string user = given.has("user") ? UserName::typed(given.text("user")).text() : me;
  // A crontab is stored in its jobs' scripts. Without that right, it would seem to be empty.
  if (user != me && (!cli::may_do_all(access, authz::Right::kJobContents) ||
                     !(given.has("list") || given.has("remove"))))
    return absl::PermissionDeniedError(
        "-u requires root or another administrator, and must be combined with -l or -r");
  ASSIGN_OR_RETURN(InstalledCrontab installed, read_crontab(*session, user));
  if (given.has("remove")) {
    RETURN_IF_ERROR(end_series(*session, installed.jobs));
    if (user == me) keep_copy(*session, "");
    return absl::OkStatus();
  }
  const bool edits = given.has("edit") || (given.words.empty() && ::isatty(0) == 1);
  if (user == me && (edits || given.has("list"))) {
    if (installed.jobs.empty()) {
      installed.table = table_from_copy(*session);
    } else {
      keep_copy(*session, installed.table);  // it may come from another machine or release
    }
  }
  if (given.has("list")) {
    cli::print(installed.table);
    return installed.table.empty() ? absl::NotFoundError("no crontab for " + user)
                                   : absl::OkStatus();
  }
  if (edits) return edit_crontab(*session, user, installed.table);
  const bool input = given.words.empty() || given.words[0] == "-";
  ASSIGN_OR_RETURN(std::string table, read_file(input ? "/dev/stdin" : given.words[0]));
  return install_crontab(*session, user, std::move(table));
}

int run_scrontab(const Given& given) {
  const absl::Status status = serve_crontab(given);
  return status.ok() ? 0 : complain(std::string(status.message()));
}

}  // namespace

Command scrontab() {
  constexpr Effect kHonoured = Effect::kHonoured;
  Command command{
      "scrontab",
      {
          {"edit", 'e', Option::kNo, kHonoured, "", "edit the crontab with $EDITOR"},
          {"job", 0, Option::kNeeded, kHonoured, "",
           "print the crontab that this job came from, even if the job was cancelled"},
          {"list", 'l', Option::kNo, kHonoured, "", "print the crontab"},
          {"remove", 'r', Option::kNo, kHonoured, "", "remove the crontab and cancel its jobs"},
          {"user", 'u', Option::kNeeded, kHonoured, "",
           "list or remove this user's crontab (administrators only)"},
      },
      run_scrontab};
  command.words = "[FILE]";
  return command;
}

}  // namespace xce::slurm
