#include "scheduler/policy/round/idle_cluster.h"

#include <cstdint>

#include "scheduler/policy/placement/selector.h"

namespace xce::sched {
namespace {

bool has_too_few_licenses(const View& view, const ClassKey& key) {
  return key.licenses() != nullptr && !view.hosts().licenses().could_fit(*key.licenses());
}

}  // namespace

std::vector<Share> hosts_on_idle_cluster(const View& view, const ClassKey& key, const Where& where,
                                         const UseOfHolder& used, size_t* looks) {
  if (has_too_few_licenses(view, key)) return {};
  *looks += view.hosts().hosts().size();
  std::vector<Share> hosts =
      select_if_unreserved(view.hosts(), key, under_limits(view, key, where, nullptr, used),
                           view.now_ms(), view.duration_ms(key));
  if (!hosts.empty() && limit_for(view, key, use_on(view, key, hosts), used)) hosts.clear();
  return hosts;
}

bool fits_idle_cluster(const View& view, const ClassKey& key, const Where& where, size_t* looks) {
  if (has_too_few_licenses(view, key) || limit_of(view, key)) return false;
  const Where allowed = under_limits(view, key, where, nullptr);
  if (!key.has_equal_shares() || allowed.binds_racks(key) || allowed.allowance() != nullptr ||
      allowed.ways() != 1) {
    return !hosts_on_idle_cluster(view, key, where, {}, looks).empty();
  }
  // Any hosts will do, so the first ones are enough.
  const int64_t now_ms = view.now_ms(), duration_ms = view.duration_ms(key);
  uint32_t hosts = 0;
  for (const auto& [name, host] : view.hosts().hosts()) {
    ++*looks;
    const bool suits = host.usable() && allowed.allows(host) && host.could_fit(key.need) &&
                       unreserved_ms(host, key.need, now_ms, duration_ms) == now_ms;
    hosts += suits ? 1 : 0;
    if (hosts == key.nodes) return true;
  }
  return false;
}

}  // namespace xce::sched
