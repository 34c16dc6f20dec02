#include "scheduler/policy/round/idle_check.h"

#include "scheduler/policy/round/idle_cluster.h"

namespace xce::sched {

bool IdleCheck::fits(const ClassKey& key) {
  if (failed_.count(&key) != 0 || limit_of(view_, key)) return false;
  const std::pair<NameId, uint64_t> place(key.queue, key.terms ? key.terms->number : 0);
  const auto known = groups_.find(place);
  if (known != groups_.end() && has_too_few_hosts(key, known->second)) return false;
  const Where where = view_.where(key, &looks_);
  if (fits_idle_cluster(view_, key, where, &looks_)) return true;
  failed_.insert(&key);
  if (known == groups_.end() && key.parts() == 0) groups_.emplace(place, groups_in(where));
  return false;
}

std::vector<IdleCheck::Group> IdleCheck::groups_in(const Where& where) {
  std::vector<Group> groups;
  std::map<uint32_t, std::map<decltype(HostSlot::kept), size_t>> numbers;  // by kind
  for (const auto& [name, host] : view_.hosts().hosts()) {
    if (!host.usable() || !where.allows(host)) continue;
    const auto [number, is_new] = numbers[host.kind].try_emplace(host.kept, groups.size());
    if (is_new) groups.push_back({&host});
    ++groups[number->second].hosts;
  }
  looks_ += view_.hosts().hosts().size();
  return groups;
}

bool IdleCheck::has_too_few_hosts(const ClassKey& key, const std::vector<Group>& groups) {
  const int64_t now_ms = view_.now_ms(), until_ms = later(now_ms, view_.duration_ms(key));
  size_t hosts = 0;
  for (const Group& group : groups) {
    ++looks_;
    const HostSlot& host = *group.example;
    if (host.excludes_if_idle(key.need, now_ms, until_ms)) continue;
    if (key.tasks_in(host.total, host.total, /*idle=*/true) != 0) hosts += group.hosts;
    if (hosts >= key.nodes) return false;
  }
  return true;
}

}  // namespace xce::sched
