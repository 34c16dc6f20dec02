// xce history: jobs that have ended, however long ago.
#include "absl/strings/str_cat.h"
#include "cli/commands/jobs/job_list.h"
#include "cli/suggestions.h"
#include "frontend/text/labels.h"
#include "common/base/status_macros.h"
#include "model/fit/parts.h"
#include "model/text/when.h"
#include "model/text/words.h"

namespace xce::cli {
namespace {

constexpr uint64_t kTableRows = 50;

struct HistoryOptions : JobSelection {
  std::string since, until;
};

std::string exit_of(const Job& job) {
  if (job.start_ms == 0) return "-";
  return job.exit_signal != 0 ? signal_name(job.exit_signal) : absl::StrCat(job.exit_code);
}

std::vector<Cell> row_of(const Job& job) {
  const int64_t ran = run_ms(job, job.end_ms);
  return {id_of(job),
          job.spec.name,
          job.spec.user,
          job.spec.queue,
          Cell(name_of(job.state), colour_of(job.state)),
          exit_of(job),
          absl::StrCat(fit::totals_of(job.spec).cpus),
          ran < 0 ? std::string("-") : clock_duration(ran),
          job.end_ms == 0 ? std::string("-") : local_time(job.end_ms, "%Y-%m-%d %H:%M"),
          place_of(job)};
}

absl::StatusOr<JobFilter> ended_filter_of(const HistoryOptions& options, int64_t now_ms) {
  JobFilter filter = options.filter;
  if (filter.states != 0) {
    filter.states &= kEndedStates;
    if (filter.states == 0)
      return absl::InvalidArgumentError(
          "the history contains only finished jobs; use 'xce jobs' for the others");
  }
  for (const auto& [text, to] :
       {std::pair{&options.since, &filter.since_ms}, std::pair{&options.until, &filter.until_ms}}) {
    if (text->empty()) continue;
    ASSIGN_OR_RETURN(const int64_t when, parse_when(*text, now_ms));
    *to = std::max<int64_t>(1, when);
  }
  return filter;
}

absl::StatusOr<int> run_history(const Context& context, const HistoryOptions& options) {
  // Before anything is asked: what makes no sense should not wait for a controller.
  RETURN_IF_ERROR(ended_filter_of(options, 0).status());
  ASSIGN_OR_RETURN(auto session, Session::open(context.connection));
  ASSIGN_OR_RETURN(const int64_t now_ms, session->now_ms());
  const uint64_t usual = context.json || !options.refs.empty() ? 0 : kTableRows;
  JobList list(context, options.limit.value_or(usual),
               {{"ID"},
                {"NAME", Align::kLeft, 24},
                {"USER", Align::kLeft, 12, 2},
                {"QUEUE", Align::kLeft, 12, 4},
                {"STATE"},
                {"EXIT", Align::kRight, 0, 1},
                {"CPUS", Align::kRight, 0, 3},
                {"TIME", Align::kRight},
                {"ENDED"},
                {"WHERE OR WHY"}},
               row_of);
  RETURN_IF_ERROR(list.add(*session,
                           for_caller(*ended_filter_of(options, now_ms), context.connection),
                           options, true));
  if (list.empty() && !context.json) warn_of_unknown_names(*session, options.filter);
  return list.finish();
}

}  // namespace

void register_history(Registry* registry) {
  auto [command, options] = registry->add_with<HistoryOptions>(
      "history", "list finished jobs, including archived ones, newest first",
      "  xce history                            at most 50 rows\n"
      "  xce history -u ada --since 7d          one user's jobs from the last seven days\n"
      "  xce history -s failed,timeout --since yesterday --until today\n"
      "  xce history -w n17 -q night --limit 0  all jobs in queue night that ran on n17\n"
      "  xce history 17 20[0-4]                 specific jobs\n"
      "  xce history --output json              JSON, with no row limit by default",
      run_history);
  add_selection(command.app, &options,
                {"only jobs in these states, separated by commas", "only jobs in this queue",
                 "only jobs that ran on this host"});
  command.app
      ->add_option("-S,--since", options.since,
                   "only jobs that finished since this time, such as 2h (ago), today, yesterday, "
                   "14:30 or 2026-11-30")
      ->type_name("WHEN");
  command.app->add_option("-E,--until", options.until, "only jobs that finished before this time")
      ->type_name("WHEN");
}

}  // namespace xce::cli
