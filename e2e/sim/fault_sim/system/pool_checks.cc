#include "e2e/sim/fault_sim/system/pool_checks.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "e2e/sim/fault_sim/system/admission_checks.h"
#include "e2e/sim/fault_sim/system/pools.h"
#include "model/codes/pools.h"
#include "model/configuration/pool_rules.h"
#include "model/configuration/pool_spending.h"

namespace xce::sim {
namespace {

// The age of the scheduler's view when its decision is committed, without a fault.
constexpr uint64_t kOldestView = 2 * kSecond;
// For a client to find the primary again after a fault.
constexpr uint64_t kRecovery = 5 * kSecond;
// The time between two lists, and that of a call which hangs.
constexpr uint64_t kStraysFoundWithin = 30 * kSecond + 5 * kSecond + kRecovery;
constexpr uint64_t kMsInAnHour = 3'600'000;

}  // namespace

void PoolChecks::applied(const Entry& entry, const state::Applied& applied) {
  forgotten_.clear();
  for (size_t i = 0; i < entry.commands.size(); ++i) {
    if (std::count(applied.repeated.begin(), applied.repeated.end(), i) != 0) continue;
    const Command& command = entry.commands[i];
    const Result& result = applied.results[i];
    if (const auto* const join = std::get_if<Join>(&command.op)) check_join(*join, result);
    check_outage(command);
    if (result.status != 0) continue;
    note_definitions(command.op);
    const auto* const control = std::get_if<PoolControl>(&command.op);
    std::map<std::string, uint32_t> starts;  // by pool
    for (size_t item = 0; control != nullptr && item < control->items.size(); ++item) {
      if (!result.item_status.empty() && result.item_status[item] != 0) continue;
      const InstanceChange& change = control->items[item];
      accepted(command, change);
      if (change.action == InstanceAction::kStart) ++starts[change.pool];
    }
    for (const auto& [pool, hosts] : starts) check_need(pool, hosts);
  }
  follow_records();
  note_demand();
  check_cost();
}

// ---- commands -----------------------------------------------------------------------------------

void PoolChecks::note_definitions(const Op& op) {
  std::vector<Pool> put;
  bool removes = false;
  if (const auto* const change = std::get_if<ConfigChange>(&op)) {
    put = change->put.pools;
    removes = !change->remove.pools.empty();
  } else if (const auto* const control = std::get_if<PolicyControl>(&op);
             control != nullptr && control->policy.kind == PolicyKind::kPool) {
    removes = control->remove;
    if (!removes) put = {control->policy.pool};
  }
  if (removes) scene_.report.coverage.count(Situation::kPoolRemoved);
  for (const Pool& pool : put) {
    const Pool* const stored = stored_pool(scene_, pool.name);
    if (std::exchange(maximums_[pool.name], pool.max_hosts) > pool.max_hosts && stored != nullptr &&
        stored->status.hosts > pool.max_hosts)
      scene_.report.coverage.count(Situation::kAboveMaximum);
  }
}

void PoolChecks::refused(const Identity& who, const CodedText& why) {
  if (who.host_key == kOutsiderKey) {
    if (why.is(code::kHostCredentialUsed)) scene_.report.coverage.count(Situation::kCredentialUsed);
    if (why.is(code::kHostCredentialObsolete))
      scene_.report.coverage.count(Situation::kCredentialObsolete);
  } else if (why.is(code::kHostCredentialUsed, code::kHostCredentialObsolete) &&
             record_of_key(scene_, who.instance_key) != nullptr &&
             scene_.history.instances.at(who.instance_key).stray_since == 0) {
    scene_.findings.broken(Rule::kCredential, "the rightful ", who.name,
                           " is refused: ", why.text());
  }
}

void PoolChecks::check_join(const Join& join, const Result& result) {
  if (result.status == 0 && join.host_key == kOutsiderKey)
    scene_.findings.broken(Rule::kCredential, "a second machine joins as ", join.host.name);
}

// The primary may suspect a pool's host only if it was in trouble, and not for its start or stop.
void PoolChecks::check_outage(const Command& command) {
  const auto* const lost = std::get_if<HostLost>(&command.op);
  const auto* const control = std::get_if<HostControl>(&command.op);
  if (command.who.role != Role::kController || (lost == nullptr && control == nullptr)) return;
  const std::string& name = lost != nullptr ? lost->name : control->name;
  const uint64_t since = earlier(scene_.world.now(), kRecovery);
  if (scene_.pooled.count(name) == 0 || scene_.troubles.any_on(name, since) ||
      scene_.troubles.any(Trouble::kControllers, "", since))
    return;
  scene_.findings.broken(Rule::kFalseOutage, "the primary takes ", name, " for lost");
}

void PoolChecks::accepted(const Command& command, const InstanceChange& change) {
  const InstanceAction action = change.action;
  Coverage& coverage = scene_.report.coverage;
  coverage.instance_actions.insert(static_cast<int>(action));
  scene_.world.tell(absl::StrCat(command.who.name, command.who.user, " records ", name_of(action),
                                 " ", change.host, " ", change.key, " ", change.reason.text()));
  if (action == InstanceAction::kNotice && command.who.role != Role::kUser)
    coverage.count(command.who.role == Role::kWorker ? Situation::kNoticeByWorker
                                                     : Situation::kNoticeByList);
  if (action == InstanceAction::kForget) forgotten_.insert(change.host);
  if (action == InstanceAction::kAdopt) maximum_at_adoption_ = maximums_.at(change.pool);
  if (has_settled_ && (action == InstanceAction::kStart || action == InstanceAction::kStop))
    scene_.findings.broken(Rule::kPoolSettles, "a pool at its size has to ", name_of(action), " ",
                           change.host);
  if (action == InstanceAction::kStop) scene_.on_moment(Moment::kHostStops, 0);
  if (action != InstanceAction::kStart) return;
  if (!intents_.emplace(change.key, Intent{intents_.size(), maximums_.at(change.pool)}).second)
    scene_.findings.broken(Rule::kInstanceOnce, "the key ", change.key, " is used again");
  scene_.on_moment(Moment::kHostStarts, 0);
}

void PoolChecks::check_need(const std::string& pool, uint32_t hosts) {
  const uint64_t now = scene_.world.now();
  if (scene_.troubles.any(Trouble::kScheduler, "", earlier(now, kRecovery)) ||
      scene_.troubles.any(Trouble::kControllers, "", earlier(now, kRecovery)))
    return;
  uint32_t most = demand_[pool];
  for (const auto& [demand, until] : demand_until_[pool])
    if (until + kOldestView >= now) most = std::max(most, demand);
  if (hosts > most)
    scene_.findings.broken(Rule::kNeedlessStart, "pool ", pool, " starts ", hosts,
                           " hosts, but its ",
                           "minimum, its spares and the jobs that are not held back need ", most);
}

// ---- records ------------------------------------------------------------------------------------

void PoolChecks::follow_records() {
  std::map<std::string, InstanceFacts>& instances = scene_.history.instances;
  for (const auto& [name, record] : std::exchange(records_, {})) {
    const Host* const host = stored_host(scene_, name);
    if (host != nullptr && host->instance_of_pool->key == record.key) continue;
    scene_.troubles.end_instance(name);
    InstanceFacts& instance = instances[record.key];
    if (forgotten_.count(name) != 0)
      instance.stray_since = scene_.world.now();
    else if (instance.exists())
      scene_.findings.broken(Rule::kInstanceRecord, "the record of ", name,
                             " is removed, but its instance exists");
  }
  for (const auto& [name, host] : scene_.state.hosts()) {
    const Instance& record = host.instance_of_pool;
    if (record.empty()) continue;
    records_[name] = record;
    scene_.report.coverage.instance_phases.insert(static_cast<int>(record.phase));
    if (awaits_adoption(scene_, name)) {
      intents_.emplace(record.key, Intent{intents_.size(), maximum_at_adoption_});
    } else if (record.started_ms != 0 && instances[record.key].created == 0) {
      scene_.findings.broken(Rule::kPoolCost, name, " is billed, but was never started");
    }
    if (record.started_ms == 0 && host.state != HostState::kGone)
      scene_.findings.broken(Rule::kPoolCost, name, " has joined, but is not billed");
  }
}

bool PoolChecks::could_start(const Job& job) const {
  // A job is not started earlier for a begin time, but the scheduler's clock may be ahead.
  if (job.state != JobState::kPending ||
      job.spec.options->begin_ms > scene_.state.now_ms() + 10'000)
    return false;
  for (const Dependency& on : job.spec.dependencies)
    if (on.job != 0 && on.kind != DependencyKind::kAfter && have_ended_.count(on.job) == 0)
      return false;
  return !is_held_by_limit(scene_, job);
}

void PoolChecks::note_demand() {
  uint32_t for_jobs = 0;
  for (const auto& [id, job] : scene_.history.jobs) {
    if (is_ended(job.record.state)) have_ended_.insert(id);
    if (could_start(job.record)) for_jobs += job.record.spec.nodes;
  }
  for (const PoolPlan& plan : scene_.setup.pools) {
    const Pool* const pool = stored_pool(scene_, plan.name);
    if (pool == nullptr) continue;
    uint32_t active = 0, idle = 0, noticed = 0;
    for (const auto& [name, record] : records_) {
      const Host& host = *stored_host(scene_, name);
      if (record.pool != pool->name) continue;
      if (record.noticed) ++noticed;
      if (!record.starting() && host.state != HostState::kUp) continue;
      ++active;
      if (host.running_jobs == 0) ++idle;
    }
    const uint64_t for_reserve =
        std::max(earlier(pool->min_hosts, active), earlier(pool->spares + noticed, idle));
    const uint32_t before = std::exchange(demand_[pool->name], for_jobs + for_reserve);
    demand_until_[pool->name][before] = scene_.world.now();
  }
}

void PoolChecks::check_cost() {
  const int64_t now_ms = scene_.state.now_ms();
  // Steps of the clock cost nothing.
  const int64_t steady_ms = now_ms - scene_.state.ledger().head().clock_offset_ms;
  const auto passed_ms =
      static_cast<uint64_t>(steady_ms - std::exchange(billed_until_ms_, steady_ms));
  for (const PoolPlan& plan : scene_.setup.pools) {
    const Pool* const pool = stored_pool(scene_, plan.name);
    if (pool == nullptr) continue;
    Bill& bill = bills_[pool->status.id];
    bill.host_ms += bill.hosts * passed_ms;
    bill.micro_ms += bill.hosts * passed_ms * bill.price_micros;
    bill.price_micros = pool->price_micros;
    bill.hosts = std::count_if(records_.begin(), records_.end(), [&](const auto& record) {
      return record.second.pool == pool->name && record.second.started_ms != 0;
    });
    if (pool->status.counted_ms == now_ms) ++bill.entries;  // each may round down
    const PoolStatus status = status_at(*pool, now_ms);
    const uint64_t cost_micros = bill.micro_ms / kMsInAnHour;
    if (status.host_ms != bill.host_ms || status.cost_micros > cost_micros ||
        status.cost_micros + bill.entries + 1 < cost_micros)
      scene_.findings.broken(Rule::kPoolCost, "pool ", pool->name, " has counted ", status.host_ms,
                             " ms for ", status.cost_micros, " instead of ", bill.host_ms,
                             " ms for ", cost_micros);
  }
}

// ---- the provider -------------------------------------------------------------------------------

void PoolChecks::provider_called(const sched::ProviderCall& call) {
  if (call.action == sched::ProviderAction::kList) return;
  for (const sched::ProviderInstance& each : call.instances) {
    scene_.world.tell(
        absl::StrCat("the provider is asked to ", name_of(call.action), " ", each.key));
    if (call.action == sched::ProviderAction::kStop) {
      check_stop(call, each.key);
    } else if (std::exchange(scene_.history.instances[each.key].start_called, true)) {
      scene_.findings.broken(Rule::kInstanceOnce, "instance ", each.key, " is started twice");
    }
  }
}

void PoolChecks::check_stop(const sched::ProviderCall& call, const std::string& key) {
  const InstanceFacts& instance = scene_.history.instances[key];
  if (!instance.exists()) return;
  if (instance.key_prefix != key_prefix_of(call.pool))
    return scene_.findings.broken(Rule::kForeignInstance, "pool ", call.pool.name, " stops ", key);
  if (!instance.has_machine) return;
  const Host* const record = record_of_key(scene_, key);
  const auto work = scene_.state.work_on(instance.host);
  const bool has_only_steps = std::all_of(work.begin(), work.end(),
                                          [](const Job* job) { return job->spec.step != nullptr; });
  // A drained host is stopped with its jobs if they can no longer report their ends.
  const bool is_given_up =
      record != nullptr && record->drained && record->unreachable_ms != 0 &&
      (has_only_steps || call.pool.daily_limit_micros != 0 ||
       record->instance_of_pool->reason.is(code::kPoolLimitReached) ||
       scene_.troubles.any(Trouble::kClock, "", 0) ||
       scene_.state.now_ms() - record->unreachable_ms >= int64_t{call.pool.join_timeout_s} * 1000);
  if (!work.empty() && !is_given_up)
    scene_.findings.broken(Rule::kBusyHost, instance.host, " is stopped under job ", work[0]->id);
  if (record != nullptr && !record->instance_of_pool->stopping())
    scene_.findings.broken(Rule::kBusyHost, instance.host, " is stopped while it can get jobs");
}

void PoolChecks::instance_created(const std::string& key) {
  const InstanceFacts& created = scene_.history.instances.at(key);
  if (created.stray_since != 0) return;
  if (record_of_key(scene_, key) == nullptr)
    return scene_.findings.broken(Rule::kInstanceRecord, "instance ", key, " has no record");
  // All of them were on record at the newest of their intents.
  Intent newest = intents_.at(key);
  uint32_t count = 0;
  bool is_reused = false;
  for (const auto& [other_key, other] : scene_.history.instances) {
    const bool has_that_name = other_key != key && other.host == created.host;
    is_reused = is_reused || (has_that_name && other.ended != 0);
    const auto intent = intents_.find(other_key);
    if (!other.exists() || other.stray_since != 0 || intent == intents_.end()) continue;
    if (has_that_name)
      scene_.findings.broken(Rule::kInstanceOnce, "two instances are ", other.host);
    if (other.key_prefix != created.key_prefix) continue;
    ++count;
    if (intent->second.order > newest.order) newest = intent->second;
  }
  if (is_reused) scene_.report.coverage.count(Situation::kNameReused);
  if (count > newest.maximum)
    scene_.findings.broken(Rule::kPoolMaximum, "the provider has ", count, " instances of a pool ",
                           "whose maximum is ", newest.maximum);
}

void PoolChecks::check_strays() {
  const uint64_t now = scene_.world.now();
  if (!scene_.peace) faults_seen_at_ = now;
  for (const auto& [key, instance] : scene_.history.instances) {
    const uint64_t since = std::max({faults_seen_at_, instance.stray_since, instance.listed_from});
    if (instance.exists() && now > since + kStraysFoundWithin && is_findable(scene_, instance) &&
        record_of_key(scene_, key) == nullptr)
      scene_.findings.broken(Rule::kInstanceRecord, "the stray ", key, " is not found");
  }
}

}  // namespace xce::sim
