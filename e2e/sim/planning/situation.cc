#include "e2e/sim/planning/situation.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "model/configuration/pool_rules.h"

namespace xce::planning {

Situation::Situation(const state::State& state, const Site& site,
                     const std::vector<LineEntry>& entries, Exemptions* exemptions)
    : state(state), site(site), rules(&state.policies()), exemptions_(exemptions) {
  world.time_ms = state.now_ms();
  world.queues = &state.queues();
  for (const auto& [name, reservation] : state.reservations())
    world.reservations.push_back(&reservation);
  read_jobs();
  read_hosts();
  set_line(entries);
}

bool Situation::exempts(const char* reason, bool applies) const {
  if (applies && exemptions_ != nullptr) ++(*exemptions_)[reason];
  return applies;
}

void Situation::set_line(const std::vector<LineEntry>& entries) {
  with_pool.tenants = world.tenants;
  line.clear();
  for (const LineEntry& entry : entries) line.push_back(waiter_of(entry));
}

void Situation::read_jobs() {
  for (JobId id = 1; id < state.next_job(); ++id) {
    const Job* const job = state.job(id);
    if (job == nullptr || job->id != id || job->spec.step) continue;
    if (job->state == JobState::kPending) pending.push_back(job);
    if (!has_hosts(job->state)) continue;
    Tenant tenant{{job, &state.queues().at(job->spec.queue), id}, job->allocs};
    tenant.end_ms = plus(job->placed_ms, tenant.longest_ms());
    tenant.is_leaving = job->desired == Desired::kKill;
    world.tenants.push_back(std::move(tenant));
  }
}

void Situation::read_hosts() {
  for (const auto& [name, host] : state.hosts()) {
    if (host.state != HostState::kUp || host.drained) continue;
    Machine& machine = world.machines.emplace_back(machine_of(host.attrs, host.location));
    for (const HostWeight& one : site.weights)
      if (one.hosts == name) machine.weight = one.weight;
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
    if (world.find(host.name) == nullptr) with_pool.machines.push_back(machine_of(host, ""));
  }
}

Waiter Situation::waiter_of(const LineEntry& entry) const {
  Waiter job{{state.job(entry.id), &state.queues().at(entry.queue), entry.id}, entry};
  const bool names_reservation = !job.spec().options->reservation.empty();
  const World idle = with_pool.without_tenants();
  if (!has_licenses(idle, job)) return job;
  job.is_limited = true;
  const auto judge = [&](const World& hosts) {
    const World empty = hosts.without_tenants();
    for (const Placement& placement :
         placements(names_reservation ? empty : empty.without_reservations(), job)) {
      for (const Blocked& part : blocked_by(empty, job.spec(), placement))
        job.usable_hosts.insert(part.host->name);
      job.is_limited = job.is_limited && !rules.broken_limit(hosts, job, placement, 10).empty();
      job.may_be_limited =
          job.may_be_limited || !rules.broken_limit(hosts, job, placement, -10).empty();
    }
  };
  judge(with_pool);
  // The further hosts of a pool would make a rack larger.
  if (has_pool && job.may_be_limited) judge(world);
  job.reserved_until_ms = earliest_start_ms(idle, job);
  return job;
}

const Waiter* Situation::waiter(JobId id) const {
  const auto found = absl::c_find_if(
      line, [id](const Waiter& job) { return job.id <= id && id < job.job->id + job.job->tasks; });
  return found == line.end() ? nullptr : &*found;
}

bool Situation::has_leaving_jobs() const {
  return absl::c_any_of(world.tenants, [](const Tenant& tenant) { return tenant.is_leaving; });
}

int64_t Situation::overdue_after_ms() const {
  int64_t longest_ms = 0;
  for (const Tenant& tenant : world.tenants) longest_ms = std::max(longest_ms, tenant.limit_ms());
  for (const Waiter& job : line) longest_ms = std::max(longest_ms, job.limit_ms());
  return std::min(longest_ms, site.order.overdue_after_s * 1000);
}

bool Situation::is_maybe_overdue(const Request& request) const {
  return world.time_ms - request.job->submit_ms >= overdue_after_ms();
}

bool Situation::is_surely_overdue(const Request& request) const {
  const Job& job = *request.job;
  return job.spec.dependencies.empty() && job.attempt == 0 &&
         world.time_ms - std::max(job.eligible_ms, job.spec.options->begin_ms) >=
             overdue_after_ms();
}

// The further hosts of a pool can be smaller, but also make a rack larger.
uint64_t Situation::least_size_ppm(const Request& job) const {
  const uint64_t later_ppm = Rules::least_size_ppm(with_pool, job);
  const uint64_t now_ppm = has_pool ? Rules::least_size_ppm(world, job) : 0;
  return now_ppm == 0 ? later_ppm : std::min(now_ppm, later_ppm);
}

bool Situation::might_preempt(const Request& job, const Request& victim) const {
  return rules.may_preempt(job, rules.claim_of(world, job, least_size_ppm(job)), victim);
}

bool Situation::might_preempt(const Request& job) const {
  const Association* const claim =
      rules.has_guarantee(job) ? rules.claim_of(world, job, least_size_ppm(job)) : nullptr;
  return absl::c_any_of(world.tenants,
                        [&](const Tenant& other) { return rules.may_preempt(job, claim, other); });
}

const Association* Situation::sure_claim(const Waiter& job) const {
  if (!rules.has_guarantee(job)) return nullptr;
  const Association* const claim = rules.claim_of(world, job, Rules::most_size_ppm(with_pool, job));
  if (claim == nullptr) return nullptr;
  // An overdue job keeps its part of the guarantee.
  for (const Waiter& other : line)
    if (other.job != job.job && rules.is_in(other, *claim) && is_maybe_overdue(other))
      return nullptr;
  return claim;
}

bool Situation::may_be_kept_from(const Waiter& job) const {
  for (const Waiter& other : line) {
    if (&other == &job) break;
    if (other.usable_hosts.empty()) continue;
    if (other.competes() && other.licenses() != 0 && job.licenses() != 0) return true;
    if (other.reserved_until_ms == world.time_ms && rules.share_a_limit(other, job) &&
        (is_maybe_overdue(other) || (other.competes() && (has_pool || might_preempt(other)))))
      return true;
  }
  return false;
}

const Waiter* Situation::first_for_hosts(int64_t* horizon_ms) const {
  *horizon_ms = kNoTime;
  for (const Waiter& job : line) {
    if (!job.competes()) continue;
    if (job.reserved_until_ms == world.time_ms)
      return exempts("the first job may wait for a limit",
                     job.may_be_limited || may_be_kept_from(job))
                 ? nullptr
                 : &job;
    if (site.order.backfill == SiteOrder::kNone) return nullptr;
    *horizon_ms = std::min(*horizon_ms, job.reserved_until_ms);
  }
  return nullptr;
}

}  // namespace xce::planning
