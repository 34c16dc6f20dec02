#include "e2e/sim/fault_sim/system/pools.h"

#include <algorithm>

#include "e2e/sim/fault_sim/system/racks.h"
#include "model/configuration/pool_rules.h"
#include "model/fit/parts.h"

namespace xce::sim {
namespace {

std::string unsettled_hosts(const Scene& scene, const Pool& pool) {
  uint32_t hosts = 0;
  for (const auto& [name, host] : scene.state.hosts()) {
    const Instance& instance = host.instance_of_pool;
    if (instance.pool != pool.name) continue;
    ++hosts;
    if (host.location == kUnplannedRack)
      return absl::StrCat("host ", name, " is in the wrong rack");
    if (!instance.running()) return absl::StrCat("host ", name, " is ", name_of(instance.phase));
    if (host.state != HostState::kUp)
      return absl::StrCat("host ", name, " is ", name_of(host.state));
    const auto real = scene.history.instances.find(instance.key);
    if (real == scene.history.instances.end() || !real->second.exists())
      return absl::StrCat("host ", name, " has no instance");
    if (!real->second.notice.empty()) return absl::StrCat("host ", name, " has a notice");
  }
  const uint32_t wanted = std::min(pool.max_hosts, std::max(pool.min_hosts, pool.spares));
  if (hosts == wanted) return "";
  return absl::StrCat("pool ", pool.name, " has ", hosts, " hosts instead of ", wanted);
}

}  // namespace

bool may_be_pooled(const Setup& setup, const std::string& host) {
  if (setup.pools.empty()) return false;
  const int first = setup.adoptable_host != 0 ? setup.adoptable_host : setup.pools[0].first_host;
  for (int number = first; number <= setup.hosts; ++number)
    if (host == host_named(number)) return true;
  return false;
}

bool awaits_adoption(const Scene& scene, const std::string& host) {
  return may_be_pooled(scene.setup, host) && scene.pooled.count(host) == 0;
}

const PoolPlan& plan_of_pool(const Setup& setup, const std::string& name) {
  return setup.pools[0].name == name ? setup.pools[0] : setup.pools.at(1);
}

int first_pooled_host(const Scene& scene, const PoolPlan& plan) {
  const int before = plan.first_host - 1;
  const bool has_adopted =
      before == scene.setup.adoptable_host && scene.pooled.count(host_named(before)) != 0;
  return has_adopted ? before : plan.first_host;
}

// With racks, a pool at its maximum may hold hosts in the wrong racks for a job.
uint32_t final_maximum(const Scene& scene, const PoolPlan& plan) {
  const int first = first_pooled_host(scene, plan);
  return scene.setup.has(Feature::kRacks) ? plan.last_host - first + 1 : plan.max_hosts;
}

std::set<std::string> unusable_for(const Scene& scene, const JobSpec& spec,
                                   std::set<std::string> dead) {
  const JobSpec largest = fit::with_largest_part(spec);
  for (const PoolPlan& plan : scene.setup.pools) {
    const bool fits = std::max(largest.cpus, largest.options->min_cpus) <= plan.cpus &&
                      (plan.has_gpus || (largest.gres.empty() && spec.options->total_gpus.empty()));
    const int usable = fits ? static_cast<int>(final_maximum(scene, plan)) : 0;
    for (int number = first_pooled_host(scene, plan) + usable; number <= plan.last_host; ++number)
      dead.insert(host_named(number));
  }
  return dead;
}

const Pool* stored_pool(const Scene& scene, const std::string& name) {
  const auto found = scene.state.policies().find("pool " + name);
  return found == scene.state.policies().end() ? nullptr : &found->second.pool.get();
}

const Host* stored_host(const Scene& scene, const std::string& name) {
  const auto found = scene.state.hosts().find(name);
  return found == scene.state.hosts().end() ? nullptr : &found->second;
}

const Host* record_of_key(const Scene& scene, const std::string& key) {
  for (const auto& [name, host] : scene.state.hosts())
    if (host.instance_of_pool->key == key) return &host;
  return nullptr;
}

bool is_findable(const Scene& scene, const InstanceFacts& instance) {
  return std::any_of(scene.setup.pools.begin(), scene.setup.pools.end(), [&](const PoolPlan& plan) {
    const Pool* const pool = stored_pool(scene, plan.name);
    return pool != nullptr && key_prefix_of(*pool) == instance.key_prefix &&
           pool->settings == instance.settings;
  });
}

std::string unsettled_pool(const Scene& scene) {
  for (const PoolPlan& plan : scene.setup.pools) {
    const Pool* const pool = stored_pool(scene, plan.name);
    if (pool == nullptr || pool->max_hosts != final_maximum(scene, plan) ||
        pool->daily_limit_micros != 0)
      return absl::StrCat("pool ", plan.name, " lacks its final definition");
    if (std::string open = unsettled_hosts(scene, *pool); !open.empty()) return open;
  }
  for (const auto& [key, instance] : scene.history.instances)
    if (instance.exists() && is_findable(scene, instance) && record_of_key(scene, key) == nullptr)
      return absl::StrCat("instance ", key, " is left over");
  return "";
}

}  // namespace xce::sim
