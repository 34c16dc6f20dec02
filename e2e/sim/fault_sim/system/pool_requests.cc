// An administrator's requests about pools and their hosts. Other users send them too.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "e2e/sim/fault_sim/system/pools.h"
#include "e2e/sim/fault_sim/system/requests.h"

namespace xce::sim {
namespace {

constexpr uint64_t kWaitForEmptyPool = 10 * kSecond;

std::string host_range(int first, int last) { return absl::StrCat("n[", first, "-", last, "]"); }

std::string all_names_of(const Scene& scene, const PoolPlan& plan) {
  return host_range(first_pooled_host(scene, plan), plan.last_host);
}

// As it is stored, or else as it was planned.
Pool definition_of(const Scene& scene, const PoolPlan& plan) {
  if (const Pool* const stored = stored_pool(scene, plan.name)) return *stored;
  Pool pool;
  pool.name = plan.name;
  pool.provider = "simulated";
  pool.settings = {"region=north"};
  pool.hosts = all_names_of(scene, plan);
  pool.cpus = plan.cpus;
  pool.memory_mb = kHostMemoryMb;
  if (plan.has_gpus) pool.gres = {{"gpu", kHostGpus}};
  pool.min_hosts = plan.min_hosts;
  pool.max_hosts = plan.max_hosts;
  pool.spares = plan.spares;
  pool.idle_s = plan.idle_s;
  pool.join_timeout_s = plan.join_timeout_s;
  pool.provider_timeout_s = plan.provider_timeout_s;
  pool.list_delay_s = plan.list_delay_s;
  pool.price_micros = plan.price_micros;
  pool.daily_limit_micros = plan.price_micros * plan.paid_host_s / 3600;
  return pool;
}

void set_maximum(uint32_t max_hosts, Pool* pool) {
  pool->max_hosts = max_hosts;
  pool->min_hosts = std::min(pool->min_hosts, max_hosts);
}

std::string send_as_admin(Caller& caller, const Op& op, const std::string& text) {
  const int status = caller.write(op);
  if (status >= 0 && !caller.is_admin())
    caller.scene.findings.broken(Rule::kPermission, caller.client.who().user, " could ", text);
  return with_outcome(text, status);
}

// As `xce pool` or `xce config apply` does.
std::string store_pool(Caller& caller, const Pool& pool, bool remove, const std::string& text) {
  if (caller.random.one_in(3)) {
    ConfigChange change;
    (remove ? change.remove : change.put).pools = {pool};
    return send_as_admin(caller, change, text + " in a configuration");
  }
  PolicyControl control;
  control.complete = control.with_resource_limits = true;
  control.remove = remove;
  control.policy.kind = PolicyKind::kPool;
  control.policy.pool = pool;
  return send_as_admin(caller, control, text);
}

std::string modify_pool(Caller& caller, const PoolPlan& plan) {
  const auto between = [&](uint32_t low, uint32_t high) {
    return static_cast<uint32_t>(caller.random.between(low, high));
  };
  Pool pool = definition_of(caller.scene, plan);
  const uint32_t names = plan.last_host - plan.first_host + 1;
  std::string text;
  switch (caller.random.below(10)) {
    case 0: text = absl::StrCat("min=", pool.min_hosts = between(0, pool.max_hosts)); break;
    case 1: text = absl::StrCat("spares=", pool.spares = between(0, 2)); break;
    case 2: text = absl::StrCat("price=", pool.price_micros = between(0, 100'000'000)); break;
    case 3: text = absl::StrCat("list-delay=", pool.list_delay_s = between(1, 6)); break;
    case 4: text = pool.settings[0] = absl::StrCat("region=", between(1, 9)); break;
    case 6:
      pool.daily_limit_micros =
          between(0, 1) * (pool.status.cost_micros + pool.price_micros * between(10, 100) / 3600);
      text = absl::StrCat("daily-limit=", pool.daily_limit_micros);
      break;
    case 5:
      set_maximum(between(1, names), &pool);
      pool.hosts =
          host_range(plan.first_host, plan.first_host + static_cast<int>(pool.max_hosts) - 1);
      text = absl::StrCat("max=", pool.max_hosts, " hosts=", pool.hosts);
      break;
    default:
      set_maximum(between(0, names), &pool);
      pool.hosts = all_names_of(caller.scene, plan);
      text = absl::StrCat("max=", pool.max_hosts);
  }
  return store_pool(caller, pool, false, absl::StrCat("set pool ", pool.name, " to ", text));
}

// Usually the administrator empties the pool first, and adds it again afterwards.
std::string remove_pool(Caller& caller, const PoolPlan& plan) {
  Scene& scene = caller.scene;
  const auto store = [&](const Pool& pool, bool remove, const char* verb) {
    return store_pool(caller, pool, remove, absl::StrCat(verb, " pool ", plan.name));
  };
  Pool pool = definition_of(scene, plan);
  if (!caller.is_admin() || caller.random.one_in(4)) return store(pool, true, "remove");
  set_maximum(0, &pool);
  std::string text = store(pool, false, "empty");
  const uint64_t until = scene.world.now() + kWaitForEmptyPool;
  while (definition_of(scene, plan).status.hosts != 0 && scene.world.now() < until &&
         !Process::current()->ending())
    Process::sleep(200 * kMs);
  if (scene.peace) return text;
  absl::StrAppend(&text, "; ", store(pool, true, "remove"));
  Process::sleep(caller.random.below(kSecond));
  if (scene.peace) return text;
  pool = definition_of(scene, plan);
  pool.hosts = all_names_of(scene, plan);
  set_maximum(plan.max_hosts, &pool);
  return absl::StrCat(text, "; ", store(pool, false, "restore"));
}

std::string send_change(Caller& caller, InstanceChange change) {
  const std::string text = absl::StrCat(name_of(change.action), " ", change.host);
  return send_as_admin(caller, PoolControl{0, {std::move(change)}}, text);
}

std::string adopt_ordinary_host(Caller& caller, const std::string& host) {
  const PoolPlan& plan = caller.scene.setup.pools[0];
  Pool pool = definition_of(caller.scene, plan);
  pool.hosts = host_range(caller.scene.setup.adoptable_host, plan.last_host);
  if (caller.random.one_in(2)) pool.max_hosts = plan.max_hosts + 1;
  std::string text = store_pool(
      caller, pool, false,
      absl::StrCat("set pool ", pool.name, " to max=", pool.max_hosts, " hosts=", pool.hosts));
  if (caller.scene.peace) return text;
  return absl::StrCat(text, "; ", send_change(caller, {InstanceAction::kAdopt, host, pool.name}));
}

// A stopping host whose instance has ended, or was never created.
std::string host_to_forget(const Scene& scene) {
  for (const auto& [name, host] : scene.state.hosts()) {
    const auto instance = scene.history.instances.find(host.instance_of_pool->key);
    if (host.instance_of_pool->stopping() &&
        (instance == scene.history.instances.end() || !instance->second.exists()))
      return name;
  }
  return "";
}

std::string control_pool_host(Caller& caller) {
  const Scene& scene = caller.scene;
  Random& random = caller.random;
  if (const std::string gone = host_to_forget(scene); !gone.empty())
    return send_change(caller, {InstanceAction::kForget, gone});
  const std::string own = host_named(scene.setup.adoptable_host);
  if (awaits_adoption(scene, own) && stored_host(scene, own) != nullptr && random.one_in(3))
    return adopt_ordinary_host(caller, own);
  std::string host = host_named(static_cast<int>(random.between(1, scene.setup.hosts)));
  const Job* const job = scene.state.job(caller.job);
  if (job != nullptr && !job->allocs.empty())
    host = job->allocs[random.below(job->allocs.size())].host;
  InstanceChange change{random.one_in(2) ? InstanceAction::kDrain : InstanceAction::kNotice, host};
  if (change.action == InstanceAction::kNotice && random.one_in(2)) change.reason = "maintenance";
  return send_change(caller, std::move(change));
}

}  // namespace

std::string send_pool_request(Caller& caller, EventKind kind) {
  if (kind == EventKind::kPoolHost) return control_pool_host(caller);
  const std::vector<PoolPlan>& pools = caller.scene.setup.pools;
  const PoolPlan& plan = pools[caller.random.below(pools.size())];
  return caller.random.one_in(5) ? remove_pool(caller, plan) : modify_pool(caller, plan);
}

// A change ends a pool's back-off, so a pool that is as it should be is left alone.
void define_pools(Caller& caller) {
  const Scene& scene = caller.scene;
  for (const PoolPlan& plan : scene.setup.pools) {
    Pool pool = definition_of(scene, plan);
    const uint32_t maximum = scene.peace ? final_maximum(scene, plan) : plan.max_hosts;
    const std::string names = all_names_of(scene, plan);
    if (stored_pool(scene, plan.name) != nullptr && pool.max_hosts == maximum &&
        pool.hosts == names && (!scene.peace || pool.daily_limit_micros == 0))
      continue;
    if (scene.peace) pool.daily_limit_micros = 0;
    pool.hosts = names;
    set_maximum(maximum, &pool);
    store_pool(caller, pool, false, "define a pool");
  }
}

}  // namespace xce::sim
