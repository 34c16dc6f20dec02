#include "cli/commands/jobs/waiting.h"

#include <unistd.h>

#include <algorithm>
#include <utility>

#include "cli/commands/jobs/array_report.h"

namespace xce::cli {

absl::StatusOr<Waited> wait_and_report(const Context& context, Session& session,
                                       const std::vector<Resolved>& targets,
                                       int64_t until_steady_ms, const WaitReport& report) {
  std::vector<JobId> arrays;
  for (const Resolved& target : targets) {
    if (target.array) arrays.push_back(target.id);
  }
  const bool prints = !report.quiet && !context.json;
  const bool summarizes = report.summary || isatty(1) == 1;
  const bool shows_progress = report.progress || (prints && isatty(2) == 1);
  Waited waited;
  {
    ArrayProgress progress(context.connection, shows_progress ? arrays : std::vector<JobId>());
    const auto each = [&](const EndedJob& job) {
      waited.jobs.push_back(job);
      const bool of_array = std::count(arrays.begin(), arrays.end(), job.array_id) != 0;
      if (!prints || (summarizes && of_array)) return;
      const auto paused = progress.pause();
      print(outcome_words(job) + "\n");
    };
    const auto stuck = [&](const Job& job) {
      const auto paused = progress.pause();
      if (!report.quiet) complain(stuck_words(job));
    };
    RETURN_IF_ERROR(wait_for(session, targets, until_steady_ms, each, stuck));
  }
  if (report.quiet && !context.json) return waited;
  for (const JobId array : arrays) {
    ASSIGN_OR_RETURN(ArrayOutcome outcome, read_outcome(session, array));
    waited.arrays.push_back(std::move(outcome.json));
    if (prints && summarizes) print(outcome.text);
    if (prints && !summarizes) write_all(2, outcome.text);
  }
  return waited;
}

}  // namespace xce::cli
