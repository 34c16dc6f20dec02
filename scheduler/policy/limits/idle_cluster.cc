#include "scheduler/policy/limits/idle_cluster.h"

#include <set>
#include <utility>
#include <vector>

namespace xce::sched {
namespace {

using OfferOf = std::function<Offer(const HostSlot&, const Demand&)>;

// Whether the job counts the same on any hosts that have room for it.
bool takes_any_hosts(const ClassKey& key, const Where& where) {
  return key.has_equal_shares() && !where.binds_racks(key) && !where.is_filtered() &&
         where.allowance() == nullptr && where.ways() == 1;
}

// The racks that reservations keep a job from having to itself.
std::set<uint32_t> reserved_racks(const View& view, const ClassKey& key, int64_t until_ms) {
  std::set<uint32_t> racks;
  if (!key.racks.exclusive) return racks;
  const Need vacancy = key.vacancy();
  for (const auto& [name, host] : view.hosts().hosts()) {
    if (host.usable() && host.excludes_if_idle(vacancy, view.now_ms(), until_ms)) {
      racks.insert(host.rack);
    }
  }
  return racks;
}

Selection first_hosts(const HostPool& pool, const ClassKey& key, const Where& where,
                      const OfferOf& offer_of, size_t* work) {
  Selection first;
  for (const auto& [name, host] : pool.hosts()) {
    ++*work;
    if (!host.usable() || !where.allows(host) || offer_of(host, key).tasks == 0) continue;
    first.hosts.push_back({&host, key.need.tasks});
    if (first.hosts.size() == key.nodes) return first;
  }
  return {};
}

}  // namespace

IdleFit fit_on(const IdleCluster& cluster, const View& view, const ClassKey& key,
               const Where& where, size_t* work) {
  if (key.licenses() != nullptr && !view.hosts().licenses().could_fit(*key.licenses())) return {};
  size_t ignored = 0;
  if (work == nullptr) work = &ignored;
  const int64_t now_ms = view.now_ms(), until_ms = later(now_ms, view.duration_ms(key));
  const std::set<uint32_t> reserved =
      cluster.has_reservations ? reserved_racks(view, key, until_ms) : std::set<uint32_t>();
  const OfferOf offer_of = [&](const HostSlot& host, const Demand& asks) -> Offer {
    if (where.network() != nullptr && reserved.count(host.rack) != 0) return {};
    uint32_t tasks = asks.tasks_in(host.total, host.total, true);
    if (cluster.has_reservations && !host.kept.empty()) {
      if (host.excludes_if_idle(asks.need, now_ms, until_ms)) return {};
      const auto is_unreserved = [&](uint32_t count) {
        return !host.excludes_if_idle(asks.of(count), now_ms, until_ms);
      };
      if (asks.shape() != nullptr) tasks = largest(tasks, is_unreserved);
    }
    return {&host, tasks, host.total.cpus, cluster.cost_of ? cluster.cost_of(host) : 0};
  };
  const auto select = [&](const Where& some) {
    if (!cluster.cost_of && takes_any_hosts(key, some)) {
      return first_hosts(view.hosts(), key, some, offer_of, work);
    }
    *work += view.hosts().hosts().size();
    Supply supply = each_host(view.hosts(), kNever, offer_of);
    supply.all_idle = true;
    supply.most_hosts = cluster.gives_fewest_hosts ? 1 : 0;
    return select_hosts(key, some, supply);
  };
  const Where limited = under_limits(view, key, where, nullptr, cluster.used);
  Selection found = select(limited);
  if (found.hosts.empty() && limited.is_filtered()) found = select(where);  // to name the limit
  if (found.hosts.empty()) return {};
  Limit limit = cluster.used ? limit_for(view, key, use_on(view, key, found.hosts), cluster.used)
                             : limit_on(view, key, &found.hosts);
  if (limit) return {{}, std::move(limit)};
  return {std::move(found), {}};
}

Selection hosts_if_idle(const View& view, const ClassKey& key, const Where& where, size_t* work) {
  return fit_on({{}, /*has_reservations=*/false}, view, key, where, work).hosts;
}

bool fits_idle_cluster(const View& view, const ClassKey& key, const Where& where, size_t* work) {
  return !limit_of(view, key) && !fit_on({}, view, key, where, work).hosts.hosts.empty();
}

Limit limit_if_idle(const View& view, const ClassKey& key, const Where& where) {
  if (!may_exceed_limits_on_hosts(view, key)) return {};
  IdleCluster cluster;
  cluster.has_reservations = cluster.gives_fewest_hosts = false;
  return fit_on(cluster, view, key, where, nullptr).limit;
}

}  // namespace xce::sched
