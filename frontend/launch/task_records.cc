#include "frontend/launch/task_records.h"

#include <sys/eventfd.h>
#include <unistd.h>
#include <xce/client.h>
#include <xce/config.h>

#include <algorithm>
#include <numeric>
#include <set>
#include <utility>

#include "frontend/session/terminal.h"
#include "common/base/status_macros.h"
#include "model/codes/restores.h"

namespace xce::cli {
namespace {

constexpr int kPatienceMs = 2000;  // for one question; then a request to stop is noticed
constexpr int kLookMs = 5000;      // between two looks at records that cannot all be watched
constexpr int kPauseMs = 100;
constexpr size_t kIdsPerPage = 500;
constexpr Index kRestoredLogStart = Index{1} << 40;  // no other log reaches it

Job missing_record(JobId id) {
  Job job;
  job.id = id;
  job.state = JobState::kLost;
  job.reason = code::kRecordIsMissing();
  return job;
}

}  // namespace

bool is_missing(const Job& record) { return record.reason.is(code::kRecordIsMissing); }

TaskRecords::TaskRecords(Session& session, JobId first, uint32_t count)
    : session_(session), ids_(count), fd_(eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {
  std::iota(ids_.begin(), ids_.end(), first);
}

absl::StatusOr<std::unique_ptr<TaskRecords>> TaskRecords::watch(Session& session, JobId first,
                                                                uint32_t count) {
  std::unique_ptr<TaskRecords> records(new TaskRecords(session, first, count));
  const size_t watched = std::min<size_t>(count, XCE_MAX_WATCHED_JOBS);
  const auto begin = records->ids_.begin();
  records->watched_.assign(begin, begin + static_cast<std::ptrdiff_t>(watched));
  RETURN_IF_ERROR(session.changed_jobs(records->watched_, 0, 0).status());  // only subscribes
  records->thread_ = std::thread([all = records.get()] { all->run(); });
  return records;
}

TaskRecords::~TaskRecords() {
  if (thread_.joinable()) {
    {
      std::lock_guard<std::mutex> lock(mutex_);
      stop_ = true;
    }
    session_.wake();
    thread_.join();
  }
  close(fd_);
}

std::vector<Job> TaskRecords::take() {
  eventfd_t ignored = 0;
  (void)eventfd_read(fd_, &ignored);
  std::lock_guard<std::mutex> lock(mutex_);
  return std::exchange(news_, {});
}

void TaskRecords::note_links(size_t count, bool awaits_records) {
  const auto before = std::exchange(links_, {count, awaits_records});
  if (before != links_) session_.expect_change(awaits_records);
}

void TaskRecords::kill() {
  {
    std::lock_guard<std::mutex> lock(mutex_);
    kill_ = true;
  }
  session_.wake();
}

void TaskRecords::report(JobControl failure) {
  {
    std::lock_guard<std::mutex> lock(mutex_);
    failure_ = std::move(failure);
  }
  session_.wake();
}

void TaskRecords::kill_all() {
  JobControl kill;
  kill.ids = {ids_.front()};
  kill.whole_array = ids_.size() > 1;
  const auto killed = session_.write("cannot kill the tasks", kill);
  if (!killed.ok()) complain(std::string(killed.status().message()));
}

// Empty or outdated controllers lack the records too, but only until their data returns.
absl::StatusOr<bool> TaskRecords::was_restored() {
  xce_hello_t hello{};
  xcecli_set_deadline(session_.ctx(), kPatienceMs);
  const int rc = xcecli_hello(session_.ctx(), &hello);
  xcecli_set_deadline(session_.ctx(), 0);
  if (rc < 0) return absl::UnavailableError("no controller has answered");
  return hello.applied >= std::max(seen_index_, kRestoredLogStart);
}

absl::Status TaskRecords::read(const std::vector<JobId>& ids) {
  for (size_t at = 0; at < ids.size(); at += kIdsPerPage) {
    JobFilter filter;
    const size_t end = std::min(ids.size(), at + kIdsPerPage);
    filter.ids.assign(ids.begin() + static_cast<std::ptrdiff_t>(at),
                      ids.begin() + static_cast<std::ptrdiff_t>(end));
    std::set<JobId> missing(filter.ids.begin(), filter.ids.end());
    RETURN_IF_ERROR(
        session_.follow_all_jobs(filter, steady_ms() + kPatienceMs, [&](const Job& job) {
          missing.erase(job.id);
          seen_index_ = std::max(seen_index_, job.modify_index);
          std::lock_guard<std::mutex> lock(mutex_);
          news_.push_back(job);
          return true;
        }));
    if (missing.empty()) continue;
    ASSIGN_OR_RETURN(const bool restored, was_restored());
    if (!restored) continue;
    const std::lock_guard<std::mutex> lock(mutex_);
    for (const JobId id : missing) news_.push_back(missing_record(id));
  }
  (void)eventfd_write(fd_, 1);
  return absl::OkStatus();
}

void TaskRecords::run() {
  const int look_ms = watched_.size() < ids_.size() ? kLookMs : Session::kLookAnywayMs;
  long long look_at = 0;  // when all are read, whatever is heard
  long long retry_at = 0;
  bool was_denied = false;
  // A denial, as of a blocked user, lasts until an administrator acts, and each one is audited.
  const auto retry_later = [&](const absl::Status& failure) {
    const bool is_denied = absl::IsPermissionDenied(failure);
    if (is_denied && !std::exchange(was_denied, true)) complain(std::string(failure.message()));
    retry_at = steady_ms() + (is_denied ? Session::kLookAnywayMs : kPauseMs);
    look_at = 0;
  };
  std::vector<JobId> changed;
  while (true) {
    bool kill = false, stop = false;
    std::optional<JobControl> failure;
    {
      std::lock_guard<std::mutex> lock(mutex_);
      kill = std::exchange(kill_, false);
      stop = stop_;
      failure = std::exchange(failure_, std::nullopt);
    }
    if (failure) {
      xcecli_set_deadline(session_.ctx(), kPatienceMs);
      (void)client::write(session_.ctx(), *failure);
      xcecli_set_deadline(session_.ctx(), 0);
    }
    if (kill) kill_all();
    if (stop) return;
    if (steady_ms() < retry_at) {
      session_.pause(kPauseMs);
      continue;
    }
    if (steady_ms() >= look_at || changed.size() == ids_.size()) {
      changed = ids_;
      look_at = steady_ms() + look_ms;
    }
    const absl::Status status = changed.empty() ? absl::OkStatus() : read(changed);
    if (!status.ok()) {
      retry_later(status);
      continue;
    }
    const auto heard = session_.changed_jobs(watched_, steady_ms() + kPatienceMs, look_ms);
    changed = heard.ok() ? *heard : std::vector<JobId>();
    if (absl::IsPermissionDenied(heard.status()))
      retry_later(heard.status());
    else if (!heard.ok())
      sleep_ms(kPauseMs);
  }
}

}  // namespace xce::cli
