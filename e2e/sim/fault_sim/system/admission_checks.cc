#include "e2e/sim/fault_sim/system/admission_checks.h"

#include <algorithm>
#include <functional>
#include <set>

#include "e2e/sim/fault_sim/system/racks.h"
#include "model/accounting/budget.h"
#include "model/accounting/inheritance.h"
#include "model/accounting/quota.h"
#include "model/fit/parts.h"
#include "model/types/gpu_fractions.h"
#include "model/types/job_queues.h"

namespace xce::sim {
namespace {

using Matches = std::function<bool(const JobSpec&)>;

// A set of limits, and the jobs that count against it.
struct Scope {
  std::string name;
  Quota quota;
  Matches matches;
};

bool contains(const std::vector<std::string>& names, const std::string& name) {
  return std::count(names.begin(), names.end(), name) != 0;
}

const Policy* find_policy(const Scene& scene, const std::string& key) {
  const auto found = scene.state.policies().find(key);
  return found == scene.state.policies().end() ? nullptr : &found->second;
}

// Of the user's limits in this queue: the queue's own, or those for all queues without any.
Scope member_scope(const Association& member, const std::string& queue) {
  const auto entry_of = [&member](const std::string& name) -> const QueueQuota* {
    for (const QueueQuota& entry : member.queue_limits)
      if (entry.queue == name) return &entry;
    return nullptr;
  };
  const QueueQuota* const entry = entry_of(queue);
  return {"its user", entry == nullptr ? member.quota : entry->quota,
          [&member, entry, entry_of](const JobSpec& other) {
            return other.account.get() == member.account && other.user == member.user &&
                   entry_of(other.queue) == entry;
          }};
}

std::vector<Scope> account_scopes(const Scene& scene, const JobSpec& spec, const Queue& queue) {
  std::vector<Scope> scopes;
  const std::string &account = spec.account, &user = spec.user, &qos = spec.options->qos;
  if (const Policy* const all = find_policy(scene, association_key(account)))
    scopes.push_back({"its account", all->association.quota,
                      [account](const JobSpec& other) { return other.account.get() == account; }});
  if (const Policy* const own = find_policy(scene, association_key(account, user)))
    scopes.push_back(member_scope(own->association, queue.name));
  if (const Policy* const named = find_policy(scene, "qos " + qos))
    scopes.push_back({"its QOS", named->qos.all,
                      [qos](const JobSpec& other) { return other.options->qos == qos; }});
  return scopes;
}

std::vector<Scope> queue_scopes(const Queue& queue, const std::string& user) {
  Scope all{"its queue", {}, [&queue](const JobSpec& other) { return other.queue == queue.name; }};
  all.quota.max_running = queue.max_running;
  Scope own{"its queue per user", {}, [&queue, user](const JobSpec& other) {
              return other.queue == queue.name && other.user == user;
            }};
  own.quota.max_running = queue.max_running_per_user;
  own.quota.max_cpus = queue.max_cpus_per_user;
  return {all, own};
}

bool too_long(const JobSpec& spec, uint32_t most_s) {
  return most_s != 0 && (spec.time_limit_s == 0 || spec.time_limit_s > most_s);
}

bool exceeds_job_budget(const Scene& scene, const JobSpec& spec, uint64_t cpus) {
  const Policy* const account = find_policy(scene, association_key(spec.account));
  if (account == nullptr || account->association.job_budgets.empty()) return false;
  return spec.time_limit_s == 0 ||
         cpus * spec.time_limit_s > account->association.job_budgets[0].minutes * 60;
}

// The limit on one job's size that it exceeds, or "".
std::string excess_in_size(const Scene& scene, const JobSpec& spec, const Queue& queue) {
  const uint64_t cpus = fit::totals_of(spec).cpus;
  if (exceeds_job_budget(scene, spec, cpus)) return "it exceeds its budget per job";
  const uint64_t host_cpus = std::max(spec.cpus, spec.options->min_cpus);
  if (queue.max_memory_per_cpu_mb != 0 && spec.memory_mb > host_cpus * queue.max_memory_per_cpu_mb)
    return "it has too much memory per CPU";
  const Policy* const qos = find_policy(scene, "qos " + spec.options->qos);
  if (qos != nullptr && spec.nodes < qos->qos.min_nodes) return "it has too few hosts for its QOS";
  if (qos == nullptr || !qos->qos.deny_on_limit) return "";
  for (const Scope& scope : account_scopes(scene, spec, queue))
    if (exceeds(scope.quota, &Quota::max_cpus, cpus))
      return "it has too many CPUs for " + scope.name;
  return "";
}

// The rule that should have refused the job in this queue, or "".
std::string obstacle_to(const Scene& scene, const Job& job, const Queue& queue, Decided decided) {
  const JobSpec& spec = job.spec;
  if (decided.queue && !queue.open) return "its queue is closed";
  if (decided.queue && queue.exclusive && is_waiting(job.state) && !spec.exclusive)
    return "it does not get whole hosts";
  const bool is_in_group =
      decided.for_owner ? !queue.allowed_groups.empty() : contains(queue.allowed_groups, spec.user);
  if (decided.queue && queue.allowed_users.size() + queue.allowed_groups.size() != 0 &&
      !contains(queue.allowed_users, spec.user) && !is_in_group)
    return "its user may not use the queue";
  const bool gets_time_later = !spec.options->queues.empty() && spec.time_limit_s == 0;
  if (decided.time_limit && !gets_time_later && too_long(spec, queue.max_time_s))
    return "it exceeds its queue's time limit";
  if (decided.account && find_policy(scene, association_key(kAccount)) != nullptr &&
      find_policy(scene, association_key(spec.account, spec.user)) == nullptr)
    return "its user is not in its account";
  for (const Scope& scope : account_scopes(scene, spec, queue)) {
    if (decided.account && quota_limit(scope.quota, &Quota::max_submitted) == 0U)
      return scope.name + " may submit no jobs";
    if (decided.time_limit && too_long(spec, scope.quota.max_time_s))
      return "it exceeds the time limit of " + scope.name;
  }
  if (!decided.account) return "";
  if (contains(scene.state.access().blocked_users, spec.user)) return "its user is blocked";
  return excess_in_size(scene, spec, queue);
}

uint64_t cpus_of(const Job& job) {
  uint64_t cpus = 0;
  for (const Alloc& alloc : job.allocs) cpus += alloc.cpus;
  return cpus;
}

// The limit that the scope's running jobs exceed together with further ones, or "".
std::string excess_in(const Scene& scene, const Scope& scope, uint64_t jobs, uint64_t cpus) {
  for (const auto& [id, other] : scene.history.jobs) {
    if (!has_hosts(other.record.state) || !scope.matches(other.record.spec)) continue;
    ++jobs;
    cpus += cpus_of(other.record);
  }
  if (exceeds(scope.quota, &Quota::max_running, jobs)) return scope.name + " runs too many jobs";
  if (exceeds(scope.quota, &Quota::max_cpus, cpus)) return scope.name + " uses too many CPUs";
  return "";
}

// The limit that the job's start exceeds, or "".
std::string exceeded_limit(const Scene& scene, const Job& job) {
  const Queue& queue = scene.state.queues().at(job.spec.queue);
  if (!queue.active) return "its queue is stopped";
  if (excludes(queue, job.spec)) return "its user may no longer use its queue";
  if (job.spec.time_limit_s != 0 && too_long(job.spec, queue.max_time_s) &&
      !job.attempts->admin_time_limit)
    return "it exceeds its queue's time limit";
  std::vector<Scope> scopes = account_scopes(scene, job.spec, queue);
  for (Scope& scope : queue_scopes(queue, job.spec.user)) scopes.push_back(std::move(scope));
  for (const Scope& scope : scopes) {
    if (std::string excess = excess_in(scene, scope, 0, 0); !excess.empty()) return excess;
    if (too_long(job.spec, scope.quota.max_time_s))
      return "it exceeds the time limit of " + scope.name;
  }
  if (exceeds_job_budget(scene, job.spec, cpus_of(job))) return "it exceeds its budget per job";
  if (contains(scene.state.access().blocked_users, job.spec.user)) return "its user is blocked";
  const Policy* const license = find_policy(scene, absl::StrCat("license ", kLicenseName));
  if (!job.spec.options->licenses.empty() && license->license.used > license->license.total)
    return "no license is free";
  for (const Alloc& alloc : job.allocs)
    for (const auto& [name, reserved] : scene.state.reservations()) {
      if (!reserved.all_hosts && !contains(reserved.hosts, alloc.host)) continue;
      const bool allowed = contains(reserved.users, job.spec.user) &&
                           (!reserved.maintenance || job.spec.options->reservation == name);
      const bool meets_next = reserved.repeat != Repetition::kNone && job.spec.time_limit_s == 0;
      if (!allowed && (reserved.end_ms > scene.state.now_ms() || meets_next))
        return alloc.host + " is reserved for another user";
    }
  return "";
}

void check_total_gpus(Scene& scene, const Job& job) {
  for (const Gres& total : job.spec.options->total_gpus) {
    uint32_t gpus = 0;
    for (const Alloc& alloc : job.allocs)
      for (const Gres& gres : alloc.gres) gpus += is_gpu(gres.name) ? gres.count : 0;
    if (gpus < total.count || (gpus > total.count && !job.spec.exclusive))
      scene.findings.broken(Rule::kGpus, "job ", job.id, " starts with ", gpus, " GPUs instead of ",
                            total.count);
  }
}

void check_budget(Scene& scene, const Job& job) {
  const Policy* const account = find_policy(scene, association_key(job.spec.account));
  if (account == nullptr || account->association.budgets.empty()) return;
  if (is_delegated_account(job.spec.account)) return;  // only kAccount's charges are followed
  uint64_t needed_s = charged_cpu_s(scene) + cpus_of(job) * job.spec.recovery->grace_s;
  for (const auto& [id, other] : scene.history.jobs)
    if (has_hosts(other.record.state) && other.record.spec.account.get() == job.spec.account.get())
      needed_s += cpus_of(other.record) * other.record.spec.time_limit_s;
  const uint64_t budget_s = account->association.budgets[0].minutes * 60;
  if (needed_s > budget_s + scene.history.boot_cpu_s)
    scene.findings.broken(Rule::kBudget, "job ", job.id,
                          " starts although its account may then use ", needed_s,
                          " CPU seconds of a budget of ", budget_s);
}

// Whether only a lack of these hosts has kept the job waiting, for a while.
bool could_use(const Scene& scene, const JobFacts& waiting, const std::vector<Alloc>& allocs) {
  const JobSpec spec = fit::with_largest_part(waiting.record.spec);
  for (const Alloc& alloc : allocs) {
    const auto host = scene.state.hosts().find(alloc.host);
    uint64_t per_cpu_mb = spec.options->memory_per_cpu_mb;  // from its queue
    if (per_cpu_mb == 0 && host != scene.state.hosts().end())
      per_cpu_mb = host->second.attrs.memory_per_cpu_mb;
    if (alloc.memory_mb < spec.cpus * per_cpu_mb) return false;
  }
  return (waiting.record.why == Why::kResources || waiting.record.why == Why::kPriority) &&
         waiting.changed + 3 * kSecond < scene.world.now() && spec.nodes <= allocs.size() &&
         spec.cpus <= allocs[0].cpus && spec.memory_mb == 0 && spec.gres.empty() &&
         spec.options->total_gpus.empty() && !spec.exclusive && spec.options->licenses.empty() &&
         spec.array_limit == 0 &&
         (!scene.setup.has(Feature::kRacks) ||
          (spec.nodes == 1 && !spec.options->exclusive_racks)) &&
         waiting.record.attempts->avoided.empty();
}

bool is_within_guarantee(const Scene& scene, const std::string& account) {
  if (is_delegated_account(account)) return true;  // possibly: guarantees above it count too
  const Policy* const policy = find_policy(scene, association_key(account));
  if (policy == nullptr || policy->association.guaranteed_cpus == 0) return false;
  uint64_t cpus = 0;
  for (const auto& [id, other] : scene.history.jobs)
    if (has_hosts(other.record.state) && other.record.spec.account.get() == account)
      cpus += cpus_of(other.record);
  return cpus <= policy->association.guaranteed_cpus;
}

// An expedited restart goes before all other jobs only until its job's time limit is used up.
void check_precedence(Scene& scene, const JobFacts& job) {
  const JobSpec& spec = job.record.spec;
  const uint64_t since = earlier(scene.world.now(), 5 * kSecond);
  if (!spec.recovery->expedite || spec.time_limit_s == 0 || !scene.state.reservations().empty() ||
      scene.troubles.any(Trouble::kScheduler, "", since) ||
      scene.troubles.any(Trouble::kControllers, "", since))
    return;
  // A job within its account's guarantee goes before higher queues by the ordinary order.
  if (is_within_guarantee(scene, spec.account)) return;
  uint64_t used = 0;
  for (const auto& [number, attempt] : job.attempts) {
    const Execution* const script = attempt.script();
    // A script on a frozen host can outlast its attempt, but it then holds no hosts.
    if (script != nullptr && !script->alive())
      used += earlier(std::min(script->ended, attempt.released), script->started);
    if (attempt.requeued) used = 0;
  }
  if (used < (spec.time_limit_s + 1) * kSecond) return;
  const auto& queues = scene.state.queues();
  JobId overtaken = 0;
  for (const auto& [id, other] : scene.history.jobs) {
    if (other.record.state != JobState::kPending ||
        queues.at(other.record.spec.queue).priority <= queues.at(spec.queue).priority)
      continue;
    if (!could_use(scene, other, job.record.allocs)) return;  // this start may be a backfill
    overtaken = id;
  }
  if (overtaken != 0)
    scene.findings.broken(Rule::kPrecedence, "job ", job.record.id, " has used up its time limit, ",
                          "but restarts before job ", overtaken, " of a higher queue");
}

}  // namespace

bool excludes(const Queue& queue, const JobSpec& spec) {
  return queue.allowed_users.size() + queue.allowed_groups.size() != 0 && spec.user != "root" &&
         !spec.options->access_by_operator && !contains(queue.allowed_users, spec.user) &&
         !contains(queue.allowed_groups, spec.user);
}

bool has_guarantee_over(const Scene& scene, const JobSpec& job, const JobSpec& victim) {
  if (job.account.get() == victim.account.get()) return false;
  for (const Rights& rights : scene.rights)
    for (const Association* const link : rights.path_of(job.account))
      if (link->guaranteed_cpus != 0) return true;
  return job.account.get() == kGuaranteedAccount;
}

void check_admitted(Scene& scene, const Job& job, Decided decided) {
  for (const auto& [name, queue] : scene.state.queues()) {
    if (!is_in_queue(job, name)) continue;
    if (const std::string why = obstacle_to(scene, job, queue, decided); !why.empty())
      scene.findings.broken(Rule::kAdmission, "a request for job ", job.id, " was accepted in ",
                            name, ", but ", why);
  }
}

void check_eviction(Scene& scene, const Eviction& eviction) {
  JobFacts& victim = scene.history.jobs.at(eviction.job);
  const AttemptFacts* const attempt = victim.open_attempt();
  const Job* const now = scene.state.job(eviction.job);
  if (attempt == nullptr || attempt->number != eviction.attempt || attempt->stop_ordered != 0 ||
      now == nullptr || now->attempts->stop != StopCause::kPreempted)
    return;
  const JobSpec& spec = attempt->spec;
  const bool is_slow = spec.options->qos == kSlowQos;
  if (is_slow && !scene.troubles.any(Trouble::kClock, "", 0) &&
      scene.world.now() - attempt->placed < (kSlowQosMinRunS - 1) * kSecond)
    scene.findings.broken(Rule::kPreemption, attempt->name(),
                          " is preempted before its minimum run time");
  Coverage& coverage = scene.report.coverage;
  if (scene.state.queues().at(spec.queue).preemptible)
    return coverage.count(Situation::kQueuePreemption);
  const Job* const other = scene.state.job(eviction.for_job);
  const bool by_qos = other != nullptr && is_slow && other->spec.options->qos == kQosName;
  const bool by_guarantee = other != nullptr && has_guarantee_over(scene, other->spec, spec);
  if (by_qos != by_guarantee)
    coverage.count(by_qos ? Situation::kQosPreemption : Situation::kGuaranteePreemption);
  if (!by_qos && !by_guarantee)
    scene.findings.broken(Rule::kPreemption, attempt->name(), " is preempted for job ",
                          eviction.for_job, ", which has no right to that");
}

void check_job_count(Scene& scene, const Job& job) {
  std::set<JobId> unfinished;  // an array counts as one job at least
  for (const auto& [id, other] : scene.history.jobs)
    if (other.record.spec.user == job.spec.user && !is_ended(other.record.state))
      unfinished.insert(other.record.array_id != 0 ? other.record.array_id : id);
  const uint64_t most = scene.state.limits().of(job.spec.user).jobs;
  if (most != 0 && unfinished.size() > most)
    scene.findings.broken(Rule::kAdmission, "a request for job ", job.id, " gives its user ",
                          unfinished.size(), " jobs, but the limit is ", most);
}

void check_placement(Scene& scene, JobFacts& job) {
  const Job& record = job.record;
  if (!has_hosts(record.state)) return;
  if (scene.setup.filter && !job.touched_by_admin &&
      fit::with_largest_part(record.spec).memory_mb > kFilterMemoryMb)
    scene.findings.broken(Rule::kAdmission, "job ", record.id,
                          " starts with more memory than the submit filter allows");
  if (const std::string why = exceeded_limit(scene, record); !why.empty())
    scene.findings.broken(Rule::kLimit, "job ", record.id, " starts although ", why);
  check_total_gpus(scene, record);
  check_budget(scene, record);
  check_racks(scene, record);
  check_precedence(scene, job);
}

bool is_held_by_limit(const Scene& scene, const Job& job) {
  const JobSpec& spec = job.spec;
  const uint64_t cpus = fit::totals_of(spec).cpus;
  const auto any_is_full = [&](const std::vector<Scope>& scopes) {
    return std::any_of(scopes.begin(), scopes.end(), [&](const Scope& scope) {
      return !excess_in(scene, scope, 1, cpus).empty();
    });
  };
  const auto admits = [&](const auto& named) {
    const Queue& queue = named.second;
    return is_in_queue(job, queue.name) && queue.active && !excludes(queue, spec) &&
           !any_is_full(queue_scopes(queue, spec.user)) &&
           !any_is_full(account_scopes(scene, spec, queue));
  };
  const auto& queues = scene.state.queues();
  if (std::none_of(queues.begin(), queues.end(), admits) || exceeds_job_budget(scene, spec, cpus))
    return true;
  const Policy* const license = find_policy(scene, absl::StrCat("license ", kLicenseName));
  if (!spec.options->licenses.empty() && license->license.used >= license->license.total)
    return true;
  const Policy* const account = find_policy(scene, association_key(spec.account));
  return account != nullptr && !account->association.budgets.empty() &&
         charged_cpu_s(scene) + cpus * spec.time_limit_s >
             account->association.budgets[0].minutes * 60;
}

uint64_t charged_cpu_s(const Scene& scene) {
  const Policy* const account = find_policy(scene, association_key(kAccount));
  return account == nullptr ? 0 : used_seconds(account->association.used, "cpu");
}

void check_charge(Scene& scene, const std::vector<const AttemptFacts*>& released, uint64_t cpu_s) {
  constexpr uint64_t kRounding = 1500 * kMs;
  if (scene.troubles.any(Trouble::kClock, "", 0)) return;
  uint64_t least_s = 0;
  for (const AttemptFacts* const attempt : released) {
    const auto troubled = [&](const std::string& host) {
      return scene.troubles.any_on(host, attempt->placed);
    };
    if (attempt->spec.account.get() != kAccount ||
        scene.troubles.any(Trouble::kControllers, "", earlier(attempt->placed, kSecond)) ||
        std::any_of(attempt->hosts.begin(), attempt->hosts.end(), troubled))
      continue;
    const Execution* const script = attempt->script();
    const uint64_t until = script == nullptr || script->alive()
                               ? attempt->decided
                               : std::min(attempt->decided, script->ended);
    const uint64_t held =
        earlier(billable(scene, *attempt, earlier(until, attempt->placed)), attempt->uncharged);
    least_s += attempt->cpus * (earlier(held, kRounding) / kSecond);
  }
  if (cpu_s < least_s)
    scene.findings.broken(Rule::kCharge, released[0]->name(), " held at least ", least_s,
                          " CPU seconds, but its account was charged ", cpu_s);
}

}  // namespace xce::sim
