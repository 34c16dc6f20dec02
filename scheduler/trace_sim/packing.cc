#include "scheduler/trace_sim/packing.h"

#include <algorithm>
#include <vector>

#include "absl/strings/str_cat.h"
#include "scheduler/policy/pass/pass.h"
#include "scheduler/policy/view/view.h"
#include "scheduler/trace_sim/random.h"

namespace xce::sched {
namespace {

double requested_gpus(const JobSpec& spec) {
  return gpu_amount(spec.gres) * spec.nodes + gpu_amount(spec.options->total_gpus) +
         gpu_amount(spec.options->task_gres) * std::max(spec.options->tasks, spec.nodes);
}

absl::StatusOr<std::vector<const TraceJob*>> draw_jobs(const Trace& trace, const Machine& machine,
                                                       double demand, uint64_t seed) {
  TraceRandom random(seed);
  std::vector<const TraceJob*> jobs;
  for (double left = demand * machine.gpus(); jobs.size() < kMaxPackedJobs;) {
    const TraceJob& job = trace.jobs[random.below(trace.jobs.size())];
    left -= requested_gpus(machine.spec_of(job));
    if (left < 0) return jobs;
    jobs.push_back(&job);
  }
  return absl::InvalidArgumentError(absl::StrCat("the trace has too few GPU jobs: ", kMaxPackedJobs,
                                                 " jobs do not fill the hosts"));
}

}  // namespace

absl::StatusOr<PackingResult> pack(const Trace& trace, const Machine& machine, double demand,
                                   uint64_t seed) {
  if (machine.gpus() == 0) return absl::InvalidArgumentError("the simulated hosts have no GPUs");
  const auto jobs = draw_jobs(trace, machine, demand, seed);
  if (!jobs.ok()) return jobs.status();
  View view;
  for (size_t i = 0; i < machine.hosts().size(); ++i) view.put_host(machine.record_of(i, true));
  PackingResult result;
  result.seed = seed;
  Index revision = 0;
  for (const TraceJob* const drawn : *jobs) {
    Job job;
    job.id = result.placed + result.dropped + 1;
    job.spec = machine.spec_of(*drawn);
    job.spec.time_limit_s = 0;
    job.submit_ms = job.eligible_ms = static_cast<int64_t>(job.id) * 1000;
    job.modify_index = ++revision;
    view.put_job(job);
    const Plan round = run_pass(&view, job.submit_ms);
    if (round.dispatches.empty()) {
      ++result.dropped;
      job.state = JobState::kKilled;
      job.end_ms = job.submit_ms;
    } else {
      ++result.placed;
      job.state = JobState::kRunning;
      job.attempt = job.starts = 1;
      job.start_ms = job.submit_ms;
      job.allocs = round.dispatches.front().allocs;
      result.gpus += requested_gpus(job.spec) / machine.gpus();
      result.cpus +=
          static_cast<double>(job.allocs.cpus()) / static_cast<double>(machine.cpu_units());
    }
    job.modify_index = ++revision;
    view.put_job(job);
  }
  return result;
}

}  // namespace xce::sched
