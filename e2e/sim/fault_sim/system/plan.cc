#include "e2e/sim/fault_sim/system/plan.h"

#include <algorithm>
#include <iterator>

#include "absl/strings/str_cat.h"

namespace xce::sim {
namespace {

struct KindInfo {
  const char* name;
  EventGroup group;
  uint64_t weight;
};
#define XCE_KIND_INFO(kind, name, group, weight) {name, EventGroup::group, weight},
constexpr KindInfo kKindInfos[] = {XCE_EVENT_KINDS(XCE_KIND_INFO)};
#undef XCE_KIND_INFO

const KindInfo& info_of(EventKind kind) { return kKindInfos[static_cast<size_t>(kind)]; }

constexpr uint64_t kPlanStart = 1500 * kMs;  // the cluster is set up by then

void add_focus(Random& random, Setup* setup) {
  if (random.one_in(5)) {
    setup->focus = Focus::kGpus;
    setup->cpus = 4;
    if (!random.one_in(3)) setup->kinds.push_back(EventKind::kGpuFault);
  } else if (random.one_in(8)) {
    setup->focus = Focus::kQos;
    setup->features |= 1U << static_cast<int>(Feature::kAccounts);
  }
}

Setup make_setup(Random& random) {
  Setup setup;
  setup.controllers = random.one_in(6) ? 1 : random.one_in(20) ? 5 : 3;
  setup.hosts = random.one_in(40) ? 16 : static_cast<int>(random.between(2, 5));
  setup.schedulers = random.one_in(3) ? 2 : 1;
  setup.cpus = static_cast<uint32_t>(random.between(1, 4));
  // Most runs shorten the timeouts, so that they expire within a short run.
  const bool defaults = random.one_in(4);
  setup.lease_ms = defaults ? 30'000 : static_cast<uint32_t>(random.between(5000, 9000));
  setup.host_grace_ms = defaults ? 10'000 : random.between(4000, 5000);
  setup.host_timeout_ms = defaults ? 45'000 : random.between(6000, 12'000);
  setup.mass_silence_timeout_ms = setup.host_timeout_ms + 20'000;
  setup.longest_fault = (random.one_in(3) ? 60 : random.one_in(3) ? 6 : 30) * kSecond;
  setup.spare_connections = random.one_in(4);
  setup.fencing = random.one_in(5);
  setup.filter = random.one_in(3);
  setup.prolog = random.one_in(4);
  setup.diskless = !random.one_in(4);
  setup.watcher = random.one_in(2);
  setup.conservative_backfill = random.one_in(4);
  setup.fair_share = random.one_in(4);
  setup.features = static_cast<uint32_t>(random.next());
  setup.features |= static_cast<uint32_t>(random.next());  // three quarters of them
  setup.prolog_at_placement = setup.features % 5 < 3;
  for (size_t kind = 0; !needs_pools(static_cast<EventKind>(kind)); ++kind)
    if (kind == 0 || random.below(5) < 2) setup.kinds.push_back(static_cast<EventKind>(kind));
  add_focus(random, &setup);
  return setup;
}

PoolPlan make_pool(Random& random, const Setup& setup, int first_host, int last_host) {
  const auto between = [&](uint32_t low, uint32_t high) {
    return static_cast<uint32_t>(random.between(low, high));
  };
  const uint32_t names = last_host - first_host + 1;
  PoolPlan pool{setup.pools.empty() ? "large" : "small", first_host, last_host};
  pool.cpus = setup.pools.empty() ? setup.cpus : between(1, setup.cpus);
  pool.has_gpus = setup.pools.empty() || random.one_in(2);
  pool.max_hosts = random.one_in(2) ? names : between(1, names);
  pool.min_hosts = random.one_in(3) ? between(0, pool.max_hosts) : 0;
  pool.spares = random.one_in(3) ? between(1, 2) : 0;
  pool.idle_s = between(1, 6);
  pool.join_timeout_s = between(6, 12);
  pool.provider_timeout_s = between(2, 5);
  pool.list_delay_s = between(1, 6);
  pool.price_micros = random.below(100'000'000);
  pool.uses_credentials = !random.one_in(4);
  if (pool.price_micros != 0 && random.one_in(3)) pool.paid_host_s = between(30, 30 + 35 * names);
  return pool;
}

void add_pools(Random& random, Setup* setup) {
  const int own = random.one_in(2) ? 0 : static_cast<int>(random.below((setup->hosts + 1) / 2 + 1));
  if (own + 1 >= setup->hosts) ++setup->hosts;
  const int last =
      random.one_in(2) ? setup->hosts : static_cast<int>(random.between(own + 1, setup->hosts - 1));
  setup->pools.push_back(make_pool(random, *setup, own + 1, last));
  if (last < setup->hosts)
    setup->pools.push_back(make_pool(random, *setup, last + 1, setup->hosts));
  // Any other host may have to be removed, and the pool would then start one of that name.
  if (setup->diskless) setup->adoptable_host = own;
  setup->provider_faults = random.one_in(8) ? 0 : random.next();
  if (random.one_in(3)) setup->schedulers = 2;
  setup->longest_fault = std::min(setup->longest_fault, 30 * kSecond);
  for (auto kind = static_cast<size_t>(EventKind::kPool); needs_pools(EventKind(kind)); ++kind)
    if (!random.one_in(3)) setup->kinds.push_back(static_cast<EventKind>(kind));
}

// Events just after the intent to start or stop a host.
void add_pool_bursts(Random& random, Plan* plan) {
  constexpr EventKind kRaces[] = {EventKind::kKillScheduler,  EventKind::kKillScheduler,
                                  EventKind::kPauseScheduler, EventKind::kControllerFault,
                                  EventKind::kPool,           EventKind::kPoolHost,
                                  EventKind::kSubmit};
  for (uint64_t left = random.below(6); left > 0; --left) {
    const Moment moment = random.one_in(3) ? Moment::kHostStops : Moment::kHostStarts;
    Burst burst{random.between(kPlanStart, plan->end) - kPlanStart / 2, moment, random.next(), {}};
    const uint64_t delay = random.below(random.one_in(2) ? 5 * kMs : kSecond);
    burst.events.push_back({0, kRaces[random.below(std::size(kRaces))], random.next(), delay});
    plan->bursts.push_back(std::move(burst));
  }
}

// Only the shutdown of a step's shepherd makes srun ask for its job's stop, and a fault at a random
// time almost never hits one.
void add_step_bursts(Random& random, Plan* plan) {
  if (!plan->setup.has(Feature::kSteps) || !random.one_in(2)) return;
  for (uint64_t time = kPlanStart; time < plan->end; time += 2 * kSecond) {
    Burst burst{time, Moment::kStepStarted, random.next(), {}};
    burst.events.push_back({0, EventKind::kKillShepherd, random.next(), random.below(200 * kMs)});
    plan->bursts.push_back(std::move(burst));
  }
}

// At a random time, few jobs that can restart would still run when the lease expires. So the
// outage begins with such a job, and all but the first submissions come a lease later.
void add_long_outage(Random& random, Plan* plan) {
  if (!plan->setup.has(Feature::kRequeue) || !random.one_in(3)) return;
  plan->setup.has_long_outage = true;
  const uint64_t delay = plan->setup.lease_ms * kMs + 3 * kSecond;
  for (Burst& other : plan->bursts) other.time += delay;
  plan->end += delay;
  for (int i = 0; i < 6; ++i)
    plan->bursts.push_back(
        {kPlanStart, Moment::kNone, random.next(), {{0, EventKind::kSubmit, random.next(), 0}}});
  Burst burst{kPlanStart, Moment::kLeasedRunStarted, random.next(), {}};
  burst.events.push_back({0, EventKind::kLongOutage, random.next(), random.below(kSecond)});
  plan->bursts.push_back(std::move(burst));
}

// A host fails just as it gets a job, and the job's owner signals it before the launch moves.
void add_failed_launch(Random& random, Plan* plan) {
  if (!random.one_in(4)) return;
  Burst burst{kPlanStart + random.below(3 * kSecond), Moment::kPlaced, random.next(), {}};
  burst.events.push_back({0, EventKind::kCannotLaunch, random.next(), 0});
  burst.events.push_back({0, EventKind::kSignal, random.next(), 0});
  plan->bursts.push_back(std::move(burst));
}

void add_roles(Setup* setup) {
  setup->has_roles = setup->watcher = true;
  setup->features |= 1U << static_cast<int>(Feature::kAccounts);
}

uint64_t gap_within_burst(Random& random) {
  return random.one_in(2) ? random.below(3 * kMs) : random.below(1500 * kMs);
}

// These requests mix with the seed's other events, so that they also meet its faults.
void add_access_bursts(Random& random, Plan* plan) {
  Setup access;
  for (auto kind = static_cast<size_t>(EventKind::kRole); kind < std::size(kKindInfos); ++kind)
    access.kinds.push_back(static_cast<EventKind>(kind));
  for (uint64_t left = random.between(15, 30); left > 0; --left) {
    Burst burst{random.between(kPlanStart, plan->end), Moment::kNone, random.next(), {}};
    uint64_t delay = 0;
    for (uint64_t count = random.between(1, 4); count > 0; --count) {
      const Setup& from = random.one_in(4) ? plan->setup : access;
      burst.events.push_back({0, from.draw_kind(random), random.next(), delay});
      delay += gap_within_burst(random);
    }
    plan->bursts.push_back(std::move(burst));
  }
}

}  // namespace

const char* name_of(EventKind kind) { return info_of(kind).name; }
EventGroup group_of(EventKind kind) { return info_of(kind).group; }

EventKind Setup::draw_kind(Random& random, bool requests_only) const {
  EventKind drawn = EventKind::kSubmit;
  uint64_t total = 0;
  for (const EventKind kind : kinds) {
    const KindInfo& info = info_of(kind);
    if (requests_only && info.group > EventGroup::kAdminRequest) continue;
    total += info.weight;
    if (random.below(total) < info.weight) drawn = kind;
  }
  return drawn;
}

std::string Setup::describe() const {
  std::string about_pools;
  for (const PoolPlan& pool : pools)
    absl::StrAppend(&about_pools, " ", pool.name, "=n[", pool.first_host, "-", pool.last_host,
                    "](cpus=", pool.cpus, pool.has_gpus ? "" : " no-gpus", " min=", pool.min_hosts,
                    " max=", pool.max_hosts, " spares=", pool.spares, " idle=", pool.idle_s,
                    "s join=", pool.join_timeout_s, "s call=", pool.provider_timeout_s,
                    "s list=", pool.list_delay_s, "s paid=", pool.paid_host_s, "s)");
  return absl::StrCat(
      "controllers=", controllers, " schedulers=", schedulers, " hosts=", hosts, " cpus=", cpus,
      " lease=", lease_ms, "ms host-grace=", host_grace_ms, "ms host-timeout=", host_timeout_ms,
      "ms", spare_connections ? " spare-connections" : "", fencing ? " fencing" : "",
      filter ? " submit-filter" : "", prolog ? " prolog" : "",
      prolog && prolog_at_placement ? "-at-placement" : "", diskless ? " fixed-worker-ids" : "",
      has(Feature::kAccounts) ? " accounts" : "", has(Feature::kRacks) ? " racks" : "",
      has_roles ? " roles" : "", about_pools);
}

Plan make_plan(Random random, Extra extra) {
  const bool with_pools = extra == Extra::kPools;
  Plan plan;
  plan.setup = make_setup(random);
  if (extra == Extra::kRoles) add_roles(&plan.setup);
  if (with_pools) add_pools(random, &plan.setup);
  plan.end = kPlanStart + random.between(8, with_pools ? 50 : 30) * kSecond;
  if (with_pools) add_pool_bursts(random, &plan);
  for (uint64_t left = random.between(5, 16); left > 0; --left) {
    const uint64_t until = random.one_in(2) ? kPlanStart + 2 * kSecond : plan.end;
    plan.bursts.push_back({random.between(kPlanStart, until),
                           Moment::kNone,
                           random.next(),
                           {{0, EventKind::kSubmit, random.next(), 0}}});
  }
  for (uint64_t left = random.between(6, 30); left > 0; --left) {
    Burst burst{random.between(kPlanStart, plan.end), Moment::kNone, random.next(), {}};
    if (random.one_in(2))
      burst.moment = static_cast<Moment>(random.between(0, static_cast<uint64_t>(Moment::kEnded)));
    uint64_t delay = random.one_in(2) ? 0 : random.below(3 * kMs);
    for (uint64_t count = random.between(1, 4); count > 0; --count) {
      burst.events.push_back({0, plan.setup.draw_kind(random), random.next(), delay});
      delay += gap_within_burst(random);
    }
    plan.bursts.push_back(std::move(burst));
  }
  if (extra == Extra::kRoles) add_access_bursts(random, &plan);
  std::stable_sort(plan.bursts.begin(), plan.bursts.end(),
                   [](const Burst& a, const Burst& b) { return a.time < b.time; });
  if (extra == Extra::kNone) add_step_bursts(random, &plan);
  add_long_outage(random, &plan);
  add_failed_launch(random, &plan);
  for (Burst& burst : plan.bursts)
    for (PlannedEvent& event : burst.events) event.number = plan.events++;
  return plan;
}

}  // namespace xce::sim
