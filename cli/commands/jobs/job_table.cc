#include "cli/commands/jobs/job_table.h"

#include <algorithm>
#include <functional>
#include <map>
#include <set>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "frontend/text/labels.h"
#include "common/base/status_macros.h"
#include "model/fit/parts.h"
#include "model/types/job_queues.h"
#include "model/text/words.h"

namespace xce::cli {
namespace {

// Running and completed tasks that are counted for one table, and beyond these for each array.
constexpr size_t kCounted = 2000, kCountedOfEach = 100;
constexpr size_t kStateColumn = 4;

// Where it runs, or when it may start and why it waits.
std::string start_words(const Job& job, int64_t now_ms) {
  std::string place = place_of(job);
  if (job.estimated_start_ms <= now_ms) return place;
  return absl::StrCat("starts ", relative_time(now_ms, job.estimated_start_ms),
                      place.empty() ? "" : " ", place);
}

std::vector<JobFilter> running_first(const JobFilter& filter, bool recent, int64_t now_ms) {
  std::vector<JobFilter> parts;
  for (const uint32_t states : {kAliveStates & ~kWaitingStates, kWaitingStates, kEndedStates}) {
    JobFilter part = filter;
    part.states = filter.states == 0 ? states : filter.states & states;
    if (recent && states == kEndedStates) part.since_ms = now_ms - kRecentMs;
    if (part.states != 0) parts.push_back(part);
  }
  return parts;
}

// What it holds, or asks for.
uint64_t cpus_of(const Job& job) {
  const uint64_t held = job.allocs.cpus();
  return held != 0 ? held : fit::totals_of(job.spec).cpus;
}

absl::StatusOr<client::JobPage> read_page(Session& session, const JobFilter& filter, bool history) {
  return session.read<client::JobPage>(
      "cannot list jobs", [&](xcecli_ctx_t ctx, client::JobPage* to) {
        return history ? client::history(ctx, filter, to) : client::jobs(ctx, filter, to);
      });
}

// Reads only as many tasks as the budget allows. Returns whether there may be others.
absl::StatusOr<bool> read_some(Session& session, JobFilter filter, size_t* budget,
                               const std::function<bool(const Job&)>& each) {
  filter.limit = kCountedOfEach;
  uint64_t tasks = 0;
  do {
    ASSIGN_OR_RETURN(const auto page, read_page(session, filter, /*history=*/false));
    for (const Job& job : page.jobs) each(job);
    tasks += page.jobs.size();
    filter.after_id = page.next_after_id;
    filter.limit = 0;
    if (page.total > *budget && tasks >= kCountedOfEach) break;  // the count cannot be complete
  } while (filter.after_id != 0 && tasks < std::max(*budget, kCountedOfEach));
  *budget -= std::min<size_t>(*budget, tasks);
  return filter.after_id != 0;
}

// The row of `task`, for all tasks of its array that the filter selects. Only the counts of running
// and completed tasks may be incomplete, so that no failure is missed.
absl::StatusOr<std::vector<Cell>> array_row(Session& session, JobFilter filter, const Job& task,
                                            size_t* budget, int64_t now_ms) {
  filter.array_id = task.array_id;
  filter.descending = false;  // the history knows where an array starts, but not where it ends
  const uint32_t states = filter.states == 0 ? kAliveStates | kEndedStates : filter.states;
  std::map<JobState, uint64_t> tasks;
  std::string trouble;
  CodedText reason;  // of the first task in the row's state, for which the others may be waiting
  size_t records = 0;
  const auto add = [&](const Job& record) {
    tasks[record.state] += record.tasks;
    if (is_unreachable(record)) trouble = "; " + place_of(record);
    if (reason.empty() && record.state == task.state) reason = record.reason;
    ++records;
    return true;
  };
  filter.states = states & ~(bit_of(JobState::kRunning) | bit_of(JobState::kCompleted));
  if (filter.states != 0) RETURN_IF_ERROR(session.all_jobs(filter, add));
  std::set<JobState> incomplete;
  for (const JobState state : {JobState::kRunning, JobState::kCompleted}) {
    filter.states = states & bit_of(state);
    if (filter.states == 0) continue;
    ASSIGN_OR_RETURN(const bool more, read_some(session, filter, budget, add));
    if (more) incomplete.insert(state);
  }
  std::vector<Cell> row = job_row(task, now_ms);
  if (records <= 1) return row;
  std::vector<std::string> counts;
  for (const auto& [state, count] : tasks)
    counts.insert(has_hosts(state) ? counts.begin() : counts.end(),
                  absl::StrCat(incomplete.count(state) != 0 ? "at least " : "", count, " ",
                               absl::AsciiStrToLower(name_of(state))));
  if (is_waiting(task.state) && !reason.empty()) trouble = " (" + readable_text(reason) + ")";
  // One that has ended is COMPLETED only if all its tasks are.
  JobState state = is_ended(task.state) ? tasks.rbegin()->first : task.state;
  if (state == JobState::kKilled && tasks.count(JobState::kFailed) != 0) state = JobState::kFailed;
  row.front() = absl::StrCat(task.array_id, "[]");
  row[kStateColumn] = Cell(name_of(state), colour_of(state));
  row.back() = absl::StrJoin(counts, ", ") + trouble;
  return row;
}

}  // namespace

std::vector<Column> job_columns() {
  return {{"ID"},
          {"NAME", Align::kLeft, 24},
          {"USER", Align::kLeft, 12, 1},
          {"QUEUE", Align::kLeft, 12, 3},
          {"STATE"},
          {"CPUS", Align::kRight, 0, 2},
          {"TIME", Align::kRight},
          {"SUBMITTED", Align::kRight, 0, 4},
          {"WHERE OR WHY"}};
}

std::vector<Cell> job_row(const Job& job, int64_t now_ms) {
  const int64_t ran = run_ms(job, now_ms);
  std::string place = start_words(job, now_ms);
  // A running job has only its hosts there, which programs read.
  if (is_waiting(job.state) && !job.spec.options->calendar.empty())
    place.insert(0, place.empty() ? "recurring" : "recurring; ");
  return {id_of(job),
          job.spec.name,
          job.spec.user,
          queues_text(job),
          Cell(name_of(job.state), colour_of(job.state)),
          absl::StrCat(cpus_of(job)),
          ran < 0 ? std::string("-") : clock_duration(ran),
          relative_time(now_ms, job.submit_ms),
          place};
}

std::vector<Column> series_columns() {
  return {{"ID"}, {"NAME", Align::kLeft, 24}, {"USER", Align::kLeft, 12, 1},
          {"STATE"}, {"SCHEDULE"}};
}

std::vector<Cell> series_row(const Job& job) {
  return {id_of(job), job.spec.name, job.spec.user, Cell(name_of(job.state), colour_of(job.state)),
          job.spec.options->calendar};
}

absl::StatusOr<JobTable> read_job_table(Session& session, const JobFilter& filter, bool recent,
                                        uint64_t rows) {
  ASSIGN_OR_RETURN(const int64_t now_ms, session.now_ms());
  JobTable out;
  std::set<JobId> shown;
  size_t budget = kCounted;
  for (JobFilter part : running_first(filter, recent, now_ms)) {
    part.descending = true;
    part.limit = rows == 0 ? 0 : static_cast<uint32_t>(rows + 1);
    const bool history = part.since_ms != 0;
    do {
      ASSIGN_OR_RETURN(const auto page, read_page(session, part, history));
      part.after_id = page.next_after_id;
      for (const Job& job : page.jobs) {
        const JobId id = job.array_id != 0 ? job.array_id : job.id;
        part.after_id = std::min(part.after_id, id);  // the ids of an array follow its own
        if (!shown.insert(id).second) continue;
        out.more = rows != 0 && out.table.rows() == rows;
        if (out.more) return out;
        ASSIGN_OR_RETURN(auto row, job.array_id != 0
                                       ? array_row(session, filter, job, &budget, now_ms)
                                       : job_row(job, now_ms));
        out.table.add_row(std::move(row));
      }
    } while (part.after_id != 0);
  }
  return out;
}

}  // namespace xce::cli
