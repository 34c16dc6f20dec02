#include "e2e/sim/fault_sim/system/aftermath.h"

#include <algorithm>
#include <vector>

#include "e2e/sim/fault_sim/system/job_maker.h"
#include "e2e/sim/fault_sim/system/pools.h"
#include "e2e/sim/fault_sim/system/racks.h"
#include "e2e/sim/fault_sim/system/requests.h"
#include "model/fit/parts.h"

namespace xce::sim {
namespace {

// Only programs that use the C API send this request, so no simulated daemon does.
void report_resources(Scene& scene) {
  client::Settings settings;
  settings.role = Role::kWorker;
  settings.name = "n1";
  const client::ContextPtr context =
      scene.clients.connect(Process::current(), kLoginHost, settings);
  if (xcecli_start(context.get()) >= 0)
    client::write(context.get(), UpdateResvals{{{"gpu", kHostGpus}}});
}

// Whether the host has lost its ID, and runs nothing any more.
bool is_refused_and_empty(const Scene& scene, const Host& host) {
  for (const auto& [id, job] : scene.history.jobs)
    for (const auto& [number, attempt] : job.attempts)
      for (const Execution& execution : attempt.executions)
        if (execution.alive() && execution.host == host.attrs.name) return false;
  return host.state >= HostState::kUnreachable &&
         scene.troubles.any(Trouble::kDamage, host.attrs.name, scene.world.now());
}

// A restart or a move applies the queue's maximum of memory per CPU, and CPUs are never lowered.
bool has_outgrown_hosts(const Scene& scene, const Job& job) {
  const JobSpec largest = fit::with_largest_part(job.spec);
  return std::max(largest.cpus, largest.options->min_cpus) > scene.setup.cpus;
}

// What lets the job end, if it needs an administrator for that.
std::optional<JobAction> help_for(const Scene& scene, const JobFacts& job,
                                  const std::set<std::string>& dead) {
  const Job& record = job.record;
  const bool some_dead = !dead.empty();
  if (is_ended(record.state)) return std::nullopt;
  const bool awaits_own_steps =
      record.awaits_earlier_run && record.attempts->predecessor == record.id;
  // The limits that coordinators have set are not lifted.
  if (is_waiting(record.state) && is_delegated_account(record.spec.account))
    return JobAction::kKill;
  if (is_waiting(record.state) && has_outgrown_hosts(scene, record)) return JobAction::kKill;
  if (!record.spec.options->calendar.empty() || (some_dead && awaits_own_steps) ||
      (is_waiting(record.state) &&
       !fits_in_racks(scene.setup, record.spec, unusable_for(scene, record.spec, dead))))
    return JobAction::kKill;
  const bool only_waits = record.awaits_earlier_run && !record.user_hold && !record.admin_hold;
  // A host that never returns cannot report that a predecessor has stopped.
  const bool waits_in_vain = some_dead && !record.spec.dependencies.empty();
  if (record.state == JobState::kHeld && (!only_waits || waits_in_vain)) return JobAction::kRelease;
  if (record.desired == Desired::kSuspend) return JobAction::kResume;
  return std::nullopt;
}

}  // namespace

void clean_up_as_administrator(Scene& scene, const std::set<std::string>& dead) {
  Process& process = *Process::current();
  Random random(0);
  UserClient client(&scene.clients, &process, kLoginHost, identity_of(kAdministrator),
                    /*deadline_ms=*/60'000);
  Caller caller{scene, client, random};
  lift_restrictions(caller);
  if (scene.setup.pools.empty()) report_resources(scene);
  // A request of the plan may still be under way, and impose a restriction after this.
  uint64_t lift_again = scene.world.now() + kCommandDeadlineMs * kMs;
  for (; !process.ending(); Process::sleep(500 * kMs)) {
    if (scene.world.now() > lift_again) {
      lift_again = UINT64_MAX;
      lift_restrictions(caller);
    }
    define_pools(caller);
    std::vector<Op> requests;
    for (const auto& [name, host] : scene.state.hosts()) {
      if (host.instance_of_pool->draining() || host.is_changing_power()) continue;
      // A pool's minimum would keep it, in the place of a host in the rack that a job needs.
      if (host.location == kUnplannedRack)
        requests.emplace_back(PoolControl{0, {{InstanceAction::kDrain, name}}});
      if (host.drained || host.reboot->waiting() || host.reboot->failed())
        requests.emplace_back(HostControl{HostAction::kResume, name, ""});
      const bool is_left_by_pool = scene.pooled.count(name) != 0 && host.instance_of_pool.empty();
      if (is_left_by_pool || (dead.count(name) == 0 && !may_be_pooled(scene.setup, name) &&
                              is_refused_and_empty(scene, host)))
        requests.emplace_back(HostControl{HostAction::kRemoveLost, name, ""});
    }
    for (const auto& [id, job] : scene.history.jobs)
      if (const auto action = help_for(scene, job, dead))
        requests.emplace_back(JobControl{{id}, *action});
    for (const auto& [label, service] : scene.state.services())
      requests.emplace_back(
          ServiceControl{ServiceAction::kStop, service.record.name, service.record.user});
    for (const Op& request : requests) caller.write(request);
  }
}

std::optional<std::pair<Rule, std::string>> unfinished_business(const Scene& scene,
                                                                const std::set<std::string>& dead) {
  if (const state::ServiceTable& left = scene.state.services();
      !left.empty() && left.begin()->second.record.replicas.empty())
    return {{Rule::kServices, "service " + left.begin()->first + " still exists"}};
  JobFilter unfinished;
  unfinished.states = kAliveStates;
  if (const auto page = scene.state.jobs(unfinished, 1); !page.jobs.empty()) {
    const Job& job = *page.jobs[0];
    return {{Rule::kJobsEnd, absl::StrCat(job.spec.step ? "step " : "job ", job.id, " is still ",
                                          name_of(job.state), " (", job.reason.text(), ")")}};
  }
  for (const auto& [id, job] : scene.history.jobs)
    for (const auto& [number, attempt] : job.attempts)
      if (const Execution* const left = attempt.any_alive(); left && dead.count(left->host) == 0)
        return {{Rule::kJobsEnd, absl::StrCat(attempt.name(), " has processes on ", left->host)}};
  for (const auto& [name, machine] : scene.hosts) {
    const auto host = scene.state.hosts().find(name);
    const bool known = host != scene.state.hosts().end();
    if (dead.count(name) == 0 && scene.pooled.count(name) == 0 &&
        (!known || host->second.state != HostState::kUp || !host->second.attrs.fault.empty()))
      return {{Rule::kResourcesFree, absl::StrCat("host ", name, " is not back in service")}};
    if (known &&
        host->second.used_cpus + host->second.used_memory_mb + host->second.running_jobs != 0)
      return {{Rule::kResourcesFree, absl::StrCat("host ", name, " is still in use")}};
  }
  for (const auto& [key, policy] : scene.state.policies())
    if (policy.license.used != 0) return {{Rule::kResourcesFree, key + " is still in use"}};
  return std::nullopt;
}

}  // namespace xce::sim
