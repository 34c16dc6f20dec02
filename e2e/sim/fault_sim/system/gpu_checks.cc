#include "e2e/sim/fault_sim/system/gpu_checks.h"

#include <algorithm>
#include <string>
#include <vector>

#include "model/codes/devices.h"
#include "model/types/gpu_devices.h"
#include "model/types/gpu_fractions.h"

namespace xce::sim {
namespace {

// The part of the card that other jobs hold, and use now.
uint64_t ppm_of_others(const Scene& scene, JobId own, const std::string& host,
                       const std::string& card) {
  uint64_t sum = 0;
  for (const auto& [id, job] : scene.history.jobs) {
    const Job& record = job.record;
    const auto is_here = [&host](const Alloc& alloc) { return alloc.host == host; };
    if (id == own || !has_hosts(record.state) ||
        std::none_of(record.allocs.begin(), record.allocs.end(), is_here))
      continue;
    uint32_t most = 0;
    for (const Execution& other : job.attempts.rbegin()->second.executions)
      if (other.running() && other.gpus.count(card) != 0)
        most = std::max(most, other.gpus.at(card));
    sum += most;
  }
  return sum;
}

// Whether the card has had this trouble without a pause since that time.
bool has_failed_since(const Scene& scene, const std::string& card, uint64_t time,
                      Trouble::Kind kind = Trouble::kFailedGpu) {
  const auto faults = scene.troubles.find(kind, "", scene.world.now());
  return std::any_of(faults.begin(), faults.end(), [&](const Trouble* fault) {
    return fault->gpu == card && fault->from < time;
  });
}

void check_card(Scene& scene, const AttemptFacts& attempt, const Execution& execution,
                const std::string& assigned, const std::string& opened) {
  const auto broken = [&](const char* why) {
    scene.findings.broken(Rule::kGpus, attempt.name(), " starts on ", opened, why);
  };
  if (opened != assigned) broken(", which it was not assigned");
  if (has_failed_since(scene, opened, earlier(attempt.placed, kGpuNoticeTime)))
    broken(", although the worker knows that it has failed");
  if (!execution.is_step &&
      has_failed_since(scene, opened, earlier(attempt.placed, kGpuNoticeTime), Trouble::kWarnedGpu))
    broken(", although the worker has a warning about it");
  const uint64_t own_ppm = execution.gpus.at(opened);
  const uint64_t others_ppm = ppm_of_others(scene, attempt.job, execution.host, opened);
  if (own_ppm + others_ppm > kWholeDevicePpm) broken(", which other jobs are using");
  if (own_ppm < kWholeDevicePpm) scene.report.coverage.count(Situation::kGpuFraction);
  if (others_ppm != 0) scene.report.coverage.count(Situation::kSharedGpu);
}

}  // namespace

void note_gpus(AttemptFacts& attempt, const Job& job) {
  for (const Alloc& alloc : job.allocs)
    for (const Gres& gres : alloc.gres)
      for (const DeviceId& device : gres.devices) attempt.gpus[device.uuid] = alloc.host;
}

void check_opened_gpus(Scene& scene, const AttemptFacts& attempt, const Job& launched,
                       Execution& execution) {
  ComputeHost& host = *scene.hosts.at(execution.host);
  if (!execution.is_step && host.survivors_since() < attempt.placed)
    scene.findings.broken(Rule::kGpus, attempt.name(), " starts on ", execution.host,
                          " beside processes that cannot be killed");
  for (const Gres& gres : launched.allocs.front().gres) {
    for (size_t i = 0; i < gres.indices.size() && is_gpu(gres.name); ++i) {
      const std::string& opened = host.gpus().uuid_of(gres.indices[i]);
      execution.gpus[opened] = held_ppm(gres);
      check_card(scene, attempt, execution, device_at(gres, i).uuid, opened);
    }
  }
}

void check_failed_gpus(Scene& scene) {
  for (const auto& [name, host] : scene.state.hosts()) {
    const std::vector<GpuDevice>& gpus = host.attrs.hardware->gpus;
    if (std::all_of(gpus.begin(), gpus.end(), [](const auto& gpu) { return gpu.fault.empty(); }))
      continue;
    for (const Job* const job : scene.state.work_on(name)) {
      if (job->spec.step || job->state != JobState::kRunning || job->desired == Desired::kKill)
        continue;
      for (const Alloc& alloc : job->allocs) {
        const bool spared = job->spec.recovery->no_kill && name != job->allocs.front().host;
        if (alloc.host == name && !spared && faulty_gpu_in(alloc, host.attrs.hardware) != nullptr)
          scene.findings.broken(Rule::kGpus, "job ", job->id, " continues on a failed GPU of ",
                                name);
      }
    }
  }
}

void check_gpu_blame(Scene& scene, const AttemptFacts& attempt, const Attempt& recorded) {
  if (recorded.reason.is(code::kGpuFailed)) scene.report.coverage.count(Situation::kFailedGpu);
  const Execution* const script = attempt.script();
  if (recorded.state != JobState::kFailed || recorded.stop != StopCause::kNone ||
      script == nullptr || script->exit_code != kGpuFailedExitCode)
    return;
  for (const auto& [card, host] : attempt.gpus) {
    const std::vector<Silence> silences = scene.troubles.silences(host, script->ended);
    const bool could_report = std::none_of(silences.begin(), silences.end(),
                                           [](const auto& one) { return one.by_host; }) &&
                              !scene.troubles.disk_hung(host, script->ended);
    const bool spared = attempt.spec.recovery->no_kill && host != attempt.hosts.front();
    if (could_report && !spared && has_failed_since(scene, card, script->ended + 1))
      scene.findings.broken(Rule::kResult, attempt.name(), " is FAILED, but ", card, " has failed");
  }
}

bool had_failed_gpu(const Scene& scene, const AttemptFacts& attempt) {
  const auto faults = scene.troubles.find(Trouble::kFailedGpu, "", 0);
  return std::any_of(faults.begin(), faults.end(),
                     [&](const Trouble* fault) { return attempt.gpus.count(fault->gpu) != 0; });
}

}  // namespace xce::sim
