// With a long queue: squeue with small answers, and the first job start after a failover. Each host
// runs one job of two CPUs and has one CPU free, so further jobs of two CPUs stay pending.
#include <signal.h>

#include <algorithm>
#include <string>
#include <thread>
#include <vector>

#include "absl/strings/str_cat.h"
#include "bench/growth_site.h"
#include "bench/rows_growth.h"
#include "common/base/status_macros.h"

namespace xce::bench::growth {
namespace {

constexpr int kBusyHosts = 10;
constexpr uint32_t kQueuedJobCpus = 2;
constexpr char kRunningUser[] = "nobody";  // squeue expects a user that the machine knows

struct SqueueQuery {
  std::string id, option, value;
  Site::Lines answer;  // job IDs
  Cost with_few = {};
};

// Starts one job on each host, and returns the queries that select these jobs.
absl::StatusOr<std::vector<SqueueQuery>> occupy_hosts(Site& site) {
  std::vector<JobId> ids(kBusyHosts);
  for (JobId& id : ids) {
    ASSIGN_OR_RETURN(id, site.submit_as(kRunningUser, sleep_job(kQueuedJobCpus, kDayS)));
  }
  RETURN_IF_ERROR(site.wait_for_records(kRunning, kBusyHosts));
  ASSIGN_OR_RETURN(const Job first, site.job(ids[0]));
  Site::Lines all;
  all.reserve(ids.size());
  for (const JobId id : ids) all.push_back(absl::StrCat(id));
  return std::vector<SqueueQuery>{{"squeue-state", "-t", "R", all},
                                  {"squeue-host", "-w", first.allocs.at(0).host, {all[0]}},
                                  {"squeue-user", "-u", kRunningUser, all}};
}

absl::Status grow_queue(Site& site, int from, int to) {
  note(absl::StrCat(to, " pending jobs"));
  RETURN_IF_ERROR(
      site.submit_many(to - from, [](int) { return sleep_job(kQueuedJobCpus, kDayS); }));
  RETURN_IF_ERROR(site.wait_for_records(1 << XCE_JOB_PENDING, to));
  wait_idle(&site.cluster());
  return absl::OkStatus();
}

absl::StatusOr<Cost> time_squeue(Run* run, Site& site, const SqueueQuery& query) {
  const auto is_answer = [&query](const Site::Lines& lines) {
    return std::is_permutation(lines.begin(), lines.end(), query.answer.begin(),
                               query.answer.end());
  };
  return site.time_command({"squeue", "-h", "-o", "%i", query.option, query.value},
                           run->settings.pick(3, 21, 51), is_answer);
}

// Submits a job that fits on a free CPU, and waits until a worker has reported its start.
absl::Status start_small_job(Site& site) {
  ASSIGN_OR_RETURN(const JobId id, site.write(sleep_job(1, 0)));
  const auto has_started = [&] {
    std::this_thread::sleep_for(milliseconds(5));
    const absl::StatusOr<Job> job = site.job(id);
    return job.ok() && job->starts != 0;
  };
  if (wait_until(has_started, kPatience)) return absl::OkStatus();
  return absl::DeadlineExceededError("a job did not start on a free CPU\n" +
                                     site.cluster().log_tails());
}

// Waits until every controller has the log and the state, and the scheduler starts jobs.
absl::Status wait_until_rested(Site& site) {
  Cluster* const cluster = &site.cluster();
  const auto is_loaded = [cluster] {
    std::this_thread::sleep_for(milliseconds(40));
    return times_logged(cluster, "loading the cluster state from") ==
           times_logged(cluster, "finished loading the cluster state");
  };
  if (!wait_whole(&site.admin(), kPatience) || !wait_until(is_loaded, kPatience))
    return absl::DeadlineExceededError("a controller did not catch up\n" + cluster->log_tails());
  wait_idle(cluster);
  return start_small_job(site);
}

absl::Status time_first_starts(Run* run, Site& site, int pending) {
  note("the first job start after a failover");
  Samples samples;
  for (int left = run->settings.pick(2, 3, 10); left > 0; --left) {
    RETURN_IF_ERROR(wait_until_rested(site));
    ASSIGN_OR_RETURN(const int node, site.primary());
    const auto begin = Clock::now();
    site.cluster().controller(node).signal(SIGKILL);
    RETURN_IF_ERROR(start_small_job(site));
    samples.add(since_us(begin));
    site.cluster().controller(node).kill9();  // reaps it
    if (left > 1) RETURN_IF_ERROR(site.cluster().start_controller(node));
  }
  RETURN_IF_ERROR(site.wait_for_records(1 << XCE_JOB_PENDING, pending));
  run->report.add(
      {"failover-start", absl::StrCat("kill -9 with ", pending, " pending jobs -> first start"),
       samples.quantile(1) / 1000, "ms",
       absl::StrCat("longest of ", samples.us.size(), "; p50 ", ms(samples.quantile(0.5)))});
  return absl::OkStatus();
}

}  // namespace

absl::Status long_queue(Run* run) {
  const Settings& settings = run->settings;
  if (!settings.wants({"squeue", "failover-start"})) return absl::OkStatus();
  const bool fails_over = settings.wants({"failover-start"});
  const int few = settings.pick(100, 1000, 1000), many = settings.pick(2000, 1'000'000, 1'000'000);
  ASSIGN_OR_RETURN(const auto site, Site::start(run, {3, kBusyHosts, kQueuedJobCpus + 1}));
  ASSIGN_OR_RETURN(std::vector<SqueueQuery> queries, occupy_hosts(*site));
  if (!settings.wants({"squeue"})) queries.clear();

  RETURN_IF_ERROR(grow_queue(*site, 0, few));
  for (SqueueQuery& query : queries) {
    ASSIGN_OR_RETURN(query.with_few, time_squeue(run, *site, query));
  }
  RETURN_IF_ERROR(grow_queue(*site, few, many));
  for (const SqueueQuery& query : queries) {
    ASSIGN_OR_RETURN(const Cost cost, time_squeue(run, *site, query));
    run->report.add(ratio_row(
        query.id, absl::StrCat("squeue ", query.option, " with ", many, " pending jobs (p50)"),
        cost.wall_us, query.with_few.wall_us,
        absl::StrCat(few, " jobs (", query.with_few.cpu_text(), ")"),
        absl::StrCat(query.answer.size(), " listed; ", cost.cpu_text())));
  }
  return fails_over ? time_first_starts(run, *site, many) : absl::OkStatus();
}

}  // namespace xce::bench::growth
