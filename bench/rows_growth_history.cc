// sacct for the last hour, with a small and a large history. The store is filled directly.
#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "bench/growth_site.h"
#include "bench/rows_growth.h"
#include "common/base/status_macros.h"
#include "controller/history/store.h"

namespace xce::bench::growth {
namespace {

constexpr JobId kRecentJobs = 100;  // that ended in the last hour
constexpr int64_t kMinuteMs = 60'000;

// Writes the jobs first..last, which ended 100 ms apart, the last one at `last_end_ms`.
absl::Status write_ended_jobs(history::Store* store, JobId first, JobId last, int64_t last_end_ms) {
  constexpr size_t kBatchRows = 1000;
  constexpr JobId kUsers = 10;
  Job model;
  model.spec = sleep_job(1, 60);
  model.spec.name = "sleep";
  model.spec.queue = "default";
  model.state = JobState::kCompleted;
  model.attempt = model.starts = 1;
  model.allocs = {{"node1", 1, 0, {}}};
  std::vector<history::Row> rows;
  for (JobId id = first; id <= last; ++id) {
    auto job = std::make_shared<Job>(model);
    job->id = id;
    job->spec.user = absl::StrCat("user", id % kUsers);
    job->end_ms = last_end_ms - 100 * static_cast<int64_t>(last - id);
    job->submit_ms = job->eligible_ms = job->start_ms = job->end_ms - kMinuteMs;
    rows.push_back({1, std::move(job)});
    if (rows.size() < kBatchRows && id < last) continue;
    RETURN_IF_ERROR(store->write(rows, 1));
    rows.clear();
  }
  return absl::OkStatus();
}

absl::Status write_history(const std::string& data_dir, JobId jobs) {
  ASSIGN_OR_RETURN(const auto store, history::Store::open(data_dir + "/history", /*max_jobs=*/0));
  const auto minutes_ago = [](int minutes) {
    return absl::ToUnixMillis(absl::Now()) - minutes * kMinuteMs;
  };
  const JobId old = jobs - kRecentJobs;
  RETURN_IF_ERROR(
      store->bulk_load([&] { return write_ended_jobs(store.get(), 1, old, minutes_ago(120)); }));
  RETURN_IF_ERROR(write_ended_jobs(store.get(), old + 1, jobs, minutes_ago(10)));
  return store->sync();
}

absl::StatusOr<Cost> list_last_hour(Run* run, JobId jobs) {
  note(absl::StrCat("sacct with a history of ", jobs, " jobs"));
  ASSIGN_OR_RETURN(const auto site, Site::start(run, {}));
  Cluster& cluster = site->cluster();
  cluster.controller(0).terminate();
  RETURN_IF_ERROR(write_history(cluster.data_dir(0), jobs));
  RETURN_IF_ERROR(cluster.start_controller(0));
  RETURN_IF_ERROR(site->primary().status());
  wait_idle(&cluster);
  const auto has_recent_jobs = [jobs](const Site::Lines& lines) {
    JobId previous = jobs - kRecentJobs;
    for (const std::string& line : lines)
      if (!absl::EndsWith(line, ".batch") && line != absl::StrCat(++previous)) return false;
    return previous == jobs;
  };
  return site->time_command({"sacct", "-anP", "-o", "JobID", "-S", "now-1hour"},
                            run->settings.pick(3, 21, 51), has_recent_jobs);
}

}  // namespace

absl::Status sacct_hour(Run* run) {
  if (!run->settings.wants({"sacct-hour"})) return absl::OkStatus();
  const JobId fewer = run->settings.pick(1000, 20'000, 20'000);
  const JobId more = run->settings.pick(20'000, 5'000'000, 5'000'000);
  ASSIGN_OR_RETURN(const Cost small, list_last_hour(run, fewer));
  ASSIGN_OR_RETURN(const Cost large, list_last_hour(run, more));
  run->report.add(
      ratio_row("sacct-hour", absl::StrCat("sacct for the last hour, history of ", more, " (p50)"),
                large.wall_us, small.wall_us, absl::StrCat(fewer, " jobs (", small.cpu_text(), ")"),
                absl::StrCat(kRecentJobs, " jobs listed; ", large.cpu_text(), "; one controller")));
  return absl::OkStatus();
}

}  // namespace xce::bench::growth
