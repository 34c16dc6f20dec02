#include "scheduler/policy/view/unused_hosts.h"

#include <algorithm>
#include <utility>

namespace xce::sched {

void UnusedHosts::set_holders(const std::string& host, std::vector<Holder> holders) {
  if (holders.empty())
    holders_.erase(host);
  else
    holders_[host] = std::move(holders);
}

void UnusedHosts::count(const std::string& host, const JobUse& whole_host) {
  const auto holders = holders_.find(host);
  if (holders == holders_.end()) return;
  for (const Holder& holder : holders->second) {
    std::vector<Use>& sums = sums_[holder];
    Use next = sums.empty() ? Use() : sums.back();
    next.add(whole_host, /*counts_hosts=*/false);
    sums.push_back(std::move(next));
  }
}

const Sums& UnusedHosts::of(const Holder& holder, uint64_t job_hosts) const {
  static const auto* const kNone = new Sums;
  const auto sums = sums_.find(holder);
  const uint64_t hosts = std::max<uint64_t>(job_hosts, 1);
  if (sums == sums_.end() || sums->second.size() < hosts) return *kNone;
  return sums->second[sums->second.size() - hosts];
}

}  // namespace xce::sched
