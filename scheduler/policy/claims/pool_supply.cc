#include "scheduler/policy/claims/pool_supply.h"

#include <algorithm>
#include <cstdlib>
#include <set>
#include <utility>

#include "model/configuration/pool_rules.h"
#include "model/configuration/pool_spending.h"
#include "model/configuration/topology_check.h"
#include "model/types/host_names.h"

namespace xce::sched {
namespace {

bool is_name_taken(const View& view, const std::string& name) {
  const auto slot = view.hosts().hosts().find(name);
  return view.pool_hosts().find(name) != nullptr ||
         (slot != view.hosts().hosts().end() && (slot->second.joined || !slot->second.idle()));
}

// A new host's fault may pass, or be that of an image with which all further hosts would start.
bool is_booting(const View& view, const Host& host) {
  const Instance& instance = host.instance_of_pool;
  if (host.drained) return false;
  if (!instance.running() || host.state != HostState::kDrained || host.attrs.fault.empty()) {
    return instance.starting();
  }
  for (const Pool* const pool : view.rules().pools()) {
    if (pool->name != instance.pool) continue;
    const int64_t timeout_ms = int64_t{with_defaults(*pool).join_timeout_s} * 1000;
    return std::abs(view.now_ms() - instance.requested_ms) < timeout_ms;
  }
  return false;
}

}  // namespace

std::vector<PoolRoom> rooms_of_pools(const View& view, int64_t now_ms) {
  std::map<std::string, size_t> counts;
  for (const auto& [name, entry] : view.pool_hosts().all())
    ++counts[entry.host.instance_of_pool->pool];
  std::vector<PoolRoom> rooms;
  for (const Pool* const pool : view.rules().pools()) {
    PoolRoom& room = rooms.emplace_back();
    room.pool = with_defaults(*pool);
    const size_t count = counts[pool->name];
    const size_t most = std::min(pool->max_hosts, allowance_to_start(*pool, now_ms).hosts);
    if (count >= most || is_backing_off(pool->status, now_ms)) continue;
    const std::vector<std::string>& failed = pool->status.failed_hosts;
    std::set<std::string> is_failed(failed.begin(), failed.end());
    std::set<std::string> last;
    for (const std::string& name : view.rules().hosts_of_pool(pool->name)) {
      if (is_name_taken(view, name)) continue;
      if (is_failed.count(name) != 0)
        last.insert(name);
      else
        room.names.push_back(name);
    }
    room.sound_names = room.names.size();
    for (const std::string& name : failed)
      if (last.count(name) != 0) room.names.push_back(name);
    room.hosts = std::min(most - count, room.names.size());
  }
  std::stable_sort(rooms.begin(), rooms.end(), [](const PoolRoom& a, const PoolRoom& b) {
    return a.pool.price_micros < b.pool.price_micros;
  });
  return rooms;
}

std::vector<Host> booting_hosts(const View& view) {
  std::map<JobId, std::string> locations;
  for (const auto& [name, entry] : view.pool_hosts().all()) {
    const Instance& instance = entry.host.instance_of_pool;
    if (instance.for_job != 0 && instance.running()) {
      locations.try_emplace(instance.for_job, entry.host.location);
    }
  }
  std::vector<Host> hosts;
  for (const auto& [name, entry] : view.pool_hosts().all()) {
    if (!is_booting(view, entry.host)) continue;
    Host& host = hosts.emplace_back(entry.host);
    const auto location = locations.find(host.instance_of_pool->for_job);
    if (host.location.empty() && location != locations.end()) host.location = location->second;
  }
  return hosts;
}

void AssumedHosts::add(const Host& host) {
  names_.insert(host.attrs.name);
  view_.imagine_host(host);
}

void AssumedHosts::add(const Pool& pool, const std::string& name) {
  Host host;
  host.attrs = shape_of(pool, name);
  host.location = location_of(name);
  add(host);
}

void AssumedHosts::remove(const std::string& name) {
  if (names_.erase(name) != 0) view_.forget_imagined_host(name);
}

void AssumedHosts::clear() {
  for (const std::string& name : std::exchange(names_, {})) view_.forget_imagined_host(name);
}

const std::string& AssumedHosts::location_of(const std::string& name) {
  const Policy* const policy = locations_.empty() ? view_.rules().policy("topology") : nullptr;
  for (size_t i = 0; policy != nullptr && i < policy->topology->racks.size(); ++i) {
    const Rack& rack = policy->topology->racks[i];
    const absl::StatusOr<HostNames> names = HostNames::parse(rack.hosts);
    if (!names.ok()) continue;
    for (std::string& each : names->expand(kMaxTopologyHosts)) {
      locations_.emplace(std::move(each), rack.location);
    }
  }
  return locations_[name];
}

}  // namespace xce::sched
