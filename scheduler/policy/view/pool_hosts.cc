#include "scheduler/policy/view/pool_hosts.h"

namespace xce::sched {

bool PoolHosts::put(const Host& host, uint32_t seen) {
  const std::string& name = host.attrs.name;
  const auto removed = removed_.find(name);
  if (removed != removed_.end() && host.modify_index < removed->second) return false;
  const auto known = hosts_.find(name);
  if (known != hosts_.end() && host.modify_index < known->second.host.modify_index) {
    known->second.seen = seen;
    return known->second.host.state != HostState::kGone;
  }
  if (!host.instance_of_pool.empty() || host.state == HostState::kGone)
    hosts_[name] = {host, seen};
  else if (known != hosts_.end())
    hosts_.erase(known);
  return true;
}

void PoolHosts::remove(const std::string& name, Index revision) {
  if (retaking_) removed_[name] = revision;
  hosts_.erase(name);
}

std::vector<std::string> PoolHosts::end_retake(uint32_t seen) {
  retaking_ = false;
  removed_.clear();
  std::vector<std::string> unseen;
  for (const auto& [name, entry] : hosts_)
    if (entry.seen != seen) unseen.push_back(name);
  for (const std::string& name : unseen) hosts_.erase(name);
  return unseen;
}

const Host* PoolHosts::find(const std::string& name) const {
  const auto it = hosts_.find(name);
  return it == hosts_.end() ? nullptr : &it->second.host;
}

}  // namespace xce::sched
