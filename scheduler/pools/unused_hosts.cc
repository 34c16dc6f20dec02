#include "scheduler/pools/unused_hosts.h"

#include <optional>
#include <vector>

#include "scheduler/policy/round/quotas.h"

namespace xce::sched {

HostOwner owner_of(const View& view, JobId job, const ClassKey& key) {
  HostOwner owner{job};
  view.each_holder(key, [&owner](const Holder& holder, const Quota& /*quota*/) {
    owner.holders.push_back(holder);
  });
  return owner;
}

void update_host_owners(View* view) {
  for (const auto& [name, entry] : view->pool_hosts().all()) {
    if (entry.host.instance_of_pool->stopping()) view->host_owners().erase(name);
    const auto owner = view->host_owners().find(name);
    const auto slot = view->hosts().hosts().find(name);
    if (owner == view->host_owners().end() || slot == view->hosts().hosts().end() ||
        slot->second.idle())
      continue;
    const auto& [id, hold] = *slot->second.holds.begin();
    if (hold.job != nullptr && id != owner->second.job)
      owner->second = owner_of(*view, id, hold.job->key);
  }
}

void UnusedHosts::note_start(const ClassKey& key) {
  view_.each_holder(key, [this](const Holder& holder, const Quota& quota) {
    if (is_limited(view_, holder, quota)) growing_.try_emplace(holder, quota);
  });
}

bool UnusedHosts::keep(const std::string& host, const HostOwner& owner) {
  if (growing_.empty()) return true;
  const std::optional<Alloc> all = view_.hosts().whole_host(host);
  if (!all) return true;
  JobUse whole = view_.usage().use_of({}, {*all});
  whole.jobs = 0;
  std::vector<Use*> sums;
  for (const Holder& holder : owner.holders) {
    const auto quota = growing_.find(holder);
    if (quota == growing_.end()) continue;
    Use& use = use_.try_emplace(holder, view_.running().of(holder)).first->second;
    if (!has_room_in_totals(view_, holder, quota->second, use, whole)) return false;
    sums.push_back(&use);
  }
  for (Use* const use : sums) use->add(whole, /*counts_hosts=*/true);
  return true;
}

}  // namespace xce::sched
