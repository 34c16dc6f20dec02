#include "e2e/sim/fault_sim/system/gpu_usage_checks.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "model/codes/gpu_usage.h"
#include "model/types/gpu_series.h"

namespace xce::sim {
namespace {

constexpr uint64_t kTurn = 3 * kSecond;  // shorter than kIdleGpuWarnS

// Only the first deserves a warning.
enum class Pattern { kIdle, kLastHostWorks, kLastHostUnknown, kHostsTakeTurns, kCount };

Pattern pattern_of(JobId job) {
  return static_cast<Pattern>(job % static_cast<JobId>(Pattern::kCount));
}

int percent_of(const Job& job, size_t place, uint64_t now) {
  const bool last = place + 1 == job.allocs.size();
  switch (pattern_of(job.id)) {
    case Pattern::kLastHostWorks: return last ? 1 : 0;
    case Pattern::kLastHostUnknown: return last ? -1 : 0;
    case Pattern::kHostsTakeTurns:
      return now / kTurn % std::max<size_t>(job.allocs.size(), 2) == place ? 90 : 0;
    default: return 0;
  }
}

// A host's clock may run 10% fast or slow.
bool has_run_for(const AttemptFacts& attempt, uint64_t now, uint32_t seconds) {
  return now - attempt.placed >= seconds * kSecond / 11 * 10;
}

}  // namespace

void GpuUsageChecks::equip(ComputeHost::Options* host) {
  host->gpu_percents = [this, name = host->attrs.name] { return percents_on(name); };
  if (!has_domain()) return;
  Hardware hardware = host->attrs.hardware;
  hardware.nvlink_domain = "nvl";
  hardware.imex_channels = scene_.setup.hosts % 4 == 0 ? 2 : 3;
  host->attrs.hardware = std::move(hardware);
}

std::vector<int> GpuUsageChecks::percents_on(const std::string& host) const {
  std::vector<int> percents(kHostGpus);
  for (const Job* const job : scene_.state.work_on(host)) {
    for (size_t place = 0; place < job->allocs.size() && !job->spec.step; ++place) {
      if (job->allocs[place].host != host) continue;
      const int percent = percent_of(*job, place, scene_.world.now());
      for (const Gres& gres : job->allocs[place].gres)
        for (const uint32_t number : gres.indices)
          if (percent != 0 && number < percents.size()) percents[number] = percent;
    }
  }
  return percents;
}

void GpuUsageChecks::applied(const state::Applied& applied) {
  for (const Event& event : applied.events) {
    const auto* const job = std::get_if<Job>(&event);
    if (job == nullptr || job->allocs.empty()) continue;
    if (job->spec.step) {
      check_step_channel(*job);
      continue;
    }
    if (has_hosts(job->state)) check_channel(*job);
    const auto facts = scene_.history.jobs.find(job->id);
    AttemptFacts* const attempt =
        facts == scene_.history.jobs.end() ? nullptr : facts->second.open_attempt();
    if (attempt == nullptr || attempt->number != job->attempt) continue;
    check_usage(*job, *attempt);
    check_idleness(*job, *attempt);
  }
}

void GpuUsageChecks::check_usage(const Job& job, const AttemptFacts& attempt) {
  const uint64_t measured_ms = total_of(job.attempts->gpu_usage).measured_ms;
  // The record of a --no-kill job no longer lists the GPUs of its lost hosts.
  const uint64_t held_ms = (scene_.world.now() - attempt.placed) / kMs * attempt.gpus.size();
  if (measured_ms > held_ms * 11 / 10)
    scene_.findings.broken(Rule::kGpuUsage, attempt.name(), " has ", measured_ms,
                           " ms of GPU time, but held only ", held_ms);
  if (measured_ms != 0 && is_ended(job.state)) scene_.report.coverage.count(Situation::kGpuUsage);
}

void GpuUsageChecks::check_idleness(const Job& job, AttemptFacts& attempt) {
  const bool ends = job.reason.is(code::kEndedForIdleGpus);
  if (!ends && job.attempts->gpu_usage->warned_ms == 0) return;
  const uint64_t now = scene_.world.now();
  if (pattern_of(job.id) != Pattern::kIdle ||
      !has_run_for(attempt, now, ends ? kIdleGpuEndS : kIdleGpuWarnS))
    scene_.findings.broken(Rule::kIdleGpus, attempt.name(), ends ? " is ended" : " is warned",
                           ", but its GPUs were not known to be idle for that long");
  if (!ends || attempt.cancelled != 0) return;
  attempt.cancelled = now;  // the other rules treat it as any cancellation
  scene_.report.coverage.count(Situation::kIdleGpus);
}

void GpuUsageChecks::check_channel(const Job& job) {
  const uint32_t channel = job.allocs.back().imex_channel;  // a first part has no GPUs
  const bool needs_one = has_domain() && job.allocs.size() > 1 && !job.allocs.back().gres.empty();
  const auto differs = [channel](const Alloc& alloc) {
    return alloc.imex_channel != (alloc.gres.empty() ? 0 : channel);
  };
  if ((needs_one && channel == 0) || std::any_of(job.allocs.begin(), job.allocs.end(), differs))
    scene_.findings.broken(Rule::kImex, "job ", job.id, " lacks one channel for all its hosts");
  if (channel == 0) return;
  for (const auto& [name, host] : scene_.hosts)
    for (const Job* const other : scene_.state.work_on(name))
      if (other->id != job.id && !other->spec.step && other->allocs.back().imex_channel == channel)
        scene_.findings.broken(Rule::kImex, "jobs ", job.id, " and ", other->id,
                               " both hold channel ", channel);
}

void GpuUsageChecks::check_step_channel(const Job& step) {
  const Job* const job = scene_.state.job(step.spec.step->job);
  const auto differs = [&own = step.allocs.front()](const Alloc& alloc) {
    return alloc.host == own.host && alloc.imex_channel != own.imex_channel;
  };
  if (job != nullptr && job->attempt == step.spec.step->attempt &&
      std::any_of(job->allocs.begin(), job->allocs.end(), differs))
    scene_.findings.broken(Rule::kImex, "step ", step.id, " lacks the channel of job ", job->id);
}

}  // namespace xce::sim
