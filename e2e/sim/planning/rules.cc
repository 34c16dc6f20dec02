#include "e2e/sim/planning/rules.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"

namespace xce::planning {
namespace {

struct Sums {
  uint64_t jobs = 0, cpus = 0, memory_mb = 0, gpu_ppm = 0;
  std::set<std::string> hosts;
  std::map<std::string, uint64_t> type_ppm, reserved_ppm_s;

  void add(const World& world, const Request& request, const Placement& placement,
           int64_t overrun_ms = 0) {
    ++jobs;
    for (const Blocked& part : blocked_by(world, request.spec(), placement)) {
      cpus += part.cpus;
      memory_mb += part.memory_mb;
      gpu_ppm += part.gpu_ppm;
      for (const auto& [type, ppm] : part.type_ppm) type_ppm[type] += ppm;
      hosts.insert(part.host->name);
    }
    if (request.longest_ms() == kNoTime) return;
    for (const auto& [resource, ppm] : prices_ppm(world, request, placement))
      reserved_ppm_s[resource] += ppm * ((request.longest_ms() + overrun_ms) / 1000);
  }
};

// A job breaks only the limits on what it uses itself.
bool breaks(const Scope& scope, Sums job, Sums all, int64_t slack_s) {
  const Quota& quota = scope.quota;
  const auto over = [](uint64_t limit, uint64_t own, uint64_t sum) {
    return limit != 0 && own != 0 && sum > limit;
  };
  if (over(quota.max_running, 1, all.jobs) || over(quota.max_cpus, 1, all.cpus) ||
      over(quota.max_gpus * kOne, job.gpu_ppm, all.gpu_ppm) ||
      over(quota.max_hosts, 1, all.hosts.size()) || over(quota.max_nodes, 1, job.hosts.size()) ||
      over(quota.max_memory_mb, job.memory_mb, all.memory_mb))
    return true;
  for (const Gres& limit : scope.max_gres)
    if (job.type_ppm[limit.name] != 0 && all.type_ppm[limit.name] > limit.count * kOne) return true;
  if (scope.budgeted == nullptr) return false;
  for (const TimeBudget& budget : scope.budgeted->budgets) {
    uint64_t seconds = all.reserved_ppm_s[budget.resource] / kOne;
    for (const TimeUsed& used : scope.budgeted->used)
      if (used.resource == budget.resource) seconds += used.seconds;
    if (job.reserved_ppm_s[budget.resource] != 0 && seconds > budget.minutes * 60 + slack_s)
      return true;
  }
  return false;
}

bool limits_anything(const Scope& scope) {
  const Quota& quota = scope.quota;
  return (quota.max_running | quota.max_cpus | quota.max_gpus | quota.max_hosts | quota.max_nodes |
          quota.max_memory_mb) != 0 ||
         !scope.max_gres.empty() || scope.budgeted != nullptr;
}

const std::vector<Gres>& first_gres_of(const JobSpec& spec) {
  const JobOptions& options = spec.options;
  if (!options.parts.empty()) return options.parts[0].gres;
  return options.total_gpus.empty() ? spec.gres.get() : options.total_gpus;
}

// A job with GPUs counts with those. Any other counts with its larger share of the CPUs or memory.
uint64_t counted_ppm(const Blocked& part, bool in_gpus) {
  if (in_gpus) return part.gpu_ppm;
  const Machine& host = *part.host;
  return std::max(part.cpus * kOne, host.cpus * kOne * part.memory_mb / host.memory_mb);
}

}  // namespace

std::map<std::string, uint64_t> prices_ppm(const World& world, const Request& request,
                                           const Placement& placement) {
  uint64_t cpu_ppm = 0, gpu_ppm = 0;
  for (const Blocked& part : blocked_by(world, request.spec(), placement)) {
    cpu_ppm += part.cpus * kOne;
    gpu_ppm += part.gpu_ppm;
  }
  // The only weights in sites are gres/gpu=1.
  return {{"cpu", cpu_ppm},
          {"gres/gpu", gpu_ppm},
          {"billing", request.queue->billing_weights.empty() ? cpu_ppm : gpu_ppm}};
}

bool is_exclusive_without_gpus(const Request& request) {
  const JobSpec& spec = request.spec();
  return (spec.exclusive || spec.options->exclusive_racks) && first_gres_of(spec).empty();
}

const Policy* Rules::find(const std::string& key) const {
  const auto found = policies_.find(key);
  return found == policies_.end() ? nullptr : &found->second;
}

const std::vector<const Association*>& Rules::accounts_of(const Request& request) const {
  const auto [known, is_new] = accounts_.try_emplace(request.spec().account);
  std::vector<const Association*>& accounts = known->second;
  if (!is_new) return accounts;
  for (const Policy* policy = find("account " + request.spec().account.get()); policy != nullptr;
       policy = find("account " + policy->association.parent))
    accounts.push_back(&policy->association);
  return accounts;
}

bool Rules::is_in(const Request& request, const Association& account) const {
  return absl::c_linear_search(accounts_of(request), &account);
}

const std::vector<Scope>& Rules::scopes_of(const Request& request) const {
  const JobSpec& spec = request.spec();
  const Queue& queue = *request.queue;
  const auto [known, is_new] = scopes_.try_emplace({request.job->id, &queue});
  std::vector<Scope>& scopes = known->second;
  if (!is_new) return scopes;
  const auto add = [&scopes](Scope scope, const auto&... name) {
    if (!limits_anything(scope)) return;
    scope.name = absl::StrCat(name...);
    scopes.push_back(std::move(scope));
  };
  add({"", Quota{queue.max_running}}, "queue ", queue.name);
  add({"", Quota{queue.max_running_per_user, 0, queue.max_cpus_per_user}}, "queue ", queue.name,
      " user ", spec.user);
  add({"", Quota{spec.array_limit}}, "array ", request.job->array_id);
  if (const Policy* const policy = find("qos " + spec.options->qos)) {
    const Qos& qos = policy->qos;
    add({"", qos.all, qos.max_gres}, "qos ", qos.name);
    add({"", qos.each_user, qos.max_gres_per_user}, "qos ", qos.name, " user ", spec.user);
    if (!spec.account.empty()) add({"", qos.each_account}, "qos ", qos.name, spec.account.get());
  }
  if (const Policy* const own = find("account " + spec.account.get() + " user " + spec.user)) {
    QueueQuota applying{"", own->association.quota};
    for (const QueueQuota& entry : own->association.queue_limits)
      if (entry.queue == queue.name) applying = entry;
    add({"", applying.quota}, "account ", spec.account.get(), " user ", spec.user,
        applying.queue.empty() ? "" : " in ", applying.queue);
  }
  for (const Association* const account : accounts_of(request))
    add({"", account->quota, account->max_gres, account->budgets.empty() ? nullptr : account},
        "account ", account->account);
  return scopes;
}

bool Rules::share_a_limit(const Request& a, const Request& b) const {
  const std::vector<Scope>&of_a = scopes_of(a), &of_b = scopes_of(b);
  return absl::c_find_first_of(of_a, of_b, [](const Scope& x, const Scope& y) {
           return x.name == y.name;
         }) != of_a.end();
}

std::string Rules::broken_limit(const World& world, const Request& request,
                                const Placement& placement, int64_t slack_s) const {
  for (const Scope& scope : scopes_of(request)) {
    Sums job;
    job.add(world, request, placement);
    Sums all = job;
    for (const Tenant& tenant : world.tenants) {
      // A job that changes after its time limit may get a new grace period.
      const int64_t overrun_ms = world.time_ms - plus(tenant.job->placed_ms, tenant.limit_ms());
      const bool may_overrun =
          slack_s < 0 && (tenant.is_leaving || tenant.is_late_for_scheduler) && overrun_ms > 0;
      for (const Scope& other : scopes_of(tenant))
        if (other.name == scope.name)
          all.add(world, tenant, tenant.placement, may_overrun ? overrun_ms : 0);
    }
    if (breaks(scope, job, all, slack_s)) return scope.name;
  }
  return "";
}

bool Rules::covers_after(const World& world, const World& rest, const Request& request,
                         const Placement& placement) const {
  const auto has_budget = [](const Scope& scope) { return scope.budgeted != nullptr; };
  return covers(absl::c_any_of(scopes_of(request), has_budget) ? world : rest, request, placement);
}

bool Rules::has_guarantee(const Request& request) const {
  return absl::c_any_of(accounts_of(request), [&request](const Association* account) {
    return guarantee_ppm(request, *account) != 0;
  });
}

std::string Rules::guaranteed_resource(const Request& request, const Association& account) {
  const auto resource_of = [&account](const std::vector<Gres>& gres) -> std::string {
    if (gres.empty()) return "cpu";
    for (const Gres& type : account.guaranteed_gres)
      if (type.name == gres[0].name) return type.name;
    return "gpu";
  };
  const std::vector<JobPart>& parts = request.spec().options->parts;
  std::string first = resource_of(first_gres_of(request.spec()));
  for (const JobPart& part : parts)
    if (resource_of(part.gres) != first) return "";
  return first;
}

uint64_t Rules::guarantee_ppm(const Request& request, const Association& account) {
  const std::string resource = guaranteed_resource(request, account);
  if (resource.empty()) return 0;
  for (const Gres& type : account.guaranteed_gres)
    if (type.name == resource) return type.count * kOne;
  return (resource == "cpu" ? account.guaranteed_cpus : account.guaranteed_gpus) * kOne;
}

uint64_t Rules::size_ppm(const World& world, const Request& request, const Placement& placement) {
  const bool in_gpus = !first_gres_of(request.spec()).empty();
  uint64_t ppm = 0;
  for (const Blocked& part : blocked_by(world, request.spec(), placement))
    ppm += counted_ppm(part, in_gpus);
  return ppm;
}

namespace {

// The sizes of so many tasks, or of one host's share, on each host that could ever have them.
std::map<std::string, uint64_t> sizes_by_host_ppm(const World& world, const Request& request,
                                                  Job job, uint32_t tasks) {
  JobOptions options = job.spec.options;
  options.max_nodes = options.segment = 0;
  options.tasks = tasks > 1 && options.total_gpus.empty() ? tasks : 0;
  for (Gres& total : options.total_gpus) total.count = tasks;
  job.spec.options = std::move(options);
  job.spec.nodes = 1;
  std::vector<Reservation> open;
  for (const Reservation* const reservation : world.reservations) {
    if (reservation->name != job.spec.options->reservation) continue;
    Reservation& own = open.emplace_back();
    own.name = reservation->name;
    own.hosts = reservation->hosts;
    own.all_hosts = reservation->all_hosts;
    own.users = {job.spec.user};
    own.end_ms = reservation->end_ms;
  }
  World idle = world.without_tenants().without_reservations();
  for (const Reservation& reservation : open) idle.reservations.push_back(&reservation);
  const Request part = request_of_part(world, request, job);
  std::map<std::string, uint64_t> sizes;
  for (const Placement& placement : placements(idle, part)) {
    if (placement.size() == 1) sizes[placement[0].host] = Rules::size_ppm(idle, part, placement);
  }
  return sizes;
}

std::vector<uint64_t> sizes_per_host_ppm(const World& world, const Request& request,
                                         const Job& job) {
  std::vector<uint64_t> sizes;
  for (const auto& [host, ppm] : sizes_by_host_ppm(world, request, job, 1)) sizes.push_back(ppm);
  return sizes;
}

// The most that the job's tasks count if they fill as few equal hosts as they can.
uint64_t packed_size_ppm(const World& world, const Tenant& job) {
  const uint32_t tasks = dealt_count_of(job.spec());
  std::map<std::string, std::vector<uint64_t>> sizes;  // of 1, 2, ... tasks
  for (uint32_t count = 1; count <= tasks; ++count) {
    for (const auto& [host, ppm] : sizes_by_host_ppm(world, job, *job.job, count))
      sizes[host].push_back(ppm);
  }
  uint64_t most_ppm = sizes.empty() ? UINT64_MAX : 0;
  for (const auto& [host, ppm] : sizes) {
    const size_t hosts = std::max<size_t>(job.spec().nodes, (tasks + ppm.size() - 1) / ppm.size());
    const size_t each = tasks / hosts, larger = tasks % hosts;
    most_ppm = std::max(most_ppm,
                        (hosts - larger) * ppm[each - 1] + (larger == 0 ? 0 : larger * ppm[each]));
  }
  return most_ppm;
}

uint64_t running_size_ppm(const World& world, const Tenant& job) {
  const uint64_t ppm = Rules::size_ppm(world, job, job.placement);
  const JobOptions& options = job.spec().options;
  const bool packs = dealt_count_of(job.spec()) >= job.placement.size() && !options.spread &&
                     !options.exclusive_racks && job.placement.size() > 1;
  return packs ? std::min(ppm, packed_size_ppm(world, job)) : ppm;
}

}  // namespace

uint64_t Rules::least_size_ppm(const World& world, const Request& request) {
  uint64_t ppm = 0;
  for (const Job& part : parts_alone(*request.job)) {
    const std::vector<uint64_t> sizes = sizes_per_host_ppm(world, request, part);
    if (sizes.empty()) return 0;
    const JobSpec& spec = part.spec;
    const uint64_t hosts = spec.options->exclusive_racks ? 1 : spec.nodes;
    // Tasks can share a host, with its memory and GPUs, but not their CPUs.
    const bool counts_cpus = first_gres_of(request.spec()).empty();
    const uint64_t cpus = counts_cpus ? uint64_t{spec.options->tasks} * spec.cpus : 0;
    ppm += std::max(*absl::c_min_element(sizes) * hosts, cpus * kOne);
  }
  return ppm;
}

uint64_t Rules::most_size_ppm(const World& world, const Request& request) {
  uint64_t ppm = 0;
  for (const Job& part : parts_alone(*request.job)) {
    const std::vector<uint64_t> sizes = sizes_per_host_ppm(world, request, part);
    if (sizes.empty()) return 0;
    ppm += *absl::c_max_element(sizes) *
           std::max({part.spec.nodes, part.spec.options->max_nodes, dealt_count_of(part.spec)});
  }
  return ppm;
}

uint64_t Rules::used_ppm(const World& world, const Request& like,
                         const Association& account) const {
  uint64_t ppm = 0;
  for (const Tenant& tenant : world.tenants)
    if (!tenant.is_leaving && is_in(tenant, account) &&
        guaranteed_resource(tenant, account) == guaranteed_resource(like, account))
      ppm += running_size_ppm(world, tenant);
  return ppm;
}

const Association* Rules::claim_of(const World& world, const Request& request,
                                   uint64_t size_ppm) const {
  for (const Association* const account : accounts_of(request)) {
    const uint64_t guaranteed_ppm = guarantee_ppm(request, *account);
    if (guaranteed_ppm != 0 && used_ppm(world, request, *account) + size_ppm <= guaranteed_ppm)
      return account;
  }
  return nullptr;
}

bool Rules::may_preempt(const Request& job, const Association* claim, const Request& victim) const {
  if (victim.queue->preemptible && victim.queue->priority < job.queue->priority) return true;
  const Policy* const qos = find("qos " + job.spec().options->qos);
  if (qos != nullptr && absl::c_linear_search(qos->qos.preempts, victim.spec().options->qos) &&
      victim.queue->priority <= job.queue->priority)
    return true;
  return claim != nullptr && !is_in(victim, *claim);
}

int64_t Rules::preemptible_ms(const Tenant& victim) const {
  const Policy* const qos = find("qos " + victim.spec().options->qos);
  const int64_t min_run_s =
      std::max(victim.queue->min_run_s, qos == nullptr ? 0 : qos->qos.min_run_s);
  return victim.job->start_ms + min_run_s * 1000;
}

bool Rules::is_spared(const World& world, const Tenant& job, const Association& account) const {
  const auto qualifies = [&](const Tenant& one) {
    const auto is_preempted = [](const Attempt& run) { return run.stop == StopCause::kPreempted; };
    return absl::c_count_if(one.job->attempts->earlier, is_preempted) >= 3 && !one.is_leaving &&
           is_in(one, account) &&
           guaranteed_resource(one, account) == guaranteed_resource(job, account) &&
           running_size_ppm(world, one) <= guarantee_ppm(one, account);
  };
  return qualifies(job) && absl::c_none_of(world.tenants, [&](const Tenant& other) {
           return other.id < job.id && qualifies(other);
         });
}

bool Rules::protects_any(const World& world, const Request& job, uint64_t job_ppm,
                         const std::vector<const Tenant*>& victims) const {
  for (const Tenant* const victim : victims) {
    for (const Association* const account : accounts_of(*victim)) {
      if (guarantee_ppm(*victim, *account) == 0) continue;
      if (is_spared(world, *victim, *account)) return true;
      // What the account would use if this victim alone stayed.
      uint64_t ppm = used_ppm(world, *victim, *account);
      for (const Tenant* const other : victims)
        if (other != victim && is_in(*other, *account) &&
            guaranteed_resource(*other, *account) == guaranteed_resource(*victim, *account))
          ppm -= running_size_ppm(world, *other);
      const Association* const claim = claim_of(world, job, job_ppm);
      const std::vector<const Association*>& upwards = accounts_of(job);
      const bool has_lower_claim = absl::c_find(upwards, claim) < absl::c_find(upwards, account);
      const bool takes_their_place =
          is_in(job, *account) &&
          guaranteed_resource(job, *account) == guaranteed_resource(*victim, *account) &&
          (has_lower_claim ||
           ppm - running_size_ppm(world, *victim) + job_ppm <= guarantee_ppm(*victim, *account));
      if (ppm <= guarantee_ppm(*victim, *account) && !takes_their_place) return true;
    }
  }
  return false;
}

}  // namespace xce::planning
