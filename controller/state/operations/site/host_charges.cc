// Once the provider confirms an instance, the ledger charges its cost to an owner. The instance's
// record also holds the share of the host that was planned for a job, until that share has been
// charged. If the instance stops with a share still uncharged, its start counts as wasted, whatever
// the cause.
#include "controller/state/operations/site/host_charges.h"

#include <algorithm>
#include <set>
#include <utility>

#include "controller/state/operations/site/charges.h"
#include "controller/state/operations/site/ledger_keys.h"
#include "model/configuration/pool_records.h"
#include "model/configuration/pool_rules.h"

namespace xce::state {

void set_owner(const Job* job, Instance* instance) {
  instance->owner_job = job != nullptr ? job->id : 0;
  instance->owner_user = job != nullptr ? job->spec.user : "";
  instance->owner_account = job != nullptr ? job->spec.account.get() : "";
  instance->owner_queue = job != nullptr ? job->spec.queue : "";
  instance->owner_qos = job != nullptr ? job->spec.options->qos : "";
}

const Job* next_owner(const Tables& tables, const Host& host) {
  if (host.running_jobs == 0) return nullptr;
  const IdSet& ids = tables.jobs.of_host(host.attrs.name);  // with those that have ended
  const JobId owner = host.instance_of_pool->owner_job;
  if (ids.count(owner) != 0 && has_hosts(tables.jobs.find(owner)->state)) return nullptr;
  for (auto id = ids.rbegin(); id != ids.rend(); ++id) {
    tables.count_progress();
    if (const Job* const job = tables.jobs.find(*id); has_hosts(job->state) && !job->spec.step)
      return job;
  }
  return nullptr;
}

void meter_host(Tables& tables, const Instance& instance, const Pool& pool, int64_t now_ms) {
  if (instance.started_ms == 0) return;
  // A line without a queue has another meaning (Ledger::reset).
  LedgerKey key = instance.owner_job == 0 ? LedgerKey{"", kPoolItself, kPoolItself}
                                          : ledger_key_of(tables, owner_spec_of(instance));
  tables.ledger.meter_host(host_meter_id(instance.key), std::move(key), pool.price_micros,
                           ledger_time(now_ms));
}

void end_host_meter(Tables& tables, const Instance& instance, int64_t now_ms) {
  tables.ledger.end(host_meter_id(instance.key), ledger_time(now_ms));
}

void meter_all_hosts(Tables& tables, int64_t now_ms) {
  std::set<JobId> ids;
  for (const auto& [name, host] : tables.hosts.all()) {
    tables.count_progress();
    const Instance& instance = host.instance_of_pool;
    const Pool* const pool = instance.empty() ? nullptr : tables.policies.pool(instance.pool);
    if (pool == nullptr || instance.started_ms == 0) continue;
    meter_host(tables, instance, *pool, now_ms);
    ids.insert(host_meter_id(instance.key));
  }
  const auto& meters = tables.ledger.meters();
  for (auto it = meters.lower_bound(kFirstHostMeter); it != meters.end();)
    if (const JobId id = (it++)->first; ids.count(id) == 0)
      tables.ledger.end(id, ledger_time(now_ms));
}

void repair_host_meters(Tables& tables) {
  if (tables.follows(rule::kPoolSpending)) meter_all_hosts(tables, tables.now_ms);
}

void charge_planned_share(ApplyContext& context, const Instance& instance) {
  const Pool* const stored = context.tables.policies.pool(instance.pool);
  if (!instance.unused() || instance.started_ms == 0 || stored == nullptr) return;
  const Job* const owner = context.tables.jobs.find(instance.owner_job);  // unless it is archived
  if (owner != nullptr ? context.tables.keeps(*owner, KeptMeaning::kFreeBoot)
                       : !context.tables.counts_footprints())
    return;
  // An outage can keep a host for longer, which is not the job's fault.
  const Pool pool = with_defaults(*stored);
  const int64_t longest_ms = (int64_t{pool.join_timeout_s} + pool.idle_s) * 1000;
  charge_span(context, owner_spec_of(instance), instance.planned_share, instance.started_ms,
              std::min(context.now_ms, instance.started_ms + longest_ms));
}

}  // namespace xce::state
