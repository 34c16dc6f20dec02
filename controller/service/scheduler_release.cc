#include "controller/service/scheduler_release.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <variant>
#include <vector>

#include "controller/service/dependency_limits.h"
#include "controller/state/compat/rules.h"
#include "libxce/accounting/inheritance.h"
#include "libxce/accounting/quota.h"
#include "libxce/model/gpu_fractions.h"
#include "libxce/model/rack_rules.h"

namespace xce::service {
namespace {

SchedulerRelease since_04(const char* settings) { return {state::kVersion04, settings}; }
SchedulerRelease since_05(const char* settings) { return {state::kVersion05, settings}; }

// The limits of a quota that schedulers enforce. The controllers alone enforce the others.
constexpr QuotaField kScheduledLimits03[] = {
    &Quota::max_running, &Quota::max_cpus, &Quota::max_gpus, &Quota::max_nodes, &Quota::max_time_s};
constexpr QuotaField kScheduledLimits04[] = {&Quota::max_hosts, &Quota::max_memory_mb,
                                             &Quota::max_job_cpus, &Quota::max_job_gpus,
                                             &Quota::max_job_memory_mb};

SchedulerRelease release_for_quota(const Quota& quota) {
  for (const QuotaField field : kScheduledLimits03)
    if (quota_limit(quota, field) == 0U) return since_04("limits of 0");
  for (const QuotaField field : kScheduledLimits04)
    if (quota_limit(quota, field)) return since_04("limits on hosts, memory or the size of a job");
  return {};
}

SchedulerRelease release_for_association(const Association& association) {
  if (association.guaranteed_cpus != 0 || association.guaranteed_gpus != 0)
    return since_05("guaranteed CPUs or GPUs");
  if (association.parent_shares) return since_05("using the fair share of the parent account");
  if (!association.budgets.empty()) return since_04("budgets");
  const Quota& defaults = association.user_defaults;
  const auto has_default = [&defaults](QuotaField field) { return defaults.*field != 0; };
  if (release_for_quota(defaults).version != 0 ||
      std::any_of(std::begin(kScheduledLimits03), std::end(kScheduledLimits03), has_default))
    return since_04("default limits for the users of an account");
  return release_for_quota(association.quota);
}

SchedulerRelease release_for_qos(const Qos& qos) {
  if (!qos.preempts.empty()) return since_05("preemption by QOS");
  if (qos.min_run_s != 0) return since_05("minimum run times");
  if (!qos.budgets.empty()) return since_04("budgets");
  const SchedulerRelease for_all = release_for_quota(qos.all);
  return for_all.version != 0 ? for_all : release_for_quota(qos.each_user);
}

SchedulerRelease release_for_topology(const Topology& topology) {
  if (topology.block_sizes.empty()) return {};
  return since_05("block sizes");
}

SchedulerRelease release_for_policy(const Policy& policy) {
  if (policy.kind == PolicyKind::kTopology) return release_for_topology(policy.topology);
  if (policy.kind == PolicyKind::kPool) return since_05("pools");
  if (policy.kind == PolicyKind::kLicense) return {};
  return policy.kind == PolicyKind::kQos ? release_for_qos(policy.qos)
                                         : release_for_association(policy.association);
}

SchedulerRelease release_for_queue(const Queue& queue, uint32_t mask) {
  if ((mask & bit_of(QueueChange::min_run_s)) != 0 && queue.min_run_s != 0)
    return since_05("minimum run times");
  if ((mask & bit_of(QueueChange::priority_factor)) != 0 && queue.priority_factor != 0)
    return since_05("a queue's priority factor");
  if ((mask & bit_of(QueueChange::limits_qos)) != 0 && !queue.limits_qos.empty())
    return since_04("a queue's QOS limits");
  if ((mask & bit_of(QueueChange::billing_weights)) != 0 && !queue.billing_weights.empty())
    return since_04("billing weights");
  return {};
}

SchedulerRelease release_for_reservation(const Reservation& one) {
  if (one.all_hosts || one.maintenance || one.overlap || one.repeat != Repetition::kNone ||
      !one.denied_users.empty() || !one.denied_accounts.empty())
    return {state::kVersion05, "reservations that repeat, overlap, exclude or cover all hosts"};
  return {};
}

SchedulerRelease release_for_dependencies(const std::vector<Dependency>& dependencies) {
  if (dependencies.size() > kMaxDependencies04)
    return {state::kVersion05, "more than 1024 dependencies"};
  for (const Dependency& dependency : dependencies)
    if (dependency.one_task) return since_04("a dependency on the first task of an array");
  return {};
}

SchedulerRelease release_for_job(const JobSpec& spec) {
  if (spec.step != nullptr) return {};  // no scheduler places it
  if (const auto needed = release_for_dependencies(spec.dependencies); needed.version != 0)
    return needed;
  if (fraction_ppm_in(spec.gres) != 0) return {state::kVersion05, "fractions of a GPU"};
  const JobOptions& options = spec.options;
  if (!options.queues.empty()) return since_05("jobs with several queues");
  if (has_rack_options(options)) return since_05("options about racks and segments");
  if (options.min_cpus > spec.cpus) return since_04("a minimum of CPUs per host");
  if (options.tasks_per_socket != 0) return since_04("a limit of tasks per socket");
  if (options.min_tmp_mb != 0) return since_04("a minimum size of /tmp");
  if (std::max({options.min_sockets, options.min_cores, options.min_threads}) > 1)
    return since_04("a minimum of sockets, cores or threads");
  if (!options.preferred_features.empty()) return since_04("preferred features");
  if (options.contiguous) return since_04("contiguous hosts");
  // Slurm's commands set these two for options that 0.3 had too, and still honours in its own way.
  if (options.whole_hosts && !options.slurm) return since_04("allocating whole hosts");
  if (options.fill_hosts && !options.slurm) return since_04("filling hosts in order");
  if (spec.recovery->expedite) return since_04("expedited restarts");
  return {};
}

// The release that the settings of the job's queue, accounts and QOS need.
ClusterVersion release_for_settings_of(const state::State& state, const JobSpec& spec) {
  ClusterVersion needed = 0;
  if (const auto queue = state.queues().find(spec.queue); queue != state.queues().end())
    needed = release_for_queue(queue->second, kAllChanges<QueueChange>).version;
  const auto& policies = state.policies();
  for (const Association* const link : account_chain(policies, spec.account, spec.user))
    needed = std::max(needed, release_for_association(*link).version);
  if (const auto qos = policies.find("qos " + spec.options->qos); qos != policies.end())
    needed = std::max(needed, release_for_policy(qos->second).version);
  return needed;
}

struct ReleaseForOp {
  SchedulerRelease operator()(const JobSpec& spec) const { return release_for_job(spec); }
  SchedulerRelease operator()(const JobControl& control) const {
    if (!control.modify.options->queues.empty()) return since_05("jobs with several queues");
    if ((control.modify_mask & bit_of(JobChange::dependencies)) == 0) return {};
    return release_for_dependencies(control.modify.dependencies);
  }
  SchedulerRelease operator()(const QueueControl& control) const {
    if (control.action == QueueAction::kUpdate)
      return release_for_queue(control.queue, control.mask);
    if (control.action != QueueAction::kCreate) return {};
    return release_for_queue(control.queue, kAllChanges<QueueChange>);
  }
  SchedulerRelease operator()(const PolicyControl& control) const {
    return control.remove ? SchedulerRelease() : release_for_policy(control.policy);
  }
  SchedulerRelease operator()(const ReservationControl& control) const {
    return release_for_reservation(control.reservation);
  }
  SchedulerRelease operator()(const ConfigChange& change) const {
    SchedulerRelease newest;
    const auto include = [&newest](const SchedulerRelease& needed) {
      if (needed.version > newest.version) newest = needed;
    };
    for (const Queue& queue : change.put.queues)
      include(release_for_queue(queue, kAllChanges<QueueChange>));
    for (const Association& one : change.put.associations) include(release_for_association(one));
    for (const Qos& qos : change.put.qos) include(release_for_qos(qos));
    for (const Reservation& one : change.put.reservations) include(release_for_reservation(one));
    if (!change.put.pools.empty()) include(since_05("pools"));
    include(release_for_topology(change.put.topology));
    return newest;
  }
  template <typename Other>
  SchedulerRelease operator()(const Other& /*op*/) const {
    return {};
  }
};

}  // namespace

SchedulerRelease scheduler_release_for(const Op& op) { return std::visit(ReleaseForOp{}, op); }

SchedulerRelease scheduler_release_for_job(const JobSpec& spec) { return release_for_job(spec); }

SchedulerRelease scheduler_release_for_site(const state::State& state) {
  SchedulerRelease newest;
  const auto include = [&newest](const SchedulerRelease& needed) {
    if (needed.version > newest.version) newest = needed;
  };
  for (const auto& [name, queue] : state.queues())
    include(release_for_queue(queue, kAllChanges<QueueChange>));
  for (const auto& [key, policy] : state.policies()) include(release_for_policy(policy));
  for (const auto& [name, one] : state.reservations()) include(release_for_reservation(one));
  return newest;
}

void void_decisions_of_older_scheduler(const state::State& state, ClusterVersion release,
                                       Dispatches* dispatches) {
  for (Dispatch& item : dispatches->items) {
    const Job* const job = state.job(item.job);
    if (job == nullptr || !is_waiting(job->state)) continue;
    if (release_for_settings_of(state, job->spec) > release) item.attempt = 0;  // they count from 1
  }
  if (!dispatches->evictions.empty() && scheduler_release_for_site(state).version > release)
    dispatches->evictions.clear();
}

}  // namespace xce::service
