#include "scheduler/policy/round/kept_quotas.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "scheduler/policy/placement/selector.h"

namespace xce::sched {
namespace {

// The limits that apply to the sum of the running jobs.
constexpr struct {
  QuotaField field;
  Resources::Kind resource;
} kSums[] = {{&Quota::max_running, Resources::kWall},
             {&Quota::max_cpus, Resources::kCpu},
             {&Quota::max_gpus, Resources::kGpu},
             {&Quota::max_hosts, Resources::kNode},
             {&Quota::max_memory_mb, Resources::kMemory}};

bool limits_a_sum(const Quota& quota) {
  return std::any_of(std::begin(kSums), std::end(kSums),
                     [&](const auto& sum) { return quota.*sum.field != 0; });
}

// Whether `job` exceeds a limit on a resource that it uses, when `others` are added.
bool exceeds_sum(const Quota& quota, const Resources& job, const Resources& others) {
  return std::any_of(std::begin(kSums), std::end(kSums), [&](const auto& sum) {
    return job[sum.resource] != 0 &&
           exceeds(quota, sum.field, saturating_add(job[sum.resource], others[sum.resource]));
  });
}

// What a job gets on these hosts, which can be more than it asks for. Without hosts: the least.
Resources resources_on(const View& view, const ClassKey& key, const std::vector<Share>& hosts) {
  if (hosts.empty()) return view.rules().least_resources(key);
  std::vector<Alloc> allocs;
  allocs.reserve(hosts.size());
  for (const Share& share : hosts)
    allocs.push_back(HostPool::alloc_of(key.of(share.tasks), *share.host));
  return view.rules().billing_weights(key.queue).of(allocs);
}

// Whether the end of running jobs lifts the limit.
bool passes_with_time(const Limit& limit) {
  return limit.why != Why::kQueueStopped && limit.why != Why::kReservation &&
         limit.of != Limit::kHosts && limit.of != Limit::kTime && limit.of != Limit::kJobSize &&
         limit.of != Limit::kBudget;
}

}  // namespace

void KeptQuotas::add(JobId id, const ClassKey& key, const Limit& limit) {
  if (looks_left_ == 0 || (limit && !passes_with_time(limit))) return;
  std::vector<Holder> holders;
  view_.each_holder(key, [&](const Holder& holder, const Quota& quota) {
    if (limits_a_sum(quota) && kept_.count(holder) == 0) holders.push_back(holder);
  });
  if (holders.empty() || !view_.is_overdue(id, now_ms_)) return;
  const Need* const licenses = key.licenses();
  if (licenses != nullptr && !view_.hosts().licenses().could_fit(*licenses)) return;
  looks_left_ -= std::min(looks_left_, view_.hosts().hosts().size());
  const Where where = view_.where(key);
  std::vector<Share> hosts = select_if_idle(view_.hosts(), key, where);
  if (hosts.empty()) return;
  if (key.shape() != nullptr && key.shape()->tasks == 0) {
    std::vector<Share> fewer = select_fewer(key, where, now_ms_, hosts, key.nodes);
    if (!fewer.empty()) hosts = std::move(fewer);
  }
  const Resources job = resources_on(view_, key, hosts);
  bool too_large = false;
  view_.each_holder(key, [&](const Holder&, const Quota& quota) {
    too_large = too_large || exceeds_sum(quota, job, {});
  });
  if (too_large) return;
  for (const Holder& holder : holders) kept_.emplace(holder, Kept{id, job, kept_.size()});
}

JobId KeptQuotas::blocker_of(JobId id, const ClassKey& key, const std::vector<Share>& hosts) const {
  if (kept_.empty()) return 0;
  const Resources job = resources_on(view_, key, hosts);
  const auto deferred = kept_before_.find(id);
  const size_t ahead = deferred != kept_before_.end() ? deferred->second : kept_.size();
  JobId blocker = 0;
  view_.each_holder(key, [&](const Holder& holder, const Quota& quota) {
    const auto kept = kept_.find(holder);
    if (kept == kept_.end() || kept->second.job == id || kept->second.number >= ahead) return;
    const Use use = view_.running().of(holder);
    Resources others = kept->second.resources;
    others[Resources::kWall] += use.jobs;
    others[Resources::kCpu] += use.cpus;
    others[Resources::kGpu] += use.gpus;
    others[Resources::kNode] += use.hosts;
    others[Resources::kMemory] += use.memory_mb;
    if (exceeds_sum(quota, job, others)) blocker = kept->second.job;
  });
  return blocker;
}

}  // namespace xce::sched
