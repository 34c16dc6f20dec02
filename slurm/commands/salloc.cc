// salloc: holds hosts while a command, or a shell, runs here.
#include <unistd.h>

#include <cstdlib>
#include <utility>

#include "absl/strings/str_cat.h"
#include "frontend/session/terminal.h"
#include "common/base/resource_limits.h"
#include "common/base/status_macros.h"
#include "slurm/commands.h"
#include "slurm/submit/submitting.h"

namespace xce::slurm {
namespace {

// An allocation that nobody waits for: a job that sleeps until it is cancelled. Returns when it has
// its hosts.
absl::StatusOr<JobId> hold_without_shell(cli::Session& session, JobSpec job) {
  JobBody body = *job.body;
  body.args = {"sleep", "infinity"};
  job.body = std::make_shared<const JobBody>(std::move(body));
  job.stdout_path = std::string("/dev/null");
  ASSIGN_OR_RETURN(const JobId id, submit(session, std::move(job)));
  JobFilter filter;
  filter.ids = {id};
  while (true) {
    RETURN_IF_ERROR(session.changed_jobs(filter.ids, 0).status());
    JobState state = JobState::kLost;
    RETURN_IF_ERROR(session.follow_all_jobs(filter, 0, [&state](const Job& found) {
      state = found.state;
      return false;
    }));
    if (is_ended(state)) return absl::CancelledError(absl::StrCat("job ", id, " has ended"));
    if (state == JobState::kRunning) return id;
  }
}

int run(const Given& first_part) {
  const absl::StatusOr<Given> all_parts = with_later_parts(salloc(), first_part);
  if (!all_parts.ok()) return complain_of_usage(salloc(), all_parts.status());
  const Given& given = *all_parts;
  print_options(given);
  const std::string kill = given.text("kill-command");
  const auto end_signal =
      cli::parse_signal(!kill.empty()                                       ? kill
                        : given.has("kill-command") && !given.words.empty() ? "TERM"
                                                                            : "HUP");
  if (!end_signal.ok()) return complain("Invalid --kill-command specification: " + kill), kUsage;
  const std::string limits = own_resource_limits();  // waiting for hosts raises one
  const char* const shell = std::getenv("SHELL");
  const std::vector<std::string> command =
      !given.words.empty() ? given.words
                           : std::vector<std::string>{shell == nullptr ? "/bin/sh" : shell};
  const auto say = [&given](const std::string& text) {
    if (!given.has("quiet")) cli::complain(text);
  };
  return submit_with(
      given, {"interactive", "", {}, ""}, "Job submit/allocate failed",
      [&](cli::Session& session, JobSpec job) -> absl::StatusOr<int> {
        const std::string dir = given.has("chdir") ? job.work_dir : ".";
        if (given.has("no-shell")) {
          ASSIGN_OR_RETURN(const JobId id, hold_without_shell(session, std::move(job)));
          say(absl::StrCat("Granted job allocation ", id));
          return 0;
        }
        const auto pending = [&say](JobId id) { say(absl::StrCat("Pending job allocation ", id)); };
        auto granted = allocate(session, std::move(job), given, pending);
        if (absl::IsCancelled(granted.status()))
          return complain(
              absl::StrCat("Unable to allocate resources: ", granted.status().message()));
        ASSIGN_OR_RETURN(const auto allocation, std::move(granted));
        const JobId id = allocation->job().id;
        say(absl::StrCat("Granted job allocation ", id));
        if (::chdir(dir.c_str()) != 0) complain("cannot change to " + dir);
        apply_resource_limits(limits);
        bool revoked = false;
        const absl::StatusOr<int> code =
            find_command(command[0]).empty()
                ? absl::NotFoundError(absl::StrCat("Unable to find command \"", command[0], "\""))
                : allocation->run(command, &revoked, static_cast<int>(*end_signal));
        say(absl::StrCat(revoked ? "Job allocation " : "Relinquishing job allocation ", id,
                         revoked ? " has been revoked." : ""));
        if (!code.ok()) return complain(std::string(code.status().message()));
        allocation->end(*code);
        return *code;
      });
}

}  // namespace

Command salloc() {
  return {"salloc", salloc_options(), run, "SALLOC_", kUsage, true, "[command [argument...]]"};
}

}  // namespace xce::slurm
