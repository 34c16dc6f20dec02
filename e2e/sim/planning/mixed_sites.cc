#include "e2e/sim/planning/mixed_sites.h"

#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "e2e/sim/planning/dice.h"

namespace xce::planning {
namespace {

class Mixer : Dice {
 public:
  explicit Mixer(uint64_t seed) : Dice(seed), site_(generate_site(~seed)) {}

  Site make() {
    if (one_in(3)) mix_cards();
    if (one_in(2)) add_reservations();
    if (one_in(4)) add_weights();
    if (one_in(4)) add_failures();
    if (one_in(8) && site_.time_changes.empty()) give_whole_hosts();
    vary_policies();
    const bool varies_shapes = one_in(3), has_minimum_times = one_in(4);
    for (SiteJob& job : site_.jobs) {
      if (varies_shapes && one_in(3)) vary_shape(&job.spec);
      if (has_minimum_times && one_in(3)) give_minimum_time(&job.spec);
      job.spec.requeue = !site_.host_changes.empty() && !job.spec.options->never_again;
    }
    return std::move(site_);
  }

 private:
  bool has_accounts() const { return !site_.jobs.front().spec.account.empty(); }
  bool has_gpus() const { return !site_.hosts.front().gres.empty(); }

  void mix_cards() {
    for (HostAttrs& host : site_.hosts) {
      if (host.gres.size() != 1 || host.gres[0].count < 2) continue;
      const uint32_t cards = host.gres[0].count, of_first = between(1, cards - 1);
      host.gres = {{"gpu:a", 0}, {"gpu:b", 0}};
      for (uint32_t card = 0; card < cards; ++card) {
        Gres& type = host.gres[card < of_first ? 0 : 1];
        ++type.count;
        type.indices.push_back(card);
      }
    }
  }

  void choose_members(Reservation* reservation) {
    const uint32_t kind = below(has_accounts() ? 6 : 4);
    if (kind < 3) reservation->users = {"bob"};
    if (kind == 3) reservation->denied_users = {"ann"};
    if (kind == 4) reservation->accounts = {"a"};
    if (kind == 5) reservation->denied_accounts = {"a"};
  }

  void choose_hosts(Reservation* reservation) {
    const uint32_t kind = below(8);
    reservation->all_hosts = kind == 0;
    if (kind == 1 && site_.reservations.size() == 1) {
      reservation->host_count = 1;
    } else if (kind != 0) {
      reservation->hosts = {site_.hosts[below(site_.hosts.size())].name};
    }
    if (kind > 4) reservation->cpus = pick({1, 1, 2});
  }

  void add_reservations() {
    site_.reservations.clear();
    for (const char* const name : {"exam", "other"}) {
      const bool is_second = !site_.reservations.empty();
      Reservation& reservation = site_.reservations.emplace_back();
      reservation.name = name;
      choose_members(&reservation);
      choose_hosts(&reservation);
      reservation.start_ms = kBeginningMs + pick({0, 0, 6, 15}) * kTickMs;
      reservation.end_ms = reservation.start_ms + pick({10, 20, 100}) * kTickMs;
      reservation.maintenance = reservation.cpus == 0 && one_in(5);
      reservation.overlap = is_second && !reservation.maintenance;
      if (one_in(6)) reservation.repeat = Repetition::kHourly;
      if (!one_in(3)) break;
    }
    for (SiteJob& job : site_.jobs) {
      JobOptions options = job.spec.options;
      const Reservation& some = site_.reservations[below(site_.reservations.size())];
      const bool names_it = !options.slurm && some.repeat == Repetition::kNone && one_in(4);
      options.reservation = names_it && job.spec.user == "bob" ? some.name : "";
      job.spec.options = std::move(options);
    }
    site_.time_changes.clear();
  }

  void add_weights() {
    for (const HostAttrs& host : site_.hosts)
      site_.weights.push_back({host.name, pick({1U, 1U, 5U, 20U})});
  }

  void add_failures() {
    const size_t host = below(site_.hosts.size());
    const bool fails = !one_in(3);
    const int64_t time_ms = kBeginningMs + between(1, 15) * kTickMs;
    site_.host_changes.push_back({fails ? HostChange::kFail : HostChange::kDrain, time_ms, host});
    site_.host_changes.push_back({fails ? HostChange::kJoin : HostChange::kResume,
                                  time_ms + between(1, 10) * kTickMs, host});
    // The checks do not know what an exclusive rack counts while one of its hosts is away.
    for (SiteJob& job : site_.jobs) {
      JobOptions options = job.spec.options;
      options.exclusive_racks = false;
      job.spec.options = std::move(options);
    }
  }

  void give_whole_hosts() {
    const auto has_several_queues = [](const SiteJob& job) {
      return !job.spec.options->queues.empty() || !job.spec.options->parts.empty();
    };
    if (absl::c_none_of(site_.jobs, has_several_queues))
      site_.queues[below(site_.queues.size())].exclusive = true;
  }

  void vary_policies() {
    site_.order.half_life_ms = 12 * kTickMs;
    for (Policy& policy : site_.policies) {
      if (policy.kind == PolicyKind::kAssociation) policy.association.shares = between(1, 3);
      if (policy.kind != PolicyKind::kPool || policy.pool->price_micros != 0) continue;
      Pool pool = policy.pool;
      pool.price_micros = 10;
      policy.pool = std::move(pool);
    }
  }

  void give_minimum_time(JobSpec* spec) {
    JobOptions options = spec->options;
    if (spec->time_limit_s > 60 && options.queues.empty()) options.min_time_s = 60;
    spec->options = std::move(options);
  }

  void vary_shape(JobSpec* spec) {
    JobOptions options = spec->options;
    if (!options.parts.empty() || options.tasks != 0 || options.tasks_per_host != 0 ||
        !options.wanted_hosts.empty() || options.exclusive_racks || options.max_racks != 0)
      return;
    const uint32_t kind = below(3);
    if (kind == 0 && has_gpus()) {
      options.total_gpus = {{one_in(4) ? "gpu:a" : "gpu", between(2, 4)}};
      spec->gres = std::vector<Gres>();
      spec->nodes = 1;
      spec->memory_mb = 0;
    } else if (kind == 1 && !site_.hosts.front().own_location.empty()) {
      spec->nodes = options.segment = 2;
    } else {
      options.max_nodes = spec->nodes + 1;
    }
    spec->options = std::move(options);
  }

  Site site_;
};

}  // namespace

Site generate_mixed_site(uint64_t seed) { return Mixer(seed).make(); }

}  // namespace xce::planning
