#include "slurm/display/attempt_rows.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "model/types/attempt_numbers.h"
#include "model/types/attempts.h"
#include "model/types/cpu_time.h"
#include "model/types/gpu_fractions.h"
#include "model/types/gpu_series.h"
#include "model/types/host_names.h"
#include "model/types/pauses.h"
#include "slurm/cluster_name.h"
#include "slurm/display/array_ids.h"
#include "submission/slurm/words.h"

namespace xce::slurm {
namespace {

// An attempt records only totals, so they are spread evenly. If its list of hosts was cut, the
// first host has that text as its name and the others have none.
std::vector<Alloc> allocs_of(const Attempt& attempt, uint32_t fraction_ppm) {
  constexpr uint32_t kMaxAttemptHosts = 100000;
  const uint32_t count = std::clamp(attempt.host_count, 1u, kMaxAttemptHosts);
  const auto names = HostNames::parse(attempt.hosts);
  std::vector<std::string> hosts;
  if (names.ok()) hosts = names->expand(count);
  if (hosts.size() != count) hosts = {attempt.hosts};
  hosts.resize(count);
  std::vector<Alloc> allocs(count);
  for (uint32_t i = 0; i < count; ++i) {
    allocs[i].host = std::move(hosts[i]);
    allocs[i].cpus = attempt.cpus / count + (i < attempt.cpus % count ? 1 : 0);
    allocs[i].memory_mb = attempt.memory_mb / count + (i < attempt.memory_mb % count ? 1 : 0);
    const uint32_t gpus = attempt.gpus / count + (i < attempt.gpus % count ? 1 : 0);
    if (gpus != 0) allocs[i].gres = {{"gpu", gpus, {}, fraction_ppm}};
  }
  return allocs;
}

// "1.50 GB".
std::string seff_size(uint64_t kb) {
  double size = static_cast<double>(kb) / 1024;
  const char* unit = "MGTP";
  for (; size >= 1024 && unit[1] != '\0'; ++unit) size /= 1024;
  return absl::StrFormat("%.2f %cB", size, *unit);
}

double percent_of(uint64_t part, uint64_t whole) {
  return whole == 0 ? 0 : 100.0 * static_cast<double>(part) / static_cast<double>(whole);
}

std::string gpu_efficiency(const Job& job, const Facts& facts) {
  const GpuUsage& usage = job.attempts->gpu_usage;
  const GpuTime time = total_of(usage);
  if (time.measured_ms == 0) return "";
  std::string out =
      absl::StrFormat("GPU Utilized: %s\nGPU Efficiency: %.2f%% of %s measured GPU-walltime\n",
                      long_duration(facts, static_cast<int64_t>(time.busy_ms / 1000)),
                      percent_of(time.busy_ms, time.measured_ms),
                      long_duration(facts, static_cast<int64_t>(time.measured_ms / 1000)));
  if (usage.peak_memory_mb != 0)
    absl::StrAppend(&out, "GPU Memory Utilized: ", seff_size(usage.peak_memory_mb * 1024),
                    " (peak of one GPU)\n");
  return out;
}

}  // namespace

std::vector<Job> earlier_attempts(const Job& job) {
  std::vector<Job> jobs;
  const uint32_t omitted = omitted_attempts(job);
  for (const Attempt& attempt : job.attempts->earlier) {
    Job then = job;
    then.attempt = attempt_id(attempt);
    then.starts = static_cast<uint16_t>(omitted + jobs.size() + (attempt.start_ms != 0 ? 1 : 0));
    then.allocs = allocs_of(attempt, fraction_ppm_in(job.spec.gres));
    then.eligible_ms = jobs.empty() ? job.submit_ms : jobs.back().end_ms;
    then.placed_ms = attempt.placed_ms;
    then.start_ms = attempt.start_ms;
    then.end_ms = attempt.end_ms;
    then.state = attempt.state;
    then.why = attempt.why;
    then.reason = attempt.reason;
    then.exit_code = attempt.exit_code;
    then.exit_signal = static_cast<uint8_t>(attempt.exit_signal);
    then.ended_by = 0;
    then.usage = attempt.usage;
    AttemptLog log;
    log.skipped_ids = attempt.skipped_ids;
    log.stop = attempt.stop;
    log.suspended_ms = attempt.suspended_ms;
    log.first_failure = attempt.first_failure;
    log.gpu_usage = attempt.gpu_usage;
    log.usage_has_steps = true;
    then.attempts = std::move(log);
    jobs.push_back(std::move(then));
  }
  return jobs;
}

bool is_step_of(const Job& record, const Job& job) {
  // Each restore adds kRestoreAttempts to a finished job's attempt.
  const Step& step = *record.spec.step;
  if (step.job != job.id || step.attempt > job.attempt) return false;
  return step.attempt == job.attempt ||
         ((job.attempt - step.attempt) % kRestoreAttempts == 0 && record.submit_ms >= job.start_ms);
}

Usage script_usage(const Job& job, const Usage& steps) {
  if (!job.attempts->usage_has_steps) return job.usage;
  if (!job.attempts->script_usage.empty()) return job.attempts->script_usage;
  Usage rest = job.usage;
  subtract_cpu_time(steps, &rest);
  if (steps.peak_memory_kb != 0) rest.peak_memory_kb = 0;  // unknown
  return rest;
}

Usage total_usage(const Job& job, const Usage& steps) {
  Usage total = job.usage;
  if (job.attempts->usage_has_steps) return total;
  add_cpu_time(steps, &total);
  total.peak_memory_kb = std::max(total.peak_memory_kb, steps.peak_memory_kb);
  return total;
}

std::string efficiency_report(const Job& job, const std::vector<Job>& records, const Facts& facts) {
  std::string out = absl::StrCat("Job ID: ", shown_id({job, "", &facts}), "\n");
  if (job.array_id != 0)
    absl::StrAppend(&out, "Array Job ID: ", job.array_id, "_", job.array_index, "\n");
  absl::StrAppend(&out, "Cluster: ", cluster_name(), "\nUser/Group: ", job.spec.user, "/",
                  group_text(job), "\nState: ", state_word(job));
  if (is_ended(job.state))
    absl::StrAppend(&out, " (exit code ", job.exit_signal != 0 ? 0 : job.exit_code, ")");
  const uint32_t nodes = nodes_of(job), cpus = cpus_of(job);
  absl::StrAppend(&out,
                  nodes == 1 && cpus == 1
                      ? "\nCores: 1\n"
                      : absl::StrCat("\nNodes: ", nodes, "\nCores per node: ", cpus / nodes, "\n"));
  if (is_waiting(job.state))
    return out + "Efficiency not available for jobs in the PENDING state.\n";

  Usage steps;
  std::map<uint32_t, uint64_t> step_memory_kb;  // by step, on all of its hosts
  for (const Job& record : records) {
    if (!is_step_of(record, job)) continue;
    steps.cpu_ms += record.usage->cpu_ms;
    steps.peak_memory_kb = std::max(steps.peak_memory_kb, record.usage->peak_memory_kb);
    step_memory_kb[record.spec.step->number] += record.usage->peak_memory_kb;
  }
  uint64_t memory_kb = script_usage(job, steps).peak_memory_kb;
  for (const auto& [number, kb] : step_memory_kb) memory_kb = std::max(memory_kb, kb);
  const uint64_t cpu_ms = total_usage(job, steps).cpu_ms, held_kb = memory_mb_of(job) * 1024;
  const int64_t end_ms = job.end_ms != 0 ? job.end_ms : facts.now_ms;
  const int64_t ran_ms = end_ms - job.start_ms - paused_s(job, end_ms) * 1000;
  const uint64_t wall_ms = job.start_ms == 0 ? 0 : std::max<int64_t>(ran_ms, 0);
  const int64_t wall_s = elapsed_s(job, facts.now_ms);
  absl::StrAppendFormat(
      &out,
      "CPU Utilized: %s\nCPU Efficiency: %.2f%% of %s core-walltime\nJob Wall-clock time: %s\n"
      "Memory Utilized: %s\nMemory Efficiency: %.2f%% of %s\n",
      long_duration(facts, static_cast<int64_t>(cpu_ms / 1000)), percent_of(cpu_ms, wall_ms * cpus),
      long_duration(facts, wall_s * cpus), long_duration(facts, wall_s), seff_size(memory_kb),
      percent_of(memory_kb, held_kb), seff_size(held_kb));
  out += gpu_efficiency(job, facts);
  if (!is_ended(job.state))
    out += "WARNING: Efficiency statistics may be misleading for RUNNING jobs.\n";
  return out;
}

}  // namespace xce::slurm
