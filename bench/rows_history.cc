// Pages of a large job history. The store is filled directly, and then read through a controller.
#include <algorithm>
#include <memory>
#include <optional>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "bench/bench.h"
#include "controller/history/store.h"

namespace xce::bench {
namespace {

constexpr double kTargetPageMs = 50;
constexpr double kMostGrowth = 1.5;  // of time and memory with ten times the jobs: still "flat"
constexpr uint32_t kPageRows = 1000;
constexpr JobId kHistoryUsers = 100;
constexpr JobId kRareUserEvery = 400;  // enough for a full page in the smaller history
constexpr char kRareUser[] = "rare";

// Consecutive jobs belong to different users, which is the worst case for a page by ID.
Job finished_job(JobId id, const std::shared_ptr<const JobBody>& body, std::mt19937_64* random) {
  const auto below = [random](uint64_t end) { return (*random)() % end; };
  Job job;
  job.id = id;
  job.spec.user = id % kRareUserEvery == 0 ? kRareUser : absl::StrCat("user", below(kHistoryUsers));
  job.spec.name = absl::StrCat("simulation-", below(1'000'000));
  job.spec.queue = "default";
  job.spec.work_dir = absl::StrCat("/home/", job.spec.user, "/runs");
  job.spec.body = body;
  job.state = JobState::kCompleted;
  job.attempt = job.starts = 1;
  job.allocs = {{absl::StrCat("node", below(1000)), 1, 0, {}}};
  job.submit_ms = static_cast<int64_t>(1'700'000'000'000 + 100 * id);
  job.start_ms = job.submit_ms + static_cast<int64_t>(below(60'000));
  const uint64_t wall_ms = below(3'600'000);
  job.end_ms = job.start_ms + static_cast<int64_t>(wall_ms);
  job.usage = {below(wall_ms + 1), below(8'000'000), wall_ms};
  job.stdout_file = absl::StrCat(job.spec.work_dir, "/xce-", id, ".out");
  return job;
}

absl::Status write_jobs(history::Store* store, JobId first, JobId last) {
  const auto body = std::make_shared<const JobBody>(JobBody{"#!/bin/sh\n./simulate\n", {}, {}});
  std::mt19937_64 random(first);
  std::vector<history::Row> rows;
  for (JobId id = first; id <= last; ++id) {
    rows.push_back({1, std::make_shared<const Job>(finished_job(id, body, &random))});
    if (rows.size() < kPageRows && id < last) continue;
    if (absl::Status status = store->write(rows, 1); !status.ok()) return status;
    rows.clear();
  }
  return absl::OkStatus();
}

// Adds the jobs first..last to the history of a stopped controller. The newest ones are written as
// a controller writes them, so that the store has the uncompacted files of one in use.
absl::Status fill_history(const std::string& data_dir, JobId first, JobId last) {
  constexpr JobId kNewest = 100'000;
  const auto opened = history::Store::open(data_dir + "/history", /*max_jobs=*/0);
  if (!opened.ok()) return opened.status();
  history::Store* const store = opened->get();
  absl::Status status = store->bulk_load([&] { return write_jobs(store, first, last - kNewest); });
  if (status.ok()) status = write_jobs(store, last - kNewest + 1, last);
  return status.ok() ? store->sync() : status;
}

struct PageKind {
  const char* what;
  size_t rows;  // that each such page must have
  // Fills in the filter, given a random ID that has a page of jobs after it.
  void (*ask)(const JobId* id, xce_job_filter_t* filter);
};

constexpr PageKind kPageKinds[] = {
    {"first", kPageRows, [](const JobId*, xce_job_filter_t* to) { to->descending = true; }},
    {"deep", kPageRows, [](const JobId* id, xce_job_filter_t* to) { to->after_id = *id; }},
    {"of a user", kPageRows,
     [](const JobId* id, xce_job_filter_t* to) {
       to->user = "user7";
       to->after_id = *id / 2;
     }},
    {"of a rare user", kPageRows,
     [](const JobId* id, xce_job_filter_t* to) {
       to->user = kRareUser;
       to->after_id = *id / 8;
     }},
    {"no match", 0,
     [](const JobId* id, xce_job_filter_t* to) {
       to->name = "no such job";
       to->after_id = *id;
     }},
    {"one job", 1,
     [](const JobId* id, xce_job_filter_t* to) {
       to->ids = id;
       to->nids = 1;
       to->full = true;
     }},
};

struct HistoryFigures {
  double slowest_ms = 0;  // the median of the slowest kind of page
  double resident_mb = 0;
};

// The kinds take turns, so that no page finds the blocks of the one before it in the cache.
HistoryFigures read_history(Run* run, Cluster* cluster, JobId jobs) {
  const auto client = run->client(cluster);
  std::mt19937_64 random(jobs);
  std::vector<Samples> times(std::size(kPageKinds));
  for (int round = 0; round < run->settings.pick(11, 31, 101); ++round) {
    for (size_t kind = 0; kind < times.size(); ++kind) {
      const JobId id = 1 + random() % (jobs - kPageRows);
      xce_job_filter_t filter{};
      filter.limit = kPageRows;
      kPageKinds[kind].ask(&id, &filter);
      xce_job_page_t* page = nullptr;
      const auto begin = Clock::now();
      const int rc = xcecli_jobhist(client->ctx(), &filter, &page);
      times[kind].add(since_us(begin));
      if (rc < 0 || page->njobs != kPageKinds[kind].rows)
        run->failed(absl::StrCat("wrong page of the history: ", kPageKinds[kind].what));
      if (rc >= 0) xce_free_job_page(page);
    }
  }
  HistoryFigures figures;
  figures.resident_mb = resident_bytes(cluster->controller(0).pid()) / 1e6;
  Row row{"history", absl::StrCat("slowest kind of page, history of ", jobs, " jobs (p50)")};
  double longest_us = 0;
  for (size_t kind = 0; kind < times.size(); ++kind) {
    figures.slowest_ms = std::max(figures.slowest_ms, times[kind].quantile(0.5) / 1000);
    longest_us = std::max(longest_us, times[kind].quantile(1));
    absl::StrAppend(&row.detail, kPageKinds[kind].what, " ", ms(times[kind].quantile(0.5)), ", ");
  }
  absl::StrAppend(&row.detail, "longest of all ", ms(longest_us));
  row.value = figures.slowest_ms;
  row.unit = "ms";
  row.target = absl::StrCat("<= ", kTargetPageMs, " ms");
  row.met = row.value <= kTargetPageMs;
  row.bound = "reading and decompressing blocks; one controller, files in the page cache";
  run->report.add(std::move(row));
  return figures;
}

// Grows the history from `had` jobs to `jobs`, and measures it with a restarted controller.
std::optional<HistoryFigures> grow_and_read(Run* run, Cluster* cluster, JobId had, JobId jobs) {
  note(absl::StrCat("a history of ", jobs, " jobs"));
  cluster->controller(0).terminate();
  absl::Status status = fill_history(cluster->data_dir(0), had + 1, jobs);
  if (status.ok()) status = cluster->start_controller(0);
  if (!status.ok() || cluster->wait_primary(-1, milliseconds(30000)) < 0) {
    run->failed(absl::StrCat("no controller with a large history: ", status.ToString()));
    return std::nullopt;
  }
  wait_idle(cluster);  // the fill leaves compactions behind
  return read_history(run, cluster, jobs);
}

void add_growth_row(Run* run, Row row, double with_fewer) {
  row.ratio = row.value / with_fewer;
  row.beside = absl::StrFormat("with 500000 jobs, %.0f %s", with_fewer, row.unit);
  row.target = absl::StrCat("<= ", kMostGrowth, " x");
  row.met = *row.ratio <= kMostGrowth;
  run->report.add(std::move(row));
}

}  // namespace

void large_history(Run* run) {
  if (!run->settings.wants({"history"})) return;
  ClusterOptions options;
  options.controllers = 1;
  const auto cluster = run->cluster(options);
  if (cluster == nullptr) return;
  constexpr JobId kFewer = 500'000;
  const JobId more = run->settings.pick(1'000'000, 5'000'000, 5'000'000);
  const auto small = grow_and_read(run, cluster.get(), 0, kFewer);
  const auto large = small ? grow_and_read(run, cluster.get(), kFewer, more) : std::nullopt;
  if (!large) return;
  add_growth_row(
      run,
      {"history-time", absl::StrCat("that page with ", more, " jobs"), large->slowest_ms, "ms"},
      small->slowest_ms);
  add_growth_row(run,
                 {"history-memory", absl::StrCat("memory of the controller with ", more, " jobs"),
                  large->resident_mb, "MB"},
                 small->resident_mb);
}

}  // namespace xce::bench
