// A job that depends on many others.
#include <numeric>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "bench/growth_site.h"
#include "bench/rows_growth.h"
#include "common/base/status_macros.h"

namespace xce::bench::growth {
namespace {

// tasks: 0 for a single job.
JobSpec held_job(int tasks) {
  std::vector<uint32_t> indices(tasks);
  std::iota(indices.begin(), indices.end(), 0);
  JobSpec spec = sleep_job(1, 0);
  spec.hold = true;
  spec.array = std::move(indices);
  return spec;
}

absl::Status release_job(Site& site, JobId id, bool whole_array) {
  JobControl control;
  control.ids = {id};
  control.action = JobAction::kRelease;
  control.whole_array = whole_array;
  return site.write(control).status();
}

absl::Status expect_state(Site& site, JobId id, JobState state) {
  ASSIGN_OR_RETURN(const Job job, site.job(id));
  if (job.state == state) return absl::OkStatus();
  return absl::InternalError(absl::StrCat("the dependent job is ", name_of(job.state),
                                          ", but should be ", name_of(state)));
}

// The job lists each task of an array, and one more job that finishes last. Returns the daemons'
// CPU time from the job's submission to its end, which includes running the others.
absl::StatusOr<double> run_fan_in(Site& site, int others) {
  note(absl::StrCat("a job that depends on ", others, " others"));
  ASSIGN_OR_RETURN(const JobId array, site.write(held_job(others - 1)));
  ASSIGN_OR_RETURN(const JobId last, site.write(held_job(0)));
  JobSpec dependent = sleep_job(1, 0);
  for (int i = 0; i < others - 1; ++i)
    dependent.dependencies.push_back(Dependency{DependencyKind::kAfterOk, array + 1 + i});
  dependent.dependencies.push_back(Dependency{DependencyKind::kAfterOk, last});

  wait_idle(&site.cluster());
  const double before_us = site.daemons_cpu_us();
  ASSIGN_OR_RETURN(const JobId id, site.write(dependent));
  RETURN_IF_ERROR(release_job(site, array, /*whole_array=*/true));
  RETURN_IF_ERROR(site.wait_for_records(kUnfinished, 2));
  RETURN_IF_ERROR(expect_state(site, id, JobState::kPending));
  RETURN_IF_ERROR(release_job(site, last, /*whole_array=*/false));
  RETURN_IF_ERROR(site.wait_for_records(kUnfinished, 0));
  const double used_us = site.daemons_cpu_us() - before_us;
  RETURN_IF_ERROR(expect_state(site, id, JobState::kCompleted));
  return used_us;
}

}  // namespace

absl::Status fan_in(Run* run) {
  if (!run->settings.wants({"fan-in"})) return absl::OkStatus();
  const int others = run->settings.pick(2000, 50'000, 50'000);
  ASSIGN_OR_RETURN(const auto site, Site::start(run, {1, 20, 100}));
  // Archiving begins after 10,000 finished jobs. This lets both measurements include it.
  RETURN_IF_ERROR(run_fan_in(*site, run->settings.pick(10, 10'000, 10'000)).status());
  ASSIGN_OR_RETURN(const double small_us, run_fan_in(*site, others / 10));
  ASSIGN_OR_RETURN(const double large_us, run_fan_in(*site, others));
  run->report.add(ratio_row("fan-in", absl::StrCat("job with ", others, " dependencies: CPU time"),
                            large_us, small_us, absl::StrCat(others / 10, " dependencies"),
                            "one controller and the scheduler, until all jobs have completed"));
  return absl::OkStatus();
}

}  // namespace xce::bench::growth
