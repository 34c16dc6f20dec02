#include "cli/commands/jobs/array_report.h"

#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/commands/jobs/failure_advice.h"
#include "cli/commands/jobs/job_selection.h"
#include "common/base/status_macros.h"
#include "frontend/session/terminal.h"
#include "model/json/array_description.h"
#include "model/text/words.h"

namespace xce::cli {
namespace {

constexpr size_t kRangesPerCause = 6;
constexpr int64_t kProgressEveryMs = 1000;
constexpr int64_t kProgressRestFactor = 20;  // a slow count is repeated less often
constexpr int kProgressDeadlineMs = 2000;
constexpr char kEraseLine[] = "\r\x1b[K";

struct TaskCounts {
  uint64_t all = 0;
  uint64_t running = 0;
  uint64_t waiting = 0;
  uint64_t unsuccessful = 0;
};

// Does not read the tasks that have completed, which are usually most of them.
absl::Status count_tasks(Session& session, JobId array, TaskCounts* counts) {
  JobFilter last;
  last.array_id = array;
  last.descending = true;
  last.limit = 1;
  RETURN_IF_ERROR(session.all_jobs(last, [&](const Job& record) {
    counts->all += record.id + record.tasks - record.first_task_id();
    return false;
  }));
  JobFilter others;
  others.array_id = array;
  others.states = kAliveStates | kUnsuccessfulStates;
  return session.all_jobs(others, [counts](const Job& record) {
    uint64_t& count = has_hosts(record.state) ? counts->running : counts->waiting;
    (is_ended(record.state) ? counts->unsuccessful : count) += record.tasks;
    return true;
  });
}

absl::StatusOr<std::string> progress_line(Session& session, const std::vector<JobId>& arrays) {
  TaskCounts counts;
  for (const JobId array : arrays) RETURN_IF_ERROR(count_tasks(session, array, &counts));
  const uint64_t finished = counts.all - std::min(counts.all, counts.running + counts.waiting);
  return absl::StrCat(
      finished, " of ", count_words(counts.all, "task", "tasks"), " finished",
      counts.unsuccessful == 0 ? "" : absl::StrCat(" (", counts.unsuccessful, " unsuccessful)"),
      ", ", counts.running, " running, ", counts.waiting, " waiting");
}

}  // namespace

std::string failures_table(JobId array, const ArrayFailures& failures) {
  const std::vector<FailureGroup> groups = failures.groups();
  if (groups.empty()) return "";
  Table table({{"CAUSE"}, {"TASKS", Align::kRight}, {"INDICES"}, {"EXAMPLE"}});
  for (const FailureGroup& group : groups) {
    table.add_row({group.cause, absl::StrCat(group.tasks),
                   indices_text(group.indices, group.tasks, kRangesPerCause),
                   readable_text(group.reason)});
  }
  const std::string& cause = groups[0].cause;
  if (cause == "dependency") return table.render(terminal_width(), false) + kRequeueInputAdvice;
  return absl::StrCat(table.render(terminal_width(), false), "Show output: xce logs ", array,
                      " --cause ", cause, "   Rerun: xce requeue ", array, " --cause ", cause,
                      requeue_option_for(cause), "\n");
}

absl::StatusOr<ArrayOutcome> read_outcome(Session& session, JobId array) {
  JobFilter filter;
  filter.array_id = array;
  ArrayDescription description;
  RETURN_IF_ERROR(session.follow_all_jobs(filter, 0, [&](const Job& record) {
    description.add(record);
    return true;
  }));
  Json json = description.json();
  std::vector<std::string> counts;
  for (const auto& [state, tasks] : json["states"].items()) {
    counts.push_back(absl::StrCat(tasks.get<uint64_t>(), " ", absl::AsciiStrToLower(state)));
  }
  return ArrayOutcome{absl::StrCat("Array ", array, ": ", absl::StrJoin(counts, ", "), "\n",
                                   failures_table(array, description.failures())),
                      std::move(json)};
}

ArrayProgress::ArrayProgress(Connection connection, std::vector<JobId> arrays)
    : arrays_(std::move(arrays)) {
  connection.notice = false;
  connection.deadline_ms = kProgressDeadlineMs;
  if (!arrays_.empty()) thread_ = std::thread([this, connection] { run(connection); });
}

ArrayProgress::~ArrayProgress() {
  {
    const std::unique_lock<std::mutex> lock = pause();
    stopping_ = true;
  }
  stop_requested_.notify_all();
  if (thread_.joinable()) thread_.join();
}

std::unique_lock<std::mutex> ArrayProgress::pause() {
  std::unique_lock<std::mutex> lock(mutex_);
  if (isatty(2) == 1 && !std::exchange(shown_, "").empty()) write_all(2, kEraseLine);
  return lock;
}

void ArrayProgress::show(const std::string& line) {
  const std::lock_guard<std::mutex> lock(mutex_);
  if (stopping_ || std::exchange(shown_, line) == line) return;
  write_all(2, isatty(2) == 1 ? kEraseLine + line : line + "\n");
}

void ArrayProgress::run(const Connection& connection) {
  std::unique_ptr<Session> session;
  while (true) {
    if (session == nullptr) session = Session::open(connection).value_or(nullptr);
    const int64_t began_ms = steady_ms();
    if (session != nullptr) {
      // The waiting thread reports outages.
      if (const auto line = progress_line(*session, arrays_); line.ok()) show(*line);
    }
    const std::chrono::milliseconds rest(std::clamp<int64_t>(
        kProgressRestFactor * (steady_ms() - began_ms), kProgressEveryMs, 30 * kProgressEveryMs));
    std::unique_lock<std::mutex> lock(mutex_);
    if (stop_requested_.wait_for(lock, rest, [this] { return stopping_; })) return;
  }
}

}  // namespace xce::cli
