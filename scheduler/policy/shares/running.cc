#include "scheduler/policy/shares/running.h"

#include <algorithm>

#include "model/types/host_choice.h"

namespace xce::sched {
namespace {

// Calls change(sum, amount) for each sum of the job.
template <typename Change>
void each_sum(Sums* sums, const Sums& job, const Change& change) {
  change(&sums->jobs, job.jobs);
  for (const auto member : {&Sums::cpus, &Sums::gpu_ppm, &Sums::memory_mb, &Sums::hosts})
    change(&(sums->*member), job.*member);
  for (size_t kind = 0; kind < Resources::kKinds; ++kind)
    change(&sums->reserved_s[kind], job.reserved_s[kind]);
  for (const auto& [name, ppm] : job.gres_ppm) change(&sums->gres_ppm[name], ppm);
}

}  // namespace

uint64_t Sums::ppm_of(std::string_view kind) const {
  uint64_t sum = 0;
  for (const auto& [name, ppm] : gres_ppm) sum += is_kind_of(name, kind) ? ppm : 0;
  return sum;
}

void Use::add(const JobUse& job, bool counts_hosts) {
  each_sum(this, job, [](auto* sum, auto amount) { *sum += amount; });
  for (size_t i = 0; counts_hosts && i < job.host_names.size(); ++i)
    ++jobs_by_host[job.host_names[i]];
}

void Use::subtract(const JobUse& job) {
  each_sum(this, job, [](auto* sum, auto amount) { *sum -= amount; });
  for (const std::string& name : job.host_names)
    if (const auto it = jobs_by_host.find(name); it != jobs_by_host.end() && --it->second == 0)
      jobs_by_host.erase(it);
}

uint64_t Use::distinct_hosts_with(const JobUse& job) const {
  if (job.host_names.empty()) return std::max<uint64_t>(jobs_by_host.size(), job.hosts);
  return jobs_by_host.size() +
         std::count_if(job.host_names.begin(), job.host_names.end(),
                       [this](const std::string& name) { return jobs_by_host.count(name) == 0; });
}

void Running::add(const Holder& holder, JobId id, const JobUse& job, bool counts_hosts) {
  Held& held = held_[holder];
  held.use.add(job, counts_hosts);
  held.jobs.insert(id);
}

void Running::subtract(const Holder& holder, JobId id, const JobUse& job) {
  const auto it = held_.find(holder);
  if (it == held_.end()) return;
  it->second.use.subtract(job);
  it->second.jobs.erase(id);
  if (it->second.use.jobs == 0) held_.erase(it);
}

const Running::Held& Running::held_by(const Holder& holder) const {
  static const auto* const kNothing = new Held;
  const auto it = held_.find(holder);
  return it == held_.end() ? *kNothing : it->second;
}

}  // namespace xce::sched
