#include "e2e/sim/planning/focused_sites.h"

#include <initializer_list>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "e2e/sim/planning/dice.h"
#include "e2e/sim/planning/mixed_sites.h"

namespace xce::planning {
namespace {

class FocusedSiteMaker : Dice {
 public:
  explicit FocusedSiteMaker(uint64_t seed) : Dice(seed) {}

  Site with_prices() {
    add_hosts(pick({1, 2, 3}));
    site_.queues.emplace_back().name = "mid";
    const uint32_t first = pick({0, 1, 2});
    for (uint32_t i = 0; i < 3; ++i) {
      const uint32_t cpus = pick({2, 4, 4, 8});
      add_pool(i == 0 ? "p" : i == 1 ? "q" : "r", cpus, pick({1, 2, 2}), 1 + (first + i) % 3);
    }
    JobSpec& small = add_job(0, 1000);
    small.nodes = 1 + below(site_.hosts.size());
    for (const int64_t tick : {1, 12, 24}) {
      JobSpec& spec = add_job(tick, 20);
      JobOptions options;
      const uint32_t kind = pick({0, 0, 1, 2});
      if (kind != 2) spec.cpus = pick({1, 2, 2, 4});
      if (kind == 0) spec.nodes = pick({2, 3, 4, 5});
      if (kind == 1) options.tasks = pick({4, 6, 9, 12});
      for (uint32_t i = 0; kind == 2 && i < 2; ++i)
        options.parts.push_back({pick({1, 2}), pick({1, 2, 4, 8})});
      spec.options = std::move(options);
    }
    return std::move(site_);
  }

  Site with_suggestions() {
    site_.follows_suggestions = true;
    add_hosts(pick({1, 2, 3}));
    for (HostAttrs& host : site_.hosts) host.gres = {{"gpu:a", 4}};
    for (const char* const name : {"mid", "other", "third"}) {
      Queue& queue = site_.queues.emplace_back();
      queue.name = name;
      queue.max_running = pick({0, 1, 2});
      queue.default_memory_per_cpu_mb = pick({0, 0, 200, 1000});
      queue.max_nodes = pick({0, 0, 1, 2});
      queue.max_time_s = pick({0, 0, 300});
    }
    for (int64_t tick = 0; tick < 10; ++tick) ask_for_anything(&add_job(tick, pick({0, 120, 600})));
    return std::move(site_);
  }

  Site with_spreading() {
    add_hosts(pick({3, 4}));
    for (HostAttrs& host : site_.hosts) {
      host.cpus = 4;
      host.gres = {{"gpu:a", 2}};
    }
    site_.queues.emplace_back().name = "mid";
    Quota& quota = add_account("a");
    quota.max_nodes = pick({0, 0, 0, 2});
    quota.max_cpus = pick({0, 0, 8, 12});
    quota.max_gpus = pick({0, 2, 3});
    quota.max_memory_mb = pick({0, 0, 2000, 8000});
    for (int64_t tick = 0; tick < 8; ++tick) ask_to_spread(&add_job(tick, pick({20, 50, 120})));
    return std::move(site_);
  }

  // Another account's jobs take hosts without using up the limit.
  Site with_spreading_on_unequal_hosts() {
    add_hosts(pick({4, 5}));
    for (HostAttrs& host : site_.hosts) host.cpus = pick({2, 2, 8});
    site_.queues.emplace_back().name = "mid";
    add_account("a").max_cpus = pick({4, 8, 10, 12});
    add_account("b");
    for (int64_t tick = 0; tick < 6; ++tick) {
      JobSpec& spec = add_job(tick, pick({20, 50, 120}));
      JobOptions options;
      options.spread = one_in(2);
      options.tasks = options.spread ? pick({4, 6, 10}) : 0;
      spec.account = options.spread ? "a" : "b";
      spec.cpus = options.spread ? 1 : pick({2, 8, 8});
      spec.exclusive = true;
      spec.options = std::move(options);
    }
    return std::move(site_);
  }

  // Two teams share the guarantee of their department, and borrow the rest of the cluster.
  Site with_siblings() {
    add_hosts(pick({1, 2}));
    site_.queues.emplace_back().name = "mid";
    const uint32_t each = pick({2, 3});
    for (const std::string name : {"dept", "a", "b"}) {
      add_account(name.c_str());
      Association& account = site_.policies[site_.policies.size() - 2].association;
      account.parent = name == "dept" ? "" : "dept";
      account.guaranteed_cpus = name == "dept" ? 2 * each : each;
    }
    add_account("guest");
    const bool fills_department = one_in(2);
    for (int64_t tick = 0; tick < 7; ++tick) {
      JobSpec& spec = add_job(tick, pick({50, 120}));
      spec.account = tick < 4 ? "a" : one_in(4) ? "guest" : "b";
      spec.cpus = pick({1, 1, 2, each});
      if (fills_department) spec.cpus = tick < 4 ? 1 : each;
      if (fills_department && tick == 0) spec.array = first_indices(2 * each - 3);
    }
    return std::move(site_);
  }

  // The limits cover some sets of hosts, but not others.
  Site with_limits_on_unequal_hosts() {
    add_hosts(pick({4, 5}));
    for (HostAttrs& host : site_.hosts) host.gres = {{one_in(2) ? "gpu:a" : "gpu:b", 2}};
    site_.queues.emplace_back().name = "mid";
    Quota& quota = add_account("a");
    quota.max_cpus = pick({0, 8, 12, 16});
    quota.max_hosts = pick({0, 0, 3});
    site_.policies.front().association.max_gres = {{"gpu:a", pick({1, 2, 3})}};
    add_account("b");
    for (int64_t tick = 0; tick < 6; ++tick) {
      JobSpec& spec = add_job(tick, pick({20, 50}));
      spec.account = one_in(4) ? "b" : "a";
      spec.nodes = pick({1, 2, 2, 3});
      spec.cpus = pick({1, 4});
      spec.exclusive = one_in(3);
      spec.gres = std::vector<Gres>{{"gpu", pick({1, 2})}};
    }
    return std::move(site_);
  }

  // Weights, a queue that gives whole hosts, totals of GPUs, ranges of hosts and segments.
  Site with_weights() {
    add_hosts(pick({3, 4, 5}));
    const bool has_racks = one_in(2);
    for (HostAttrs& host : site_.hosts) {
      host.gres = {{one_in(3) ? "gpu:b" : "gpu:a", pick({2, 4})}};
      if (has_racks) host.own_location = one_in(2) ? "s/r1" : "s/r2";
      site_.weights.push_back({host.name, pick({1, 1, 5, 20})});
    }
    add_preemptible_queue();
    Queue& whole = site_.queues.emplace_back();
    whole.name = "whole";
    whole.exclusive = true;
    for (int64_t tick = 0; tick < 9; ++tick)
      ask_for_any_hosts(&add_job(tick, pick({20, 50, 120})), has_racks);
    choose_order();
    site_.is_predictable = true;
    return std::move(site_);
  }

  // The victims leave one after the other, and a limit keeps the preemptor off some of the cards.
  Site with_mixed_cards() {
    add_hosts(pick({1, 1, 2}));
    for (HostAttrs& host : site_.hosts) {
      host.cpus = 8;
      host.gres = {{"gpu:a", 0}, {"gpu:b", 0}};
      const uint32_t of_first = pick({1, 2, 3});
      for (uint32_t card = 0; card < 4; ++card) {
        Gres& type = host.gres[card < of_first ? 0 : 1];
        ++type.count;
        type.indices.push_back(card);
      }
    }
    add_preemptible_queue();
    add_account("a");
    site_.policies.front().association.max_gres = {
        {one_in(2) ? "gpu:a" : "gpu:b", pick({0, 0, 1})}};
    add_account("b");
    for (int64_t tick = 0; tick < 8; ++tick) {
      const bool is_low = tick < 3 || one_in(3);
      JobSpec& spec = add_job(tick, is_low ? 300 : 50);
      spec.queue = is_low ? "low" : "mid";
      spec.account = is_low ? "b" : "a";
      spec.gres = std::vector<Gres>{{"gpu", is_low ? 1 : pick({1, 2, 3})}};
      give_grace_period(&spec);
    }
    choose_order();
    return std::move(site_);
  }

  // Limits on several types leave a job only some mixes of a host's cards.
  Site with_three_types_of_gpu() {
    add_hosts(pick({1, 1, 2}));
    for (HostAttrs& host : site_.hosts) {
      host.cpus = 8;
      host.gres.clear();
      uint32_t card = 0;
      for (const char* const name : {"gpu:a", "gpu:b", "gpu:c"}) {
        Gres& type = host.gres.emplace_back(Gres{name, between(1, 2)});
        while (type.indices.size() < type.count) type.indices.push_back(card++);
      }
    }
    add_preemptible_queue();
    add_account("a");
    std::vector<Gres>& limits = site_.policies.front().association.max_gres;
    for (const char* const name : {"gpu:a", "gpu:b", "gpu:c"})
      if (one_in(2)) limits.push_back({name, pick({0, 1, 1, 2})});
    add_account("b");
    for (int64_t tick = 0; tick < 8; ++tick) {
      const bool is_low = tick < 3 || one_in(3);
      JobSpec& spec = add_job(tick, is_low ? 120 : 30);
      spec.queue = is_low ? "low" : "mid";
      spec.account = is_low ? "b" : "a";
      constexpr const char* kOfLowJobs[] = {"gpu", "gpu:b", "gpu:c"};
      const Gres gpus = is_low ? Gres{kOfLowJobs[below(3)], 1} : Gres{"gpu", between(1, 4)};
      JobOptions options;
      if (!is_low && one_in(4)) options.total_gpus = {gpus};
      if (options.total_gpus.empty()) spec.gres = std::vector<Gres>{gpus};
      spec.options = std::move(options);
      give_grace_period(&spec);
    }
    choose_order();
    return std::move(site_);
  }

  // Hosts go out of service and return, also those of a reservation for a number of hosts.
  Site with_drained_hosts() {
    add_hosts(pick({3, 4}));
    add_preemptible_queue();
    Reservation& reservation = site_.reservations.emplace_back();
    reservation.name = "exam";
    reservation.host_count = pick({1, 2});
    reservation.users = {"bob"};
    reservation.maintenance = one_in(3);
    reservation.start_ms = kBeginningMs + pick({0, 5}) * kTickMs;
    reservation.end_ms = reservation.start_ms + 15 * kTickMs;
    for (size_t host = 0; host < site_.hosts.size(); ++host) {
      if (one_in(2)) continue;
      const int64_t time_ms = kBeginningMs + pick({1, 3, 6}) * kTickMs;
      site_.host_changes.push_back({HostChange::kDrain, time_ms, host});
      site_.host_changes.push_back({HostChange::kResume, time_ms + 4 * kTickMs, host});
    }
    for (int64_t tick = 0; tick < 12; ++tick) {
      JobSpec& spec = add_job(tick, pick({20, 50, 120}));
      spec.nodes = pick({1, 1, 2});
      spec.cpus = pick({2, 4});
    }
    choose_order();
    return std::move(site_);
  }

  // An account's preemptible jobs fill its limits.
  Site with_preemption_for_limits() {
    add_hosts(pick({2, 3}));
    for (HostAttrs& host : site_.hosts) host.gres = {{"gpu:a", 2}};
    add_preemptible_queue();
    Quota& quota = add_account("a");
    quota.max_cpus = pick({0, 6, 8});
    quota.max_gpus = pick({0, 2, 3});
    quota.max_running = pick({0, 0, 3});
    add_account("b");
    for (int64_t tick = 0; tick < 10; ++tick) {
      JobSpec& spec = add_job(tick, pick({50, 120, 300}));
      if (tick < 4) spec.queue = "low";
      spec.account = one_in(4) ? "b" : "a";
      spec.nodes = pick({1, 1, 1, 2});
      spec.cpus = pick({1, 2, 4});
      if (one_in(2)) spec.gres = std::vector<Gres>{{"gpu", 1}};
      give_grace_period(&spec);
    }
    choose_order();
    site_.is_predictable = true;
    return std::move(site_);
  }

  // Three queues preempt each other on wide hosts, so that a job can have many victims.
  Site with_many_victims() {
    add_hosts(2);
    for (HostAttrs& host : site_.hosts) host.cpus = 20;
    add_preemptible_queue();
    Queue lowest = site_.queues.back();
    lowest.name = "lowest";
    lowest.priority = -20;
    site_.queues.push_back(std::move(lowest));
    const uint32_t cpus = pick({1, 1, 10, 20});
    for (int64_t tick = 0; tick < 2; ++tick) {
      JobSpec& spec = add_job(2 * tick, 120);
      spec.queue = one_in(2) ? "low" : "lowest";
      spec.cpus = cpus;
      spec.array = first_indices(cpus == 1 ? pick({17, 18}) : 20 / cpus);
      JobOptions options;
      options.wanted_hosts = site_.hosts[tick].name;
      spec.options = std::move(options);
    }
    JobSpec& spec = add_job(3, 20);
    spec.queue = "mid";
    JobOptions options;
    options.tasks = pick({7, 10, 19, 23});
    spec.options = std::move(options);
    choose_order();
    return std::move(site_);
  }

  // Each owner has a queue with hosts of its own, and preempts the scavengers there.
  Site with_owners() {
    add_hosts(pick({3, 4}));
    add_preemptible_queue();
    site_.queues.back().min_run_s = pick({0, 0, 60});
    site_.queues.front().hosts = "n[1-2]";
    Queue& other = site_.queues.emplace_back();
    other.name = "other";
    other.hosts = "n[3-4]";
    for (int64_t tick = 0; tick < 14; ++tick) {
      JobSpec& spec = add_job(tick / 3, pick({50, 120, 300}));
      if (tick < 3) spec.queue = "low";
      spec.cpus = pick({1, 2, 4, 4});
      spec.nodes = pick({1, 1, 1, 2});
      if (one_in(4)) spec.array = {0, 1, 2};
      if (one_in(2)) give_grace_period(&spec);
    }
    choose_order();
    site_.is_predictable = true;
    return std::move(site_);
  }

  // A job needs both the site's hosts and those of a pool.
  Site with_a_small_pool() {
    add_hosts(2);
    site_.queues.emplace_back().name = "mid";
    for (HostAttrs& host : site_.hosts) host.cpus = 4;
    const uint32_t max_hosts = pick({1, 2});
    add_pool("cloud", 4, max_hosts, pick({0, 10}), 300);
    for (int64_t tick = 0; tick < 5; ++tick) {
      JobSpec& spec = add_job(tick < 3 ? tick : 6 * tick, pick({50, 120, 300}));
      spec.cpus = 4;
      spec.nodes = tick == 0 ? 2 : tick == 1 ? pick({1, 3, 2 + max_hosts}) : 1;
    }
    choose_order();
    return std::move(site_);
  }

  // Many jobs wait at once, and only for hosts.
  Site with_a_conservative_plan() {
    add_hosts(pick({2, 3, 4}));
    site_.queues.emplace_back().name = "mid";
    for (int64_t tick = 0; tick < 12; ++tick) {
      JobSpec& spec = add_job(tick / 2, pick({20, 50, 120, 300}));
      spec.cpus = pick({1, 2, 4, 4});
      spec.nodes = pick({1, 1, 2, 3});
    }
    choose_order();
    site_.order.backfill = SiteOrder::kConservative;
    site_.is_predictable = true;
    return std::move(site_);
  }

  // A reservation has some CPUs of a host, or begins later while a job waits for it.
  Site with_a_reservation() {
    add_hosts(pick({1, 2, 3}));
    add_preemptible_queue();
    Reservation& reservation = site_.reservations.emplace_back();
    reservation.name = "exam";
    reservation.hosts = {"n1"};
    reservation.cpus = pick({0, 2});
    reservation.users = {reservation.cpus == 0 ? "ann" : "bob"};
    reservation.start_ms = kBeginningMs + (reservation.cpus == 0 ? 5 * kTickMs : 0);
    reservation.end_ms = reservation.start_ms + 30 * kTickMs;
    for (int64_t tick = 0; tick < 7; ++tick) {
      JobSpec& spec = add_job(tick, pick({20, 120}));
      spec.cpus = pick({1, 2, 2, 4});
      JobOptions options;
      if (tick == 0 && reservation.cpus == 0) options.reservation = "exam";
      spec.options = std::move(options);
    }
    choose_order();
    return std::move(site_);
  }

  // A large job can preempt a long scavenger once a short job has ended, and others backfill.
  Site with_a_scavenger() {
    add_hosts(1);
    site_.hosts.front().cpus = 8;
    add_preemptible_queue();
    for (int64_t tick = 0; tick < 5; ++tick) {
      JobSpec& spec = add_job(tick, tick == 0 ? 300 : tick == 1 ? 50 : pick({20, 120}));
      spec.queue = tick == 0 || (tick > 2 && one_in(4)) ? "low" : "mid";
      spec.cpus = tick == 2 ? pick({7, 8}) : pick({2, 3});
    }
    choose_order();
    site_.is_predictable = true;
    return std::move(site_);
  }

  // Preemptible jobs hold the licenses.
  Site with_preemption_for_licenses() {
    add_hosts(pick({1, 2}));
    add_preemptible_queue();
    Policy& policy = site_.policies.emplace_back();
    policy.kind = PolicyKind::kLicense;
    policy.license = {"solver", pick({2, 3})};
    for (int64_t tick = 0; tick < 8; ++tick) {
      JobSpec& spec = add_job(tick, pick({50, 120, 300}));
      if (tick < 3) spec.queue = "low";
      spec.cpus = pick({1, 1, 2, 4});
      JobOptions options;
      if (!one_in(4)) options.licenses = {{"solver", pick({1, 1, 2})}};
      spec.options = std::move(options);
      give_grace_period(&spec);
    }
    choose_order();
    site_.is_predictable = true;
    return std::move(site_);
  }

  // A wide job waits, while later jobs fill the gap before it and the limit of its account. The
  // first job may have no time limit.
  Site with_a_gap() {
    add_hosts(pick({2, 3}));
    for (HostAttrs& host : site_.hosts) host.cpus = 4;
    site_.queues.emplace_back().name = "mid";
    add_account("a").max_running = pick({0, 2, 2});
    add_account("b");
    for (int64_t tick = 0; tick < 7; ++tick) {
      JobSpec& spec = add_job(tick, tick == 0 ? pick({0, 200, 300}) : pick({50, 120, 600}));
      spec.account = tick < 2 || one_in(2) ? "a" : "b";
      spec.nodes = tick == 1 ? site_.hosts.size() : 1;
      spec.cpus = tick == 1 ? 4 : pick({1, 2, 4});
      JobOptions options;
      if (spec.time_limit_s > 120 && one_in(2)) options.min_time_s = pick({60, 120});
      spec.options = std::move(options);
    }
    choose_order();
    return std::move(site_);
  }

  // Only victims with a short grace period let a job end before a reservation.
  Site with_grace_before_a_reservation() {
    add_hosts(pick({1, 2}));
    for (HostAttrs& host : site_.hosts) host.cpus = 4;
    add_preemptible_queue();
    site_.queues.back().min_run_s = pick({0, 0, 30});
    Reservation& reservation = site_.reservations.emplace_back();
    reservation.name = "exam";
    reservation.all_hosts = true;
    reservation.users = {"bob"};
    reservation.start_ms = kBeginningMs + 20 * kTickMs;
    reservation.end_ms = reservation.start_ms + 10 * kTickMs;
    for (int64_t tick = 0; tick < 6; ++tick) {
      JobSpec& spec = add_job(tick, tick < 4 ? 140 : pick({120, 130, 140, 150}));
      spec.queue = tick < 4 ? "low" : "mid";
      spec.cpus = 2;
      if (tick < 4) give_grace_period(&spec);
    }
    choose_order();
    return std::move(site_);
  }

 private:
  uint32_t pick(std::initializer_list<uint32_t> values) { return Dice::pick(values); }

  void add_hosts(uint32_t count) {
    for (uint32_t i = 1; i <= count; ++i) {
      HostAttrs& host = site_.hosts.emplace_back();
      host.name = absl::StrCat("n", i);
      host.cpus = pick({4, 8, 8});
      host.memory_mb = 4000;
    }
  }

  void add_pool(const char* name, uint32_t cpus, uint32_t max_hosts, uint64_t price_micros,
                uint32_t idle_s = 30) {
    Pool pool;
    pool.name = name;
    pool.provider = "cloud";
    pool.cpus = cpus;
    pool.memory_mb = 4000;
    pool.max_hosts = max_hosts;
    pool.idle_s = idle_s;
    pool.price_micros = price_micros;
    Policy& policy = site_.policies.emplace_back();
    policy.kind = PolicyKind::kPool;
    policy.pool = std::move(pool);
  }

  // Returns the account's limits, which stay valid until another policy is added.
  Quota& add_account(const char* name) {
    for (const char* const user : {"", "ann"}) {
      Association& association = site_.policies.emplace_back().association;
      association.account = name;
      association.user = user;
    }
    return site_.policies[site_.policies.size() - 2].association.quota;
  }

  JobSpec& add_job(int64_t tick, uint32_t limit_s) {
    SiteJob& job = site_.jobs.emplace_back();
    job.submit_ms = kBeginningMs + tick * kTickMs;
    job.run_ms = limit_s == 0 ? 30 * kTickMs : 0;
    JobSpec& spec = job.spec;
    spec.user = "ann";
    complete_submission(&spec);
    spec.queue = site_.queues[below(site_.queues.size())].name;
    spec.time_limit_s = limit_s;
    return spec;
  }

  void add_preemptible_queue() {
    site_.queues.emplace_back().name = "mid";
    Queue& low = site_.queues.emplace_back();
    low.name = "low";
    low.priority = -10;
    low.preemptible = true;
  }

  void choose_order() {
    site_.order.backfill = static_cast<SiteOrder::Backfill>(pick({0, 1, 2, 2, 3}));
    site_.interrupts_passes = one_in(2);
    site_.awaits_rounds = one_in(4);
  }

  void give_grace_period(JobSpec* spec) {
    Recovery recovery;
    recovery.grace_s = pick({0, 10, 20, 30});
    spec->recovery = std::move(recovery);
  }

  void ask_for_any_hosts(JobSpec* spec, bool has_racks) {
    JobOptions options;
    const uint32_t kind = pick({0, 0, 0, 1, 2, 3, 4});
    spec->cpus = kind == 0 ? 1 : pick({1, 2, 4});
    if (kind == 0) {
      options.total_gpus = {{one_in(4) ? "gpu:a" : "gpu", pick({2, 3, 5, 6})}};
      options.cpus_per_gpu = pick({0, 0, 2});
    }
    if (kind == 1) options.tasks = pick({3, 6});
    if (kind == 2) options.max_nodes = pick({2, 3});
    if (kind == 3) spec->nodes = pick({2, 4});
    if (kind == 3 && has_racks) options.segment = 2;
    if (kind > 1 && one_in(2)) spec->gres = std::vector<Gres>{{"gpu", pick({1, 2})}};
    spec->options = std::move(options);
  }

  void ask_for_anything(JobSpec* spec) {
    JobOptions options;
    spec->cpus = pick({1, 2, 4});
    spec->nodes = pick({1, 1, 2});
    if (one_in(3)) options.tasks = spec->nodes * pick({1, 1, 3});
    if (one_in(6)) options.min_cpus = 4;
    if (one_in(4))
      spec->memory_mb = 3000;
    else if (one_in(3))
      options.memory_per_cpu_mb = 900;
    if (one_in(4))
      spec->gres = std::vector<Gres>{{"gpu", pick({1, 3})}};
    else if (one_in(3))
      options.task_gres = {{"gpu", pick({1, 3})}};
    spec->options = std::move(options);
  }

  void ask_to_spread(JobSpec* spec) {
    JobOptions options;
    spec->account = "a";
    options.spread = !one_in(3);
    if (options.spread) options.tasks = pick({2, 3, 4, 6});
    if (one_in(2)) spec->memory_mb = 1000;
    if (one_in(2)) spec->gres = std::vector<Gres>{{"gpu", 1}};
    spec->exclusive = one_in(4);
    spec->options = std::move(options);
  }

  Site site_;
};

}  // namespace

std::vector<Site> sites_of(uint64_t seed) {
  std::vector<Site> sites = {generate_site(seed)};
  if (seed % 4 == 0) sites.push_back(FocusedSiteMaker(seed).with_prices());
  if (seed % 4 == 1) sites.push_back(FocusedSiteMaker(seed).with_suggestions());
  if (seed % 4 == 2) sites.push_back(FocusedSiteMaker(seed).with_spreading());
  if (seed % 4 == 3) sites.push_back(FocusedSiteMaker(seed).with_spreading_on_unequal_hosts());
  if (seed % 8 == 5) sites.push_back(FocusedSiteMaker(seed).with_siblings());
  if (seed % 8 == 6) sites.push_back(FocusedSiteMaker(seed).with_limits_on_unequal_hosts());
  if (seed % 4 == 0) sites.push_back(FocusedSiteMaker(seed).with_weights());
  if (seed % 8 == 1) sites.push_back(FocusedSiteMaker(seed).with_mixed_cards());
  if (seed % 8 == 2) sites.push_back(FocusedSiteMaker(seed).with_drained_hosts());
  if (seed % 4 == 3) sites.push_back(FocusedSiteMaker(seed).with_preemption_for_limits());
  if (seed % 16 == 7) sites.push_back(FocusedSiteMaker(seed).with_many_victims());
  if (seed % 8 == 4) sites.push_back(FocusedSiteMaker(seed).with_owners());
  if (seed % 8 == 0) sites.push_back(FocusedSiteMaker(seed).with_a_small_pool());
  if (seed % 8 == 3) sites.push_back(FocusedSiteMaker(seed).with_a_conservative_plan());
  sites.push_back(generate_mixed_site(seed));
  if (seed % 8 == 6) sites.push_back(FocusedSiteMaker(seed).with_a_reservation());
  if (seed % 16 == 15) sites.push_back(FocusedSiteMaker(seed).with_a_scavenger());
  if (seed % 8 == 2) sites.push_back(FocusedSiteMaker(seed).with_three_types_of_gpu());
  if (seed % 8 == 5) sites.push_back(FocusedSiteMaker(seed).with_preemption_for_licenses());
  if (seed % 8 == 1) sites.push_back(FocusedSiteMaker(seed).with_a_gap());
  if (seed % 8 == 7) sites.push_back(FocusedSiteMaker(seed).with_grace_before_a_reservation());
  return sites;
}

}  // namespace xce::planning
