// How fast a pool reacts to a job, and what it costs to grow. The scheduler calls a real program
// (pool_provider.py), whose hosts are simulated workers that join with their own credentials.
#include <algorithm>
#include <filesystem>
#include <memory>
#include <numeric>
#include <optional>
#include <set>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/time/clock.h"
#include "bench/growth_site.h"
#include "common/base/status_macros.h"

namespace xce::bench {
namespace {

using growth::Site;
using growth::status_of_call;

constexpr int kHostsPerJob = 4;  // of the jobs whose latencies are measured
constexpr double kTargetUs = 1e6;

std::string provider_dir(Site& site) { return site.cluster().dir() + "/pool"; }

// A cluster without hosts, with a pool of hosts that have one CPU each.
absl::StatusOr<std::unique_ptr<Site>> start_with_pool(Run* run, int max_hosts) {
  ASSIGN_OR_RETURN(std::unique_ptr<Site> site, Site::start(run, {3, 0, 1, /*has_pools=*/true}));
  std::filesystem::create_directory(provider_dir(*site));
  Pool pool;
  pool.name = "bench";
  pool.provider = e2e::find_program("bench/pool_provider.py");
  pool.settings = {"dir=" + provider_dir(*site),
                   "program=" + e2e::find_program("bench/hollow/xce_hollow")};
  pool.cpus = 1;
  pool.max_hosts = max_hosts;
  PolicyControl add;
  add.policy.kind = PolicyKind::kPool;
  add.policy.pool = std::move(pool);
  // Pools are refused until the controllers have agreed on their release.
  absl::Status added;
  wait_until([&] { return (added = site->write(add).status()).ok(); }, milliseconds(30'000));
  RETURN_IF_ERROR(added);
  if (!wait_until([&] { return site->cluster().active_scheduler() == 0; }, growth::kPatience))
    return absl::UnavailableError("no scheduler is active\n" + site->cluster().log_tails());
  return site;
}

// When the provider was called for each instance, in microseconds since the epoch. Fails unless it
// has started exactly `count` different instances.
absl::StatusOr<std::vector<double>> provider_calls_us(Site& site, size_t count) {
  std::istringstream lines(e2e::read_file(provider_dir(site) + "/started"));
  std::vector<double> times_us;
  std::set<std::string> keys;
  std::string key;
  for (double time_s = 0; lines >> time_s >> key; keys.insert(key))
    times_us.push_back(time_s * 1e6);
  if (times_us.size() == count && keys.size() == count) return times_us;
  return absl::InternalError(absl::StrCat("the provider has started ", times_us.size(),
                                          " instances with ", keys.size(), " keys, instead of ",
                                          count));
}

// ---- latencies

absl::StatusOr<int64_t> last_join_ms(Site& site) {
  std::vector<Host> hosts;
  RETURN_IF_ERROR(status_of_call(client::hosts(site.admin().ctx(), &hosts)));
  int64_t last_ms = 0;
  for (const Host& host : hosts) last_ms = std::max(last_ms, host.joined_ms);
  return last_ms;
}

Row latency_row(const std::string& id, const std::string& what, Samples* samples) {
  const double worst_us = samples->quantile(1);
  Row row{id, what, samples->quantile(0.5) / 1000, "ms",
          absl::StrCat("median of ", samples->us.size(), ", worst ", ms(worst_us))};
  row.target = "worst <= 1 s";
  row.met = worst_us <= kTargetUs;
  return row;
}

// Each job keeps its hosts, so that the next one needs new ones.
absl::Status measure_latencies(Run* run) {
  note("a pool starts hosts for one job at a time");
  const int trials = run->settings.pick(3, 20, 50);
  ASSIGN_OR_RETURN(const auto site, start_with_pool(run, trials * kHostsPerJob));
  JobSpec spec = growth::sleep_job(1, growth::kDayS);
  spec.nodes = kHostsPerJob;
  Samples to_call, to_start;
  for (int jobs = 1; jobs <= trials; ++jobs) {
    wait_idle(&site->cluster());
    const auto submitted_us = static_cast<double>(absl::ToUnixMicros(absl::Now()));
    ASSIGN_OR_RETURN(const JobId id, site->write(spec));
    RETURN_IF_ERROR(site->wait_for_records(growth::kRunning, jobs));
    ASSIGN_OR_RETURN(const auto calls_us, provider_calls_us(*site, size_t{kHostsPerJob} * jobs));
    ASSIGN_OR_RETURN(const int64_t joined_ms, last_join_ms(*site));
    ASSIGN_OR_RETURN(const Job job, site->job(id));
    to_call.add(calls_us.back() - submitted_us);
    to_start.add(static_cast<double>(job.start_ms - joined_ms) * 1000);
  }
  run->report.add(latency_row("pool-call", "pool: submission -> the provider runs", &to_call));
  run->report.add(latency_row("pool-start", "pool: last of 4 hosts joins -> job runs", &to_start));
  return absl::OkStatus();
}

// ---- growth

struct Work {
  double scheduler_us = 0, primary_us = 0, entries = 0;
};

absl::StatusOr<Work> work_so_far(Site& site, int primary) {
  ClusterStatus status;
  RETURN_IF_ERROR(status_of_call(client::cluster_status(site.admin().ctx(), &status)));
  if (status.leader_id != static_cast<uint64_t>(primary) + 1)
    return absl::AbortedError("the primary has changed while the pool was growing");
  return Work{cpu_us(site.cluster().scheduler(0).pid()),
              cpu_us(site.cluster().controller(primary).pid()),
              static_cast<double>(status.last_index)};
}

struct Growth {
  int hosts = 0;
  double wall_us = 0;
  Work per_host;
  double cpu_per_host_us() const { return per_host.scheduler_us + per_host.primary_us; }
};

// From the submission of an array with one task per host until all tasks run.
absl::StatusOr<Growth> grow_pool(Run* run, int hosts) {
  note(absl::StrCat("a pool grows from 0 to ", hosts, " hosts"));
  ASSIGN_OR_RETURN(const auto site, start_with_pool(run, hosts));
  std::vector<uint32_t> indices(hosts);
  std::iota(indices.begin(), indices.end(), 0);
  JobSpec spec = growth::sleep_job(1, growth::kDayS);
  spec.array = std::move(indices);
  ASSIGN_OR_RETURN(const int primary, site->primary());
  wait_idle(&site->cluster());
  ASSIGN_OR_RETURN(const Work before, work_so_far(*site, primary));
  const auto begin = Clock::now();
  RETURN_IF_ERROR(site->write(spec).status());
  RETURN_IF_ERROR(site->wait_for_records(growth::kRunning, hosts));
  const double wall_us = since_us(begin);
  ASSIGN_OR_RETURN(const Work after, work_so_far(*site, primary));
  RETURN_IF_ERROR(provider_calls_us(*site, hosts).status());
  return Growth{
      hosts,
      wall_us,
      {(after.scheduler_us - before.scheduler_us) / hosts,
       (after.primary_us - before.primary_us) / hosts, (after.entries - before.entries) / hosts}};
}

absl::Status measure_growth(Run* run) {
  const int fewest = run->settings.pick(25, 250, 250);
  std::optional<Growth> smallest;
  for (const int hosts : {fewest, 2 * fewest, 4 * fewest}) {
    ASSIGN_OR_RETURN(const Growth one, grow_pool(run, hosts));
    Row row{absl::StrCat("pool-growth-", hosts),
            absl::StrCat("pool: from 0 to ", hosts, " hosts, CPU time per host"),
            one.cpu_per_host_us() / 1000, "ms",
            absl::StrFormat("scheduler %s, primary %s, %.2f log entries; all jobs run after %s",
                            ms(one.per_host.scheduler_us), ms(one.per_host.primary_us),
                            one.per_host.entries, ms(one.wall_us))};
    if (smallest) {
      row.beside = absl::StrCat("with ", smallest->hosts, " hosts");
      row.ratio = one.cpu_per_host_us() / smallest->cpu_per_host_us();
    } else {
      smallest = one;
    }
    run->report.add(std::move(row));
  }
  return absl::OkStatus();
}

}  // namespace

void pools(Run* run) {
  if (!run->settings.wants({"pools"})) return;
  for (auto* part : {measure_latencies, measure_growth})
    if (const absl::Status status = part(run); !status.ok()) run->failed(status.ToString());
}

}  // namespace xce::bench
