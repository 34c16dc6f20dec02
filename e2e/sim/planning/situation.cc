#include "e2e/sim/planning/situation.h"

#include <algorithm>
#include <set>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "common/base/check.h"
#include "e2e/sim/planning/reservations.h"
#include "model/configuration/pool_rules.h"

namespace xce::planning {
namespace {

// Whether the limits cover the hosts from `first` on, if each gives the job any of its cards.
bool is_covered_with_some_cards(const World& world, const Rules& rules, const Waiter& job,
                                Placement hosts, size_t first) {
  if (first == hosts.size()) return rules.covers(world, job, hosts);
  const Machine& host = *world.find(hosts[first].host);
  std::vector<Gres>& cards = hosts[first].gres;
  if (cards.empty()) return is_covered_with_some_cards(world, rules, job, hosts, first + 1);
  std::set<std::vector<std::string>> mixes;
  for (uint32_t chosen = 1; chosen < 1U << host.cards; ++chosen) {
    std::vector<std::string> mix;
    for (uint32_t card = 0; card < host.cards; ++card) {
      if ((chosen >> card & 1) != 0) mix.push_back(host.card_types[card]);
    }
    if (mix.size() == cards.size()) mixes.insert(std::move(mix));
  }
  return absl::c_any_of(mixes, [&](const std::vector<std::string>& mix) {
    for (size_t i = 0; i < mix.size(); ++i) cards[i].name = mix[i];
    return is_covered_with_some_cards(world, rules, job, hosts, first + 1);
  });
}

// On an idle host, a job gets the first cards. Other jobs may hold those that its limits refuse.
bool is_covered_with_other_cards(const World& world, const Rules& rules, const Waiter& job) {
  const auto is_mixed = [](const Machine* host) {
    return host->cards != 0 && host->card_types.front() != host->card_types.back();
  };
  const auto accepts_any = [](const Job& part) {
    const std::vector<Gres>& total = part.spec.options->total_gpus;
    const std::vector<Gres>& asked = total.empty() ? part.spec.gres.get() : total;
    return !asked.empty() && !absl::StrContains(asked[0].name, ':');
  };
  if (absl::c_none_of(world.machines, is_mixed) ||
      absl::c_none_of(parts_alone(*job.job), accepts_any)) {
    return false;
  }
  // A total of GPUs is dealt out in other numbers if a host has fewer free.
  World idle = world.without_tenants();
  if (job.spec().options->reservation.empty()) idle.reservations.clear();
  uint32_t cards = 0;
  for (const Machine* const host : world.machines) cards = std::max(cards, host->cards);
  for (uint32_t most = job.spec().options->total_gpus.empty() ? cards : 1; most <= cards; ++most) {
    Vacancies room = vacancies_of(idle);
    for (auto& [name, left] : room) {
      for (size_t card = most; card < left.cards_ppm.size(); ++card) left.cards_ppm[card] = 0;
    }
    if (absl::c_any_of(placements_in(room, idle, job), [&](const Placement& hosts) {
          return is_covered_with_some_cards(world, rules, job, hosts, 0);
        })) {
      return true;
    }
  }
  return false;
}

}  // namespace

Situation::Situation(const state::State& state, const Site& site,
                     const std::vector<LineEntry>& entries, Exemptions* exemptions,
                     std::set<JobId>* competitors)
    : state(state),
      site(site),
      rules(&state.policies()),
      exemptions_(exemptions),
      competitors_(competitors) {
  world.time_ms = state.now_ms();
  world.queues = &state.queues();
  world.policies = &state.policies();
  for (const auto& [name, reservation] : state.reservations())
    world.reservations.push_back(&reservation);
  read_jobs();
  read_hosts();
  set_line(entries);
}

bool Situation::exempts(Exemption reason, bool applies) const {
  if (applies && exemptions_ != nullptr) ++exemptions_->at(static_cast<size_t>(reason));
  return applies;
}

void Situation::set_line(const std::vector<LineEntry>& entries) {
  constexpr size_t kExaminedPerQueue = 2;
  with_pool.tenants = world.tenants;
  line.clear();
  int64_t longest_ms = 0;
  for (const Tenant& tenant : world.tenants) longest_ms = std::max(longest_ms, tenant.limit_ms());
  std::map<const Queue*, std::pair<size_t, HostSet>> queues;  // their waiting jobs, and their hosts
  for (const LineEntry& entry : entries) {
    Waiter job{{state.job(entry.id), &state.queues().at(entry.queue), entry.id}, entry};
    longest_ms = std::max(longest_ms, job.limit_ms());
    auto& [waiting, hosts] = queues[job.queue];
    for (size_t i = 0; site.is_large && waiting == 0 && i < world.machines.size(); ++i)
      hosts[world.machines[i]->number] = is_in_queue(*job.queue, world.machines[i]->name);
    job.is_examined = ++waiting <= kExaminedPerQueue || !site.is_large;
    job.may_be_limited = !job.is_examined;
    job.reserved_until_ms = job.is_examined ? 0 : world.time_ms;
    if (job.is_examined) examine(&job);
    if (!job.is_examined || job.usable_hosts.any()) job.usable_hosts |= hosts;
    if (competitors_ != nullptr && job.competes()) competitors_->insert(job.id);
    line.push_back(std::move(job));
  }
  overdue_after_ms_ = std::min(longest_ms, site.order.overdue_after_s * 1000);
}

void Situation::read_jobs() {
  for (JobId id = 1; id < state.next_job(); ++id) {
    const Job* const job = state.job(id);
    if (job == nullptr || job->id != id || job->spec.step) continue;
    if (job->state == JobState::kPending) pending.push_back(job);
    if (job->attempt > (has_hosts(job->state) ? 1 : 0)) users_with_past_runs.insert(job->spec.user);
    if (!has_hosts(job->state)) continue;
    Tenant tenant{{job, &state.queues().at(job->spec.queue), id}, job->allocs};
    tenant.end_ms = plus(job->placed_ms, tenant.longest_ms());
    tenant.is_leaving = job->desired == Desired::kKill;
    tenant.is_late_for_scheduler = plus(job->placed_ms, tenant.limit_ms()) < site.restart_ms &&
                                   site.restart_ms <= world.time_ms;
    world.tenants.push_back(std::move(tenant));
  }
}

Machine& Situation::add_machine(const HostAttrs& host, const std::string& rack) {
  Machine& machine = machines_.emplace_back(machine_of(host, rack));
  machine.number = machines_.size() - 1;
  XCE_CHECK(machine.number < HostSet().size());
  for (const HostWeight& one : site.weights)
    if (one.hosts == host.name) machine.weight = one.weight;
  return machine;
}

void Situation::read_hosts() {
  for (const auto& [name, host] : state.hosts()) {
    const bool is_open = host.state == HostState::kUp && !host.drained;
    const auto pool = state.policies().find("pool " + host.instance_of_pool->pool);
    if (!is_open && pool != state.policies().end()) continue;  // see read_pool()
    Machine& machine = add_machine(host.attrs, host.location);
    if (pool != state.policies().end()) machine.price_micros = pool->second.pool->price_micros;
    (is_open ? world.machines : world.closed).push_back(&machine);
  }
  if (const auto license = state.policies().find("license solver");
      license != state.policies().end())
    world.licenses = license->second.license.total;
  with_pool = world;
  for (const auto& [key, policy] : state.policies())
    if (policy.kind == PolicyKind::kPool) read_pool(policy.pool);
}

void Situation::read_pool(const Pool& pool) {
  has_pool = true;
  for (const std::string& name : host_names_of(pool)) {
    HostAttrs host;
    host.name = name;
    host.cpus = pool.cpus;
    host.memory_mb = pool.memory_mb;
    host.gres = pool.gres;
    if (world.find(host.name) != nullptr) continue;
    Machine& machine = add_machine(host, "");
    machine.price_micros = pool.price_micros;
    with_pool.machines.push_back(&machine);
  }
}

void Situation::examine(Waiter* job) const {
  const bool names_reservation = !job->spec().options->reservation.empty();
  const World idle = with_pool.without_tenants();
  if (!has_licenses(idle, *job)) return;
  job->is_limited = true;
  job->reserved_until_ms = earliest_start_ms(idle, *job);
  // Other reservations may exclude the job only for a part of its own.
  const Reservation* const named = named_reservation(world, *job);
  const bool runs_later =
      named != nullptr && named->start_ms <= world.time_ms && job->reserved_until_ms != kNoTime;
  const auto judge = [&](const World& hosts) {
    const World empty =
        hosts.without_tenants().at(runs_later ? job->reserved_until_ms : hosts.time_ms);
    for (const Placement& placement :
         placements(names_reservation ? empty : empty.without_reservations(), *job)) {
      job->usable_hosts |= hosts_blocked_by(empty, job->spec(), placement);
      job->is_limited = job->is_limited && !rules.broken_limit(hosts, *job, placement, 10).empty();
      job->may_be_limited = job->may_be_limited || !rules.covers(hosts, *job, placement);
    }
  };
  judge(with_pool);
  // The further hosts of a pool would make a rack larger.
  for (World fewer = with_pool;
       job->may_be_limited && fewer.machines.size() > world.machines.size();) {
    fewer.machines.pop_back();
    judge(fewer);
  }
  job->is_limited = job->is_limited && !is_covered_with_other_cards(with_pool, rules, *job);
  if (!job->is_limited) return;
  job->may_keep_promise = competitors_ == nullptr || competitors_->count(job->id) != 0;
  const int64_t start_ms = earliest_start_ms(world, *job);
  if (start_ms == kNoTime || start_ms == world.time_ms) return;
  const World later = world.at(start_ms);
  const bool is_covered = absl::c_any_of(placements(later, *job), [&](const Placement& hosts) {
    return rules.broken_limit(later, *job, hosts, 10).empty();
  });
  // Its turn may have come before the starts of this moment, when it had other hosts.
  World at_turn = world.without_tenants();
  for (const Tenant& other : world.tenants) {
    if (other.job->placed_ms != world.time_ms) at_turn.tenants.push_back(other);
  }
  const bool is_same_time = earliest_start_ms(at_turn, *job) == start_ms;
  job->outwaits_limit = is_covered && is_same_time;
  job->may_keep_promise = job->may_keep_promise || is_covered || !is_same_time;
}

const Waiter* Situation::waiter(JobId id) const {
  const auto found = absl::c_find_if(
      line, [id](const Waiter& job) { return job.id <= id && id < job.job->id + job.job->tasks; });
  return found == line.end() ? nullptr : &*found;
}

bool Situation::has_leaving_jobs() const {
  return absl::c_any_of(world.tenants, [](const Tenant& tenant) { return tenant.is_leaving; });
}

bool Situation::is_maybe_overdue(const Request& request) const {
  return world.time_ms - request.job->submit_ms >= overdue_after_ms_;
}

bool Situation::is_surely_overdue(const Request& request) const {
  const Job& job = *request.job;
  return job.spec.dependencies.empty() && job.attempt == 0 &&
         world.time_ms - std::max(job.eligible_ms, job.spec.options->begin_ms) >= overdue_after_ms_;
}

// The further hosts of a pool can be smaller, but also make a rack larger.
uint64_t Situation::least_size_ppm(const Request& job) const {
  const uint64_t later_ppm = Rules::least_size_ppm(with_pool, job);
  const uint64_t now_ppm = has_pool ? Rules::least_size_ppm(world, job) : 0;
  return now_ppm == 0 ? later_ppm : std::min(now_ppm, later_ppm);
}

uint64_t Situation::most_size_ppm(const Request& job) const {
  World all = with_pool.without_tenants();
  all.machines.insert(all.machines.end(), all.closed.begin(), all.closed.end());
  return Rules::most_size_ppm(all, job);
}

bool Situation::might_preempt(const Request& job, const Request& victim) const {
  return rules.may_preempt(job, nullptr, victim) ||
         (rules.has_guarantee(job) &&
          rules.may_preempt(job, rules.claim_of(world, job, least_size_ppm(job)), victim));
}

bool Situation::might_preempt(const Request& job) const {
  const Association* const claim =
      rules.has_guarantee(job) ? rules.claim_of(world, job, least_size_ppm(job)) : nullptr;
  return absl::c_any_of(world.tenants,
                        [&](const Tenant& other) { return rules.may_preempt(job, claim, other); });
}

bool Situation::may_take_room(const Waiter& job) const {
  return job.competes() || (job.usable_hosts.any() && might_preempt(job));
}

const Association* Situation::sure_claim(const Waiter& job) const {
  if (!rules.has_guarantee(job)) return nullptr;
  const Association* const claim = rules.claim_of(world, job, most_size_ppm(job));
  if (claim == nullptr) return nullptr;
  // An overdue job keeps its part of the guarantee.
  for (const Waiter& other : line)
    if (other.job != job.job && rules.is_in(other, *claim) && is_maybe_overdue(other))
      return nullptr;
  return claim;
}

const Association* Situation::claim_to_preempt(const Waiter& job) const {
  const bool has_cards =
      absl::c_any_of(machines_, [](const Machine& one) { return one.cards != 0; });
  return has_cards && is_exclusive_without_gpus(job) ? nullptr : sure_claim(job);
}

bool Situation::may_be_kept_from(const Waiter& job) const {
  for (const Waiter& other : line) {
    if (&other == &job || other.usable_hosts.none()) continue;
    if (&other > &job) {  // a guarantee does not let the job take an overdue job's part of a limit
      if (rules.has_guarantee(job) && is_maybe_overdue(other) && rules.share_a_limit(other, job))
        return true;
      continue;
    }
    if (may_take_room(other) && other.licenses() != 0 && job.licenses() != 0) return true;
    if (other.reserved_until_ms == world.time_ms && rules.share_a_limit(other, job) &&
        (is_maybe_overdue(other) || (other.competes() && has_pool) || might_preempt(other)))
      return true;
  }
  return false;
}

bool Situation::is_free_in_time(const Waiter& job) const {
  if (!job.outwaits_limit) return false;
  const World later = world.at(earliest_start_ms(world, job));
  return absl::c_all_of(placements(later.without_tenants(), job), [&](const Placement& hosts) {
    return rules.covers_after(world, later, job, hosts);
  });
}

const Waiter* Situation::first_for_hosts(int64_t* horizon_ms) const {
  *horizon_ms = kNoTime;
  for (const Waiter& job : line) {
    if (!job.competes()) {
      // It may get a claim on hosts and limits by preempting for its limit.
      if (exempts(Exemption::kRoomIsMade, may_take_room(job))) break;
      continue;
    }
    if (job.reserved_until_ms == world.time_ms) {
      const bool is_unsure =
          exempts(Exemption::kLimitedHosts, job.may_be_limited && !is_free_in_time(job)) ||
          exempts(Exemption::kKeptLimit, may_be_kept_from(job));
      return is_unsure ? nullptr : &job;
    }
    if (exempts(Exemption::kNoBackfill, site.order.backfill == SiteOrder::kNone)) return nullptr;
    *horizon_ms = std::min(*horizon_ms, job.reserved_until_ms);
  }
  return nullptr;
}

}  // namespace xce::planning
