// One step on many hosts, and many steps in one job.
#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "bench/growth_site.h"
#include "bench/rows_growth.h"
#include "common/base/status_macros.h"

namespace xce::bench::growth {
namespace {

constexpr char kOrdinaryUser[] = "tester";
constexpr int kStepHosts = 8;  // of a job with many steps

// Run::cluster() lifts the limits if the benchmark runs as root. Otherwise, it cannot change them.
absl::Status restore_default_limits(Site& site) {
  for (const char* whose : {"", "*"}) site.write(LimitControl{whose, {}, 0}).IgnoreError();
  std::vector<LimitUse> uses;
  RETURN_IF_ERROR(status_of_call(client::limits(site.admin().ctx(), "", &uses)));
  const auto is_limited = [](const LimitUse& use) { return use.limits.bytes != 0; };
  if (!uses.empty() && std::all_of(uses.begin(), uses.end(), is_limited)) return absl::OkStatus();
  return absl::InternalError("the default limits are not in force");
}

absl::StatusOr<double> backup_bytes(Site& site) {
  BackupPart start;
  RETURN_IF_ERROR(status_of_call(client::backup(site.admin().ctx(), {}, &start)));
  return static_cast<double>(start.total);
}

struct JobWithSteps {
  JobId id = 0;
  int steps = 0;
  double cpu_us = 0;  // of the daemons, while the steps ran
};

// The job keeps running. `others`: the number of jobs that already run.
absl::StatusOr<JobWithSteps> run_steps(Site& site, int steps, uint64_t others) {
  constexpr int kBatch = 2000;  // stays below the limit on a job's unfinished steps
  note(absl::StrCat(steps, " steps in one job"));
  ASSIGN_OR_RETURN(const JobId id, site.write(job_on_hosts(kStepHosts)));
  RETURN_IF_ERROR(site.wait_for_records(kRunning, others + 1));
  const double before_us = site.daemons_cpu_us();
  for (int done = 0; done < steps; done += kBatch) {
    RETURN_IF_ERROR(site.submit_many(std::min(kBatch, steps - done), [id](int i) {
      return srun_step(id, {SimulatedHosts::name(i % kStepHosts)}, StepShare::kNone, 0);
    }));
    RETURN_IF_ERROR(site.wait_for_records(kUnfinished, others + 1));
  }
  wait_idle(&site.cluster());
  return JobWithSteps{id, steps, site.daemons_cpu_us() - before_us};
}

absl::StatusOr<Cost> list_steps(Site& site, const JobWithSteps& job) {
  const auto has_every_step = [&job](const Site::Lines& lines) {
    int next = 0;
    for (const std::string& line : lines) {
      if (absl::StartsWith(line, absl::StrCat(job.id, "|")) ||
          absl::StartsWith(line, absl::StrCat(job.id, ".batch|")))
        continue;
      if (line != absl::StrCat(job.id, ".", next++, "|COMPLETED")) return false;
    }
    return next == job.steps;
  };
  return site.time_command({"sacct", "-nP", "-o", "JobID,State", "-j", absl::StrCat(job.id)}, 3,
                           has_every_step);
}

}  // namespace

absl::Status wide_step(Run* run) {
  if (!run->settings.wants({"wide-step"})) return absl::OkStatus();
  const int hosts = run->settings.pick(50, 10'000, 10'000);
  note(absl::StrCat("one step on ", hosts, " hosts"));
  ASSIGN_OR_RETURN(const auto site, Site::start(run, {3, hosts, 1}));
  RETURN_IF_ERROR(restore_default_limits(*site));
  const int64_t generation = site->admin().generation();
  ASSIGN_OR_RETURN(const JobId id, site->submit_as(kOrdinaryUser, job_on_hosts(hosts)));
  RETURN_IF_ERROR(site->wait_for_records(kRunning, 1));
  ASSIGN_OR_RETURN(const Job job, site->job(id));
  if (job.spec.user != kOrdinaryUser || job.allocs.size() != static_cast<size_t>(hosts))
    return absl::InternalError("the job has the wrong owner or the wrong number of hosts");
  const JobSpec step = srun_step(id, job.allocs.hosts(), StepShare::kWhole, kDayS);

  ASSIGN_OR_RETURN(const double before, backup_bytes(*site));
  const auto begin = Clock::now();
  RETURN_IF_ERROR(site->submit_as(kOrdinaryUser, step).status());
  const double accepted_us = since_us(begin);
  RETURN_IF_ERROR(site->wait_for_records(kRunning, 1 + hosts));  // the job, and one part per host
  const double running_us = since_us(begin);
  ASSIGN_OR_RETURN(const double after, backup_bytes(*site));
  if (after <= before) return absl::InternalError("the backup does not contain the step");

  const std::string what = absl::StrCat("step on ", hosts, " hosts: ");
  run->report.add({"wide-step", what + "submit -> all parts run", running_us / 1000, "ms",
                   absl::StrCat("accepted after ", ms(accepted_us), "; ",
                                site->admin().generation() - generation, " failovers")});
  run->report.add({"wide-step-bytes", what + "growth of the backup", after - before, "bytes"});
  return absl::OkStatus();
}

absl::Status many_steps(Run* run) {
  if (!run->settings.wants({"many-steps"})) return absl::OkStatus();
  const int steps = run->settings.pick(1000, 100'000, 100'000);
  ASSIGN_OR_RETURN(const auto site, Site::start(run, {1, kStepHosts, 3}));
  // The first 10,000 records that end are not archived, which would make the small job too cheap.
  RETURN_IF_ERROR(run_steps(*site, steps / 10, 0).status());
  ASSIGN_OR_RETURN(const JobWithSteps small, run_steps(*site, steps / 10, 1));
  ASSIGN_OR_RETURN(const JobWithSteps large, run_steps(*site, steps, 2));
  // By now, the steps of the small job are archived too, so both listings read from the disk.
  ASSIGN_OR_RETURN(const Cost small_list, list_steps(*site, small));
  ASSIGN_OR_RETURN(const Cost large_list, list_steps(*site, large));

  const std::string with = absl::StrCat(small.steps, " steps");
  run->report.add(ratio_row("many-steps",
                            absl::StrCat("sacct of ", steps, " steps: CPU time (p50)"),
                            large_list.cpu_us(), small_list.cpu_us(), with,
                            absl::StrCat("all listed in ", ms(large_list.wall_us), "; ",
                                         large_list.cpu_text(), "; one controller")));
  run->report.add(ratio_row("many-steps-run", "running those steps: CPU time", large.cpu_us,
                            small.cpu_us, with, "one controller and the scheduler"));
  return absl::OkStatus();
}

}  // namespace xce::bench::growth
