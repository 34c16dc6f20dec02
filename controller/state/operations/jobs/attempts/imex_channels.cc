#include "controller/state/operations/jobs/attempts/imex_channels.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "model/codes/gpu_usage.h"
#include "model/types/host_choice.h"

namespace xce::state {
namespace {

constexpr int64_t kRetryMs = 5000;

struct Domain {
  std::vector<Alloc*> allocs;
  uint32_t channels = UINT32_MAX;  // that all of those hosts have
  std::set<uint32_t> held;
};
using Domains = std::map<std::string, Domain>;

bool has_gpus(const Alloc& alloc) {
  return std::any_of(alloc.gres.begin(), alloc.gres.end(),
                     [](const Gres& gres) { return is_kind_of(gres.name, "gpu"); });
}

// NCCL needs a channel wherever two ranks of a job on several hosts share a domain, even if both
// are on one host.
Domains spanned_domains(const Tables& tables, std::vector<Alloc>* allocs) {
  Domains domains;
  for (Alloc& alloc : *allocs) {
    const Hardware& hardware = tables.hosts.find(alloc.host)->attrs.hardware;
    if (hardware.nvlink_domain.empty() || hardware.imex_channels < 2 || !has_gpus(alloc)) continue;
    Domain& domain = domains[hardware.nvlink_domain];
    domain.allocs.push_back(&alloc);
    domain.channels = std::min(domain.channels, hardware.imex_channels);
  }
  if (tables.follows(rule::kImexForLoneHosts)) return domains;
  for (auto it = domains.begin(); it != domains.end();)
    it = it->second.allocs.size() < 2 ? domains.erase(it) : std::next(it);
  return domains;
}

// A host that no longer names its domain may still be in any of them.
void note_held(const HostTable& hosts, const Alloc& alloc, Domains* domains) {
  const Host* const host = hosts.find(alloc.host);
  if (host == nullptr || host->attrs.hardware->nvlink_domain.empty()) {
    for (auto& [name, domain] : *domains) domain.held.insert(alloc.imex_channel);
  } else if (const auto it = domains->find(host->attrs.hardware->nvlink_domain);
             it != domains->end()) {
    it->second.held.insert(alloc.imex_channel);
  }
}

// Channel 0 is the driver's default, and is never assigned. The search starts at a different
// channel for each attempt, so that processes left on a lost host rarely meet the next holder.
uint32_t free_channel(const Domain& domain, const Job& job) {
  const uint32_t usable = domain.channels - 1;
  for (uint32_t i = 0; i < usable; ++i) {
    const auto channel = static_cast<uint32_t>((job.id + job.attempt + i) % usable + 1);
    if (domain.held.count(channel) == 0) return channel;
  }
  return 0;
}

}  // namespace

bool choose_imex_channels(const Tables& tables, const Job& job, std::vector<Alloc>* allocs) {
  for (Alloc& alloc : *allocs) alloc.imex_channel = 0;
  if (allocs->size() < 2) return true;
  Domains domains = spanned_domains(tables, allocs);
  if (domains.empty()) return true;
  for (const JobId id : tables.jobs.monitored())  // includes every job on several hosts
    for (const Alloc& alloc : tables.jobs.find(id)->allocs)
      if (alloc.imex_channel != 0) note_held(tables.hosts, alloc, &domains);
  for (const auto& [name, domain] : domains) {
    const uint32_t channel = free_channel(domain, job);
    if (channel == 0) return false;
    for (Alloc* const alloc : domain.allocs) alloc->imex_channel = channel;
  }
  return true;
}

void await_imex_channel(ApplyContext& context, Job& job) {
  JobSpec spec = job.spec;
  JobOptions options = spec.options;
  options.begin_ms = std::max(options.begin_ms, context.now_ms + kRetryMs);
  spec.options = std::move(options);
  context.tables.jobs.set_spec(job, std::move(spec));
  job.why = Why::kResources;
  job.behind_others = false;
  job.reason = code::kWaitingForImexChannel();
  context.touch(job);
}

bool hides_wait_for_imex_channel(const Job& job, const PendReason& item) {
  return item.why == Why::kBegin && job.reason.is(code::kWaitingForImexChannel);
}

}  // namespace xce::state
