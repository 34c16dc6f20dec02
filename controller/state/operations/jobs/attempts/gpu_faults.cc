#include "controller/state/operations/jobs/attempts/gpu_faults.h"

#include <algorithm>
#include <csignal>  // pure: only for the numbers of signals
#include <set>
#include <string>
#include <utility>

#include "controller/state/operations/jobs/attempts/attempt_log.h"
#include "controller/state/operations/jobs/attempts/stopping.h"
#include "model/codes/devices.h"
#include "model/types/gpu_devices.h"
#include "model/types/gpu_fractions.h"

namespace xce::state {
namespace {

size_t longest_text(const Hardware& hardware) {
  size_t longest = std::max(hardware.architecture.size(), hardware.nvlink_domain.size());
  for (const GpuDevice& gpu : hardware.gpus)
    longest = std::max({longest, gpu.resource.size(), gpu.uuid.size(), gpu.pci_address.size(),
                        gpu.model.size(), gpu.fault.size(), gpu.warning.size()});
  for (const NetworkCard& card : hardware.network_cards)
    longest = std::max({longest, card.name.size(), card.kind.size(), card.pci_address.size()});
  return longest;
}

// The attempt ends as after a lost host, but with the GPU as its reason.
void fail_for_gpu(ApplyContext& context, Job& job, const std::string& host, const GpuDevice& gpu) {
  if (script_has_ended(job) && !job.attempts->unconfirmed) return;
  if (stop_cause(context.tables, job) != StopCause::kNone) return;
  fail_attempt(context, job, host);
  job.reason = code::kBeingKilledGpuFailed(gpu_label(gpu), host, gpu.fault);
  const bool ended = script_has_ended(job);
  edit_attempts(job, [&](AttemptLog& log) {  // end_script() keeps these
    if (ended) log.outcome = JobState::kLost;
    log.outcome_why = Why::kHostLost;
    log.outcome_reason = code::kGpuFailed(gpu_label(gpu), host, gpu.fault);
  });
}

// Of a --no-kill job, only the steps that have the GPU are stopped.
void continue_without(ApplyContext& context, Job& job, const Host& host, const GpuDevice& gpu) {
  const std::string& name = host.attrs.name;
  if (job.desired == Desired::kKill) return;
  job.reason = code::kContinuesWithoutGpu(gpu_label(gpu), name, gpu.fault);
  context.touch(job);
  for (const JobId id : context.tables.jobs.steps_of(job.id)) {
    Job& step = context.tables.jobs.at(id);
    if (!has_hosts(step.state) || step.desired == Desired::kKill ||
        step.allocs.front().host != name)
      continue;
    const GpuDevice* const own = faulty_gpu_in(step.allocs.front(), host.attrs.hardware);
    if (own == nullptr) continue;
    step.desired = Desired::kKill;
    step.kill_signal = SIGKILL;
    step.reason = code::kBeingKilledGpuFailed(gpu_label(*own), name, own->fault);
    edit_attempts(step, [&name](AttemptLog& log) {
      log.stop = StopCause::kHostLost;
      log.lost_host = name;
    });
    context.touch(step);
  }
}

void check_share(ApplyContext& context, Job& job, const Alloc& alloc, const Host& host) {
  const GpuDevice* const gpu = faulty_gpu_in(alloc, host.attrs.hardware);
  if (gpu == nullptr) return;
  if (job.spec.recovery->no_kill && alloc.host != job.allocs.front().host)
    continue_without(context, job, host, *gpu);
  else
    fail_for_gpu(context, job, host.attrs.name, *gpu);
}

}  // namespace

Result check_hardware(const Hardware& hardware) {
  if (hardware.gpus.size() > kMaxHostGpus || hardware.network_cards.size() > kMaxNetworkCards)
    return refuse(code::kHostHasTooManyDevices(kMaxHostGpus, kMaxNetworkCards));
  if (longest_text(hardware) > kMaxDeviceTextBytes)
    return refuse(code::kHostDeviceTextTooLong(kMaxDeviceTextBytes));
  std::set<uint32_t> numbers;
  std::set<std::string> uuids;
  for (const GpuDevice& gpu : hardware.gpus) {
    if (!numbers.insert(gpu.number).second || (!gpu.uuid.empty() && !uuids.insert(gpu.uuid).second))
      return refuse(code::kHostGpuRepeated(gpu.number));
  }
  for (const GpuDevice& gpu : hardware.gpus) {
    for (const uint32_t peer : gpu.peers)
      if (peer == gpu.number || numbers.count(peer) == 0)
        return refuse(code::kHostGpuPeerUnknown(gpu.number, peer));
  }
  return {};
}

void on_hardware(ApplyContext& context, Host& host) {
  const std::vector<GpuDevice>& gpus = host.attrs.hardware->gpus;
  const auto is_in_service = [](const GpuDevice& gpu) { return why_out_of_service(gpu).empty(); };
  if (std::all_of(gpus.begin(), gpus.end(), is_in_service)) return;
  withdraw_faulty_gpus(host.attrs.hardware, &host.attrs.gres);
  const IdSet held = context.tables.jobs.of_host(host.attrs.name);  // a copy: steps may end
  for (const JobId id : held) {
    Job& job = context.tables.jobs.at(id);
    if (job.spec.step || !has_hosts(job.state) || job.state == JobState::kStarting) continue;
    for (const Alloc& alloc : job.allocs)
      if (alloc.host == host.attrs.name) check_share(context, job, alloc, host);
  }
}

void check_gpus_at_start(ApplyContext& context, Job& job) {
  if (job.spec.step) return;
  for (const Alloc& alloc : job.allocs)
    if (!alloc.gres.empty())
      check_share(context, job, alloc, *context.tables.hosts.find(alloc.host));
}

}  // namespace xce::state
