#include "controller/state/operations/commands/instances.h"

#include <algorithm>
#include <string>
#include <utility>

#include "controller/state/operations/commands/scheduler.h"
#include "controller/state/operations/jobs/attempts/drains.h"
#include "controller/state/operations/jobs/attempts/epilogs.h"
#include "controller/state/operations/jobs/attempts/lost_hosts.h"
#include "controller/state/operations/jobs/attempts/notices.h"
#include "controller/state/operations/jobs/attempts/reasons.h"
#include "controller/state/operations/site/footprints.h"
#include "controller/state/operations/site/host_charges.h"
#include "controller/state/operations/site/locations.h"
#include "controller/state/operations/site/pools.h"
#include "model/codes/jobs.h"
#include "model/codes/pools.h"
#include "model/configuration/pool_rules.h"
#include "model/configuration/pool_spending.h"

namespace xce::state {
namespace {

template <typename Edit>
void edit_instance(ApplyContext& context, Host& host, const Edit& edit) {
  Instance instance = host.instance_of_pool;
  edit(instance);
  host.instance_of_pool = std::move(instance);
  context.touch(host);
}

void confirm_start(ApplyContext& context, Host& host, const std::string& provider_id) {
  if (host.instance_of_pool->started_ms == 0)
    count_pool_hosts(context, host.instance_of_pool->pool, 0, 1);
  edit_instance(context, host, [&](Instance& instance) {
    if (instance.started_ms == 0) instance.started_ms = std::max<int64_t>(context.now_ms, 1);
    if (!provider_id.empty()) instance.provider_id = provider_id;
  });
}

void attach_instance(ApplyContext& context, Host& host, const InstanceChange& change,
                     InstancePhase phase) {
  edit_instance(context, host, [&](Instance& instance) {
    instance.phase = phase;
    instance.pool = change.pool;
    instance.key = change.key;
    instance.requested_ms = context.now_ms;
    instance.for_job = change.for_job;
  });
  count_pool_hosts(context, change.pool, 1, 0);
}

// The instance is known not to exist, which is also proof that its jobs have stopped.
void remove_instance(ApplyContext& context, Host& host) {
  const std::string name = host.attrs.name;
  const Instance instance = host.instance_of_pool;
  give_up_host(context, host, HostAction::kRemoveLost);
  end_host_meter(context.tables, instance, context.now_ms);
  count_pool_hosts(context, instance.pool, -1, instance.started_ms != 0 ? -1 : 0);
  context.hosts.erase(name);
  context.hosts_removed.insert(name);
  context.tables.hosts.remove(name);
}

void begin_drain(ApplyContext& context, Host& host, const CodedText& reason) {
  if (host.instance_of_pool->starting()) return begin_stop(context, host, reason);
  if (!host.instance_of_pool->running()) return;
  drain_automatically(context, host, reason);
  edit_instance(context, host, [&](Instance& instance) {
    instance.phase = InstancePhase::kDraining;
    instance.reason = bounded_reason(context.tables, reason);
  });
}

void take_notice(ApplyContext& context, Host& host, const std::string& notice) {
  if (host.instance_of_pool->stopping() || host.instance_of_pool->noticed) return;
  give_notice(context, host, notice);
  if (host.instance_of_pool.empty()) return;
  const CodedText reason = host.drain_reason;
  begin_drain(context, host, reason);
  edit_instance(context, host, [&](Instance& instance) {
    instance.noticed = true;
    instance.reason = reason;
  });
}

bool is_pending(const Tables& tables, JobId id) {
  const Job* const job = tables.jobs.find(id);
  return job != nullptr && job->state == JobState::kPending;
}

void take_owner(ApplyContext& context, Host& host, const InstanceChange& start) {
  const Job& job = *context.tables.jobs.find(start.owner_job);
  const Alloc& planned = start.planned_share.front();
  const Alloc share = billed_share(
      context.tables, job.spec, {host.attrs.name, planned.cpus, planned.memory_mb, planned.gres});
  edit_instance(context, host, [&](Instance& instance) {
    set_owner(&job, &instance);
    instance.owner_job = start.owner_job;  // the record may stand for many tasks
    instance.planned_share = {share};
    if (start.reason.is(code::kPoolHostNeeded))
      instance.owner_queue = argument_of(start.reason, "queue");  // the job may have several
  });
}

// Gives the host to a job that runs there, or to its pool.
void pass_host(ApplyContext& context, Host& host, const Job* job) {
  charge_planned_share(context, host.instance_of_pool);
  edit_instance(context, host, [&](Instance& instance) {
    instance.planned_share.clear();
    set_owner(job, &instance);
  });
}

// The pool stops a host that has never had a job.
void give_up_unused(ApplyContext& context, const Host& host) {
  const Instance& instance = host.instance_of_pool;
  const bool job_waits = is_pending(context.tables, instance.owner_job);
  const bool has_failed = instance.running() && host.state >= HostState::kUnreachable;
  if (!job_waits && !has_failed) charge_planned_share(context, instance);
  note_wasted_start(context, instance.pool,
                    code::kPoolHostNeverUsed(host.attrs.name, instance.owner_job), job_waits);
}

Result exhaust_pool(ApplyContext& context, const InstanceChange& change) {
  const Pool* const pool = context.tables.policies.pool(change.pool);
  if (pool == nullptr) return refuse(code::kPoolNotDefined(change.pool));
  const Allowance allowed = allowance_to_run(*pool, context.now_ms, change.grace_s);
  const bool is_short = allowed.hosts < pool->status.hosts;
  if (!is_exhausted(pool->status, context.now_ms)) {
    if (!is_short) return refuse(code::kInstanceChangeOutdated(change.pool));
    note_exhaustion(context, change.pool, allowed.renewal_ms);
  }
  const CodedText reason = code::kPoolLimitReached(change.pool);
  for (const auto& [name, stored] : context.tables.hosts.all()) {
    context.count_progress();
    if (stored.instance_of_pool->pool != change.pool) continue;
    Host& host = *context.tables.hosts.find(name);
    begin_drain(context, host, reason);
    const bool at_once = is_short && change.grace_s == 0;
    clear_host(context, host, reason, at_once);
    if (at_once) give_up_epilogs(context, host);
  }
  return {};
}

Host& add_host(ApplyContext& context, const Pool& shape, const std::string& name,
               const InstanceChange& change) {
  Host& host = context.tables.hosts.add(shape_of(shape, name));
  host.state = HostState::kGone;
  locate_host(context, host);
  attach_instance(context, host, change, InstancePhase::kStarting);
  return host;
}

void attach_running_instance(ApplyContext& context, Host& host, const InstanceChange& change) {
  attach_instance(context, host, change, InstancePhase::kRunning);
  confirm_start(context, host, change.provider_id);
  edit_instance(context, host, [](Instance& instance) { instance.host_key = kOwnCertificate; });
}

// A stray's worker may join without a credential. So the stray is recorded under its host's name
// if possible: that keeps the worker out, or lets its jobs end before the stop.
const std::string& name_of_stray(const Tables& tables, const InstanceChange& change) {
  const Host* const host = tables.hosts.find(change.host);
  const bool is_free = tables.policies.hosts_of_pool(change.pool).count(change.host) != 0 &&
                       (host == nullptr || host->instance_of_pool.empty());
  return is_free && tables.follows(rule::kNamedStrays) ? change.host : change.key;
}

// InstanceAction::kStart and kStray. A stray exists already, so no limit can refuse it.
Result add_instance(ApplyContext& context, const InstanceChange& change) {
  Tables& tables = context.tables;
  const Pool* const pool = tables.policies.pool(change.pool);
  if (pool == nullptr) return refuse(code::kPoolNotDefined(change.pool));
  if (!is_key_of(*pool, change.key)) return refuse(code::kInstanceKeyInvalid(change.host));
  const bool is_stray = change.action == InstanceAction::kStray;
  const std::string& name = is_stray ? name_of_stray(tables, change) : change.host;
  Host* const joined = tables.hosts.find(name);
  if (change.provider_hash != provider_hash(*pool) ||
      (joined != nullptr && (!is_stray || name == change.key)))
    return refuse(code::kInstanceChangeOutdated(name));
  if (joined == nullptr && tables.hosts.all().size() >= kMaxHosts)
    return refuse(code::kClusterHostLimit(kMaxHosts));
  if (is_stray) {
    for (const auto& [known, host] : tables.hosts.all())
      if (host.instance_of_pool->key == change.key)
        return refuse(code::kInstanceChangeOutdated(known));
    const Pool shape = name == change.key ? Pool() : *pool;  // a copy: its status changes here
    if (joined != nullptr) attach_running_instance(context, *joined, change);
    Host& host = joined != nullptr ? *joined : add_host(context, shape, name, change);
    confirm_start(context, host, change.provider_id);
    begin_drain(context, host, code::kPoolHostIsStray());
    return {};
  }
  if (tables.policies.hosts_of_pool(change.pool).count(name) == 0)
    return refuse(code::kHostNotNamedByPool(name, change.pool));
  if (pool->status.hosts >= pool->max_hosts)
    return refuse(code::kPoolIsFull(change.pool, pool->max_hosts));
  if (pool->status.hosts >= allowance_to_start(*pool, context.now_ms).hosts)
    return refuse(code::kPoolCannotPay(change.pool));
  // The scheduler can plan after it has seen a failed host go, but before it sees the back-off.
  if (tables.follows(rule::kPoolProgress) && is_backing_off(pool->status, context.now_ms))
    return refuse(code::kInstanceChangeOutdated(name));
  if (change.owner_job != 0 &&
      (change.planned_share.size() != 1 || !is_pending(tables, change.owner_job)))
    return refuse(code::kInstanceChangeOutdated(name));
  Host& host = add_host(context, *pool, name, change);
  if (change.owner_job != 0) take_owner(context, host, change);
  return {};
}

Result adopt_host(ApplyContext& context, Host& host, InstanceChange change) {
  const Pool* const pool = context.tables.policies.pool(change.pool);
  if (pool == nullptr) return refuse(code::kPoolNotDefined(change.pool));
  if (!host.instance_of_pool.empty())
    return refuse(code::kHostAlreadyInPool(change.host, host.instance_of_pool->pool));
  if (context.tables.policies.hosts_of_pool(change.pool).count(change.host) == 0)
    return refuse(code::kHostNotNamedByPool(change.host, change.pool));
  if (pool->status.hosts >= pool->max_hosts)
    return refuse(code::kPoolIsFull(change.pool, pool->max_hosts));
  change.key = absl::StrCat(adopted_key_prefix_of(*pool), context.index, "-", pool->status.started);
  change.for_job = 0;
  change.provider_id.clear();
  attach_running_instance(context, host, change);
  return {};
}

// The jobs of an unreachable host cannot report their ends. They stay on record until the provider
// confirms the stop, or the host is given up.
bool may_stop(const ApplyContext& context, const Host& host) {
  return jobs_there(context, host.attrs.name) == 0 ||
         (host.instance_of_pool->draining() && host.state >= HostState::kUnreachable &&
          context.tables.follows(rule::kStopSilentHosts));
}

// The scheduler's changes to an instance whose key has been checked.
Result advance_instance(ApplyContext& context, Host& host, const InstanceChange& change) {
  const Instance instance = host.instance_of_pool;
  const auto outdated = [&] { return refuse(code::kInstanceChangeOutdated(change.host)); };
  const auto fail = [&] {
    back_off(context, instance.pool, change.host, bounded_reason(context.tables, change.reason));
  };
  switch (change.action) {
    case InstanceAction::kStarted: confirm_start(context, host, change.provider_id); return {};
    case InstanceAction::kFailed:
    case InstanceAction::kCancel:
      if (instance.started_ms != 0) return outdated();
      if (change.action == InstanceAction::kFailed) fail();
      remove_instance(context, host);
      return {};
    case InstanceAction::kStop:
    case InstanceAction::kStopFailed:
      if (instance.stopping()) return {};
      if (!may_stop(context, host)) return outdated();
      if (change.reason.is(code::kPoolHostDidNotJoin) && !instance.starting() &&
          context.tables.follows(rule::kPoolProgress))
        return outdated();
      if (change.action == InstanceAction::kStopFailed)
        fail();
      else if (instance.unused() && !instance.draining())
        give_up_unused(context, host);
      begin_stop(context, host, change.reason);
      return {};
    case InstanceAction::kRelease:
      if (host.running_jobs != 0 || !instance.running()) return outdated();
      pass_host(context, host, nullptr);
      return {};
    case InstanceAction::kGone:
      // A worker that still answers is better evidence than a provider's list.
      if (host.state < HostState::kUnreachable) return outdated();
      if (instance.starting()) fail();
      remove_instance(context, host);
      return {};
    default: return refuse(code::kPoolChangeDenied());
  }
}

Result change_instance(ApplyContext& context, const Identity& who, const InstanceChange& change) {
  const bool by_scheduler = who.role == Role::kScheduler;
  if (change.provider_id.size() > kMaxProviderIdBytes)
    return refuse(code::kInstanceKeyInvalid(change.host));
  if (change.action == InstanceAction::kStart || change.action == InstanceAction::kStray)
    return add_instance(context, change);
  if (change.action == InstanceAction::kExhaust) return exhaust_pool(context, change);
  if (change.action == InstanceAction::kError) {
    note_pool_error(context, change.pool, bounded_reason(context.tables, change.reason));
    return {};
  }
  Host* const host = context.tables.hosts.find(change.host);
  if (host == nullptr) return refuse(code::kNoSuchHost(change.host));
  if (by_scheduler && (change.key.empty() || change.key != host->instance_of_pool->key))
    return refuse(code::kInstanceChangeOutdated(change.host));
  if (change.action == InstanceAction::kNotice) {
    take_notice(context, *host, change.reason.text());
    return {};
  }
  if (change.action == InstanceAction::kAdopt) return adopt_host(context, *host, change);
  if (host->instance_of_pool.empty()) return refuse(code::kHostNotInPool(change.host));
  if (change.action == InstanceAction::kDrain) {
    const CodedText reason =
        change.reason.empty() ? code::kPoolHostStoppedByUser(words_for(who, context.tables.version))
                              : change.reason;
    if (!by_scheduler)
      fail_start(context, *host, code::kPoolHostStoppedEarly(change.host, reason.text()));
    begin_drain(context, *host, reason);
    return {};
  }
  if (change.action != InstanceAction::kForget) return advance_instance(context, *host, change);
  if (!host->instance_of_pool->stopping()) return refuse(code::kHostNotStopping(change.host));
  remove_instance(context, *host);
  return {};
}

// The start of such a host has succeeded only when it gets a job.
bool awaits_job(const Tables& tables, const Instance& instance) {
  return instance.unused() || (instance.for_job != 0 && tables.follows(rule::kPoolProgress));
}

void follow_jobs(ApplyContext& context, Host& host, const Pool& pool) {
  const bool is_idle = host.running_jobs == 0;
  const bool was_resumed = host.instance_of_pool->draining() && !host.drained;
  if (is_idle == (host.instance_of_pool->idle_ms != 0) && !was_resumed) return;
  const bool succeeds = !is_idle && awaits_job(context.tables, host.instance_of_pool) &&
                        shortfall_of(pool, host.attrs).empty();
  edit_instance(context, host, [&](Instance& instance) {
    instance.idle_ms = is_idle ? std::max<int64_t>(context.now_ms, 1) : 0;
    if (!is_idle) instance.for_job = 0;
    if (!was_resumed) return;
    instance.phase = InstancePhase::kRunning;
    instance.noticed = false;
    instance.reason.clear();
  });
  if (succeeds) note_pool_success(context, host.instance_of_pool->pool, host.attrs.name);
}

void follow_owner(ApplyContext& context, Host& host) {
  Tables& tables = context.tables;
  if (const Job* const job = next_owner(tables, host))
    pass_host(context, host, job);
  else if (host.instance_of_pool->unused() && host.running_jobs != 0)
    pass_host(context, host, tables.jobs.find(host.instance_of_pool->owner_job));
  const Instance& instance = host.instance_of_pool;
  meter_host(tables, instance, *tables.policies.pool(instance.pool), context.now_ms);
}

bool may_change_instance(const Identity& who, const InstanceChange& change) {
  const bool of_admins =
      change.action == InstanceAction::kAdopt || change.action == InstanceAction::kForget;
  if (who.role == Role::kScheduler) return !of_admins;
  if (who.role == Role::kWorker)
    return change.action == InstanceAction::kNotice && change.host == who.name;
  return has_right(who, right_for(change)) && change.action < InstanceAction::kStart;
}

}  // namespace

Result control_pools(ApplyContext& context, const Command& command, const PoolControl& control) {
  const Identity& who = command.who;
  for (const InstanceChange& change : control.items)
    if (!may_change_instance(who, change)) return refuse(code::kPoolChangeDenied());
  if (who.role != Role::kScheduler) {
    if (control.items.size() != 1) return refuse(code::kPoolRequestNeedsOneItem());
    return change_instance(context, who, control.items[0]);
  }
  if (control.items.size() > kMaxInstanceChanges)
    return refuse(code::kPoolRequestTooLarge(kMaxInstanceChanges));
  Result result = check_epoch(context.tables, command, control.epoch);
  if (result.status != 0) return result;
  for (const InstanceChange& change : control.items)
    result.item_status.push_back(change_instance(context, who, change).status);
  return result;
}

Result check_instance_join(const Host* host, const Join& join) {
  const std::string& name = join.host.name;
  const Instance none;
  const Instance& instance = host != nullptr ? host->instance_of_pool.get() : none;
  if (!join.instance_key.empty()) {
    if (join.instance_key != instance.key) return refuse(code::kHostCredentialObsolete(name));
    if (!instance.host_key.empty() && instance.host_key != join.host_key)
      return refuse(code::kHostCredentialUsed(name));
  }
  return instance.stopping() ? refuse(code::kPoolHostIsStopping(name, instance.pool)) : Result();
}

Result check_instance_resume(const ApplyContext& context, const Host& host) {
  const Instance& instance = host.instance_of_pool;
  const Pool* const pool = instance.empty() ? nullptr : context.tables.policies.pool(instance.pool);
  if (pool == nullptr || !is_exhausted(pool->status, context.now_ms)) return {};
  return refuse(code::kPoolCannotPay(pool->name));
}

void join_instance(ApplyContext& context, Host& host, const Join& join) {
  const Pool* const stored = context.tables.policies.pool(host.instance_of_pool->pool);
  if (host.instance_of_pool.empty() || stored == nullptr) return;
  const Pool pool = *stored;  // a copy: its status changes here
  std::vector<std::string>& features = host.attrs.features;
  for (const std::string& feature : pool.features)
    if (std::find(features.begin(), features.end(), feature) == features.end())
      features.push_back(feature);
  const bool is_first = host.instance_of_pool->starting();
  if (is_first) {
    confirm_start(context, host, "");
    edit_instance(context, host, [&](Instance& instance) {
      instance.phase = InstancePhase::kRunning;
      instance.host_key = join.instance_key.empty() ? kOwnCertificate : join.host_key;
    });
  }
  // Without a back-off, a job that fits only the shape would start host after host.
  const CodedText shortfall = shortfall_of(pool, host.attrs);
  if (is_first && !shortfall.empty()) back_off(context, pool.name, host.attrs.name, shortfall);
  const bool has_recovered = host.state == HostState::kDrained && !host.drained;
  if ((is_first || has_recovered) && shortfall.empty() && host.attrs.fault.empty() &&
      !awaits_job(context.tables, host.instance_of_pool))
    note_pool_success(context, pool.name, host.attrs.name);
}

void begin_stop(ApplyContext& context, Host& host, const CodedText& reason) {
  // Otherwise it becomes GONE when its leases have expired, like any unreachable host.
  if (!context.tables.follows(rule::kStopSilentHosts) || jobs_there(context, host.attrs.name) == 0)
    host.state = HostState::kGone;
  host.reboot.clear();
  edit_instance(context, host, [&](Instance& instance) {
    instance.phase = InstancePhase::kStopping;
    if (!reason.empty()) instance.reason = bounded_reason(context.tables, reason);
  });
}

void fail_start(ApplyContext& context, const Host& host, const CodedText& error) {
  // An earlier drain has already counted.
  if (host.instance_of_pool->starting() && !host.drained &&
      context.tables.follows(rule::kPoolProgress))
    back_off(context, host.instance_of_pool->pool, host.attrs.name,
             bounded_reason(context.tables, error));
}

void follow_instances(ApplyContext& context) {
  if (!context.tables.policies.has(PolicyKind::kPool)) return;
  for (const std::string& name : context.hosts) {
    Host* const host = context.tables.hosts.find(name);
    if (host == nullptr || host->instance_of_pool.empty()) continue;
    const Pool* const pool = context.tables.policies.pool(host->instance_of_pool->pool);
    if (pool == nullptr) continue;
    if (!host->is_changing_power()) follow_jobs(context, *host, *pool);
    if (context.tables.follows(rule::kPoolSpending)) follow_owner(context, *host);
  }
}

}  // namespace xce::state
