#include "scheduler/pools/unused_hosts.h"

#include <optional>
#include <vector>

#include "model/configuration/pool_records.h"
#include "scheduler/policy/limits/quotas.h"

namespace xce::sched {

void UnusedHosts::note_start(const ClassKey& key) {
  view_.each_holder(key, [this](const Holder& holder, const Quota& quota) {
    if (is_limited(view_, holder, quota)) growing_.try_emplace(holder, quota);
  });
}

bool UnusedHosts::keep(const std::string& host, const Instance& instance) {
  if (growing_.empty()) return true;
  const std::optional<Alloc> all = view_.hosts().whole_host(host);
  if (!all) return true;
  JobUse whole = view_.usage().use_of({}, {*all});
  whole.jobs = 0;
  std::vector<Holder> holders;
  view_.each_holder(
      view_.class_of(owner_spec_of(instance), /*heard=*/true),
      [&holders](const Holder& holder, const Quota& /*quota*/) { holders.push_back(holder); });
  std::vector<Use*> sums;
  for (const Holder& holder : holders) {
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
