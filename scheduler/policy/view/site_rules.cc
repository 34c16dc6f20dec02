#include "scheduler/policy/view/site_rules.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "model/accounting/inheritance.h"
#include "model/configuration/pool_rules.h"
#include "model/types/gpu_fractions.h"
#include "scheduler/policy/hosts/host_profile.h"
#include "scheduler/policy/shares/running.h"
#include "scheduler/policy/view/part_queues.h"
#include "scheduler/policy/view/terms_cache.h"

namespace xce::sched {
namespace {

std::vector<NameId> with_sub_accounts(const Accounts& tree, const std::vector<NameId>& listed) {
  std::vector<NameId> all = listed;
  if (listed.empty()) return all;
  tree.each([&](const Member& who, const Association&) {
    if (who.user != 0) return;
    tree.each_up(who, [&](const Member& ancestor, const Association*) {
      if (Owner::has(listed, ancestor.account)) all.push_back(who.account);
    });
  });
  std::sort(all.begin(), all.end());
  return all;
}

// What decides which sums are kept of the running jobs.
auto counting_of(const Policy& policy) {
  uint32_t hosts = 0;  // a bit for each quota that counts distinct hosts
  for (const Quota* const quota :
       {&policy.association.quota, &policy.association.user_defaults, &policy.qos.all,
        &policy.qos.each_user, &policy.qos.each_account})
    hosts = 2 * hosts + (limits_hosts(*quota) ? 1 : 0);
  std::map<std::string, bool> queues;  // that count apart, and whether they count distinct hosts
  for (const QueueQuota& entry : policy.association.queue_limits) {
    queues[entry.queue] = limits_hosts(entry.quota);
    if (queues[entry.queue]) hosts |= 1U << 31U;
  }
  return std::tuple(hosts, limits_accounts(policy.qos), policy.association.guaranteed_gres, queues);
}

}  // namespace

void SiteRules::put_queue(const Queue& queue) {
  rules_index_ = std::max(rules_index_, queue.modify_index);
  QueueRecord& record = queues_[names_.intern(queue.name)];
  record.seen = seen_;
  if (!record.queue.name.empty() && queue.modify_index < record.queue.modify_index) return;
  recount_ = recount_ || queue.billing_weights != record.queue.billing_weights ||
             queue.limits_qos != record.queue.limits_qos;
  record.queue = queue;
  record.weights = BillingWeights::parse(queue.billing_weights).value_or(BillingWeights());
  record.limits_qos = names_.intern(queue.limits_qos);
  record.hosts.reset();
  if (queue.hosts.empty()) return;
  auto terms = std::make_shared<Terms>();
  auto choice = HostChoice::of(JobSpec(), queue);
  if (choice.ok()) terms->choice = *std::move(choice);
  record.hosts = std::move(terms);
}

void SiteRules::remove_queue(const std::string& name) { queues_.erase(names_.intern(name)); }

void SiteRules::put_policy(const Policy& policy) {
  rules_index_ = std::max(rules_index_, policy.modify_index);
  const std::string key = key_of(policy);
  const auto gone = gone_.find(key);
  if (gone != gone_.end() && policy.modify_index < gone->second) return;
  PolicyRecord& known = policies_[key];
  known.seen = seen_;
  if (policy.modify_index < known.policy.modify_index) return;
  // Usage grows without a new modify index.
  const char* const wall = Resources::kNames[Resources::kWall];
  if (policy.modify_index == known.policy.modify_index &&
      used_seconds(used_of(policy), wall) < used_seconds(used_of(known.policy), wall))
    return;
  const bool moved = known.policy.association.account.empty() ||
                     known.policy.association.parent != policy.association.parent;
  const bool same_rank = !known.policy.qos.name.empty() &&
                         known.policy.qos.priority == policy.qos.priority &&
                         known.policy.qos.preempts == policy.qos.preempts;
  const Pool& old_pool = known.policy.pool;
  const bool same_hosts = !old_pool.empty() && old_pool.hosts == policy.pool->hosts &&
                          old_pool.max_hosts == policy.pool->max_hosts;
  const uint64_t old_price_micros = old_pool.price_micros;
  gpu_types_changed_ = gpu_types_changed_ || known.policy.association.guaranteed_gres !=
                                                 policy.association.guaranteed_gres;
  recount_ = recount_ || counting_of(known.policy) != counting_of(policy);
  counts_hosts_ = counts_hosts_ || std::get<0>(counting_of(policy)) != 0;
  has_job_budgets_ = has_job_budgets_ || !policy.association.job_budgets.empty();
  known.policy = policy;
  switch (policy.kind) {
    case PolicyKind::kAssociation: {
      const Association& of = policy.association;
      accounts_.put({names_.intern(of.user), names_.intern(of.account)}, of,
                    names_.intern(of.parent));
      if (!of.user.empty()) break;
      const NameId account = names_.intern(of.account);
      const bool guarantee_changed =
          of.guaranteed_cpus != 0 || of.guaranteed_gpus != 0 || !of.guaranteed_gres.empty()
              ? guaranteed_.insert(account).second
              : guaranteed_.erase(account) != 0;
      recount_ = recount_ || moved || guarantee_changed;
      break;
    }
    case PolicyKind::kQos:
      qos_[names_.intern(policy.qos.name)] = &known.policy.qos;
      qos_changed_ = qos_changed_ || !same_rank;
      break;
    case PolicyKind::kLicense: licenses_changed_ = true; break;
    case PolicyKind::kScheduling: break;  // the pipeline applies it
    case PolicyKind::kTopology: hosts_.set_block_sizes(policy.topology->block_sizes); break;
    case PolicyKind::kPool: {
      if (same_hosts && old_price_micros == policy.pool->price_micros) break;
      std::vector<std::string>& names = pool_hosts_[policy.pool->name];
      hosts_.set_price(names, 0);
      names = host_names_of(policy.pool);
      hosts_.set_price(names, policy.pool->price_micros);
      break;
    }
  }
}

void SiteRules::remove_policy(const Policy& policy, Index revision) {
  const std::string key = key_of(policy);
  if (retaking_) gone_[key] = revision;
  const auto known = policies_.find(key);
  if (known == policies_.end()) return;
  recount_ = recount_ || counting_of(known->second.policy) != counting_of(Policy());
  policies_.erase(known);
  switch (policy.kind) {
    case PolicyKind::kAssociation:
      accounts_.remove(
          {names_.known(policy.association.user), names_.known(policy.association.account)});
      if (!policy.association.user.empty()) break;
      guaranteed_.erase(names_.known(policy.association.account));
      recount_ = gpu_types_changed_ = true;
      break;
    case PolicyKind::kQos:
      qos_.erase(names_.known(policy.qos.name));
      qos_changed_ = true;
      break;
    case PolicyKind::kLicense: licenses_changed_ = true; break;
    case PolicyKind::kScheduling: break;  // the pipeline applies it
    case PolicyKind::kTopology: hosts_.set_block_sizes({}); break;
    case PolicyKind::kPool:
      hosts_.set_price(pool_hosts_[policy.pool->name], 0);
      pool_hosts_.erase(policy.pool->name);
      break;
  }
}

std::vector<const Pool*> SiteRules::pools() const {
  std::vector<const Pool*> all;
  for (auto it = policies_.lower_bound("pool "); all.size() < pool_hosts_.size(); ++it)
    all.push_back(&it->second.policy.pool.get());
  return all;
}

const std::map<NameId, SiteRules::Preempting>& SiteRules::preempting() const {
  if (!std::exchange(qos_changed_, false)) return preempting_;
  preempting_.clear();
  for (const auto& [id, qos] : qos_) rank_qos(id);
  return preempting_;
}

// Enters the QOS and its victims in preempting_. In a ring, the last of its links has no effect.
// It does not recurse, because a chain can be longer than the stack.
void SiteRules::rank_qos(NameId first) const {
  std::vector<std::pair<NameId, std::set<NameId>::const_iterator>> path;  // with the next victim
  const auto enter = [&](NameId id) {
    const Qos* const with = qos(id);
    if (with == nullptr || with->preempts.empty() || preempting_.count(id) != 0) return;
    std::set<NameId>& victims = preempting_[id].victims;
    for (const std::string& name : with->preempts) {
      victims.insert(names_.intern(name));
      if (name == kNormalQos) victims.insert(0);
    }
    path.emplace_back(id, victims.begin());
  };
  enter(first);
  while (!path.empty()) {
    auto& [id, next] = path.back();
    Preempting& entry = preempting_.at(id);
    if (next != entry.victims.end()) {
      enter(*next++);
      continue;
    }
    Precedence rank;
    rank.negated_qos_priority = -int64_t{qos(id)->priority};
    for (const NameId victim : entry.victims) {
      const Precedence below = precedence(0, victim);
      rank.negated_qos_priority = std::min(rank.negated_qos_priority, below.negated_qos_priority);
      rank.negated_qos_height = std::min(rank.negated_qos_height, below.negated_qos_height - 1);
    }
    entry.precedence = rank;
    path.pop_back();
  }
}

bool SiteRules::preempts(NameId qos, NameId victim) const {
  const auto it = preempting().find(qos);
  return it != preempting_.end() && it->second.victims.count(victim) != 0;
}

void SiteRules::count_licenses() {
  std::vector<Gres> all;
  for (auto it = policies_.lower_bound("license "); it != policies_.end(); ++it) {
    if (it->second.policy.kind != PolicyKind::kLicense) break;  // they stand together
    const License& license = it->second.policy.license;
    all.push_back(Gres{license.name, license.total - std::min(license.elsewhere, license.total)});
  }
  hosts_.set_licenses(std::move(all));
}

void SiteRules::put_reservation(const Reservation& reservation) {
  const auto gone = gone_.find("reservation " + reservation.name);
  if (gone != gone_.end() && reservation.modify_index < gone->second) return;
  std::shared_ptr<HostReservation>& kept = reservations_[reservation.name];
  if (!kept || reservation.modify_index >= kept->record.modify_index)
    replace_reservation(reservation, &kept);
  kept->seen = seen_;
}

// Makes a new object, because an estimate may still read the old one (estimate.h).
void SiteRules::replace_reservation(const Reservation& record,
                                    std::shared_ptr<HostReservation>* kept) {
  const auto ids_of = [this](const std::vector<std::string>& names) {
    std::vector<NameId> ids;
    ids.reserve(names.size());
    for (const std::string& one : names) ids.push_back(names_.intern(one));
    std::sort(ids.begin(), ids.end());
    return ids;
  };
  auto made = std::make_shared<HostReservation>();
  made->record = record;
  made->id = names_.intern(record.name);
  made->times = Timetable(record);
  made->maintenance = record.maintenance;
  made->overlap = record.overlap;
  made->user_and_account = record.user_and_account;
  made->users = ids_of(record.users);
  made->queues = ids_of(record.queues);
  made->accounts = ids_of(record.accounts);
  made->accounts = with_sub_accounts(accounts_, made->accounts);
  made->denied_users = ids_of(record.denied_users);
  made->denied_accounts = with_sub_accounts(accounts_, ids_of(record.denied_accounts));
  if (*kept) {
    made->seen = (*kept)->seen;
    hosts_.remove_reservation(**kept);
  }
  hosts_.add_reservation(made);
  *kept = std::move(made);
}

void SiteRules::refresh_reserved_accounts() {
  for (auto& [name, kept] : reservations_)
    if (!kept->accounts.empty() || !kept->denied_accounts.empty())
      replace_reservation(kept->record, &kept);
}

void SiteRules::remove_reservation(const std::string& name, Index revision) {
  if (retaking_) gone_["reservation " + name] = revision;
  if (const auto removed = reservations_.extract(name))
    hosts_.remove_reservation(*removed.mapped());
}

void SiteRules::begin_retake() {
  ++seen_;
  retaking_ = true;
}

void SiteRules::end_retake() {
  for (auto it = queues_.begin(); it != queues_.end();) {
    it = it->second.seen == seen_ ? std::next(it) : queues_.erase(it);
  }
  for (auto it = reservations_.begin(); it != reservations_.end();) {
    if (it->second->seen != seen_) hosts_.remove_reservation(*it->second);
    it = it->second->seen == seen_ ? std::next(it) : reservations_.erase(it);
  }
  std::vector<Policy> lost;
  for (const auto& [key, record] : policies_)
    if (record.seen != seen_) lost.push_back(record.policy);
  for (const Policy& policy : lost) remove_policy(policy, 0);
  gone_.clear();
  retaking_ = false;
}

void SiteRules::find_guaranteed_gpu_types() {
  std::set<std::string> types;
  for (const NameId account : guaranteed_)
    for (const Gres& type : accounts_.find({0, account})->guaranteed_gres) types.insert(type.name);
  hosts_.set_guaranteed_gpu_types(std::move(types));
}

bool SiteRules::settle() {
  if (std::exchange(gpu_types_changed_, false)) find_guaranteed_gpu_types();
  if (std::exchange(licenses_changed_, false)) count_licenses();
  if (recount_) refresh_reserved_accounts();
  return std::exchange(recount_, false);
}

const Queue* SiteRules::queue(NameId id) const {
  auto it = queues_.find(id);
  return it == queues_.end() ? nullptr : &it->second.queue;
}

const Qos* SiteRules::qos(NameId id) const {
  auto it = qos_.find(id);
  return it == qos_.end() ? nullptr : it->second;
}

const Policy* SiteRules::policy(const std::string& key) const {
  const auto it = policies_.find(key);
  return it == policies_.end() ? nullptr : &it->second.policy;
}

const HostReservation* SiteRules::reservation(const ClassKey& key) const {
  if (!key.terms || key.terms->reservation.empty()) return nullptr;
  const auto it = reservations_.find(key.terms->reservation);
  return it == reservations_.end() ? nullptr : it->second.get();
}

Precedence SiteRules::precedence(NameId of_queue, NameId of_qos) const {
  Precedence result;
  if (const auto it = preempting().find(of_qos); it != preempting_.end())
    result = it->second.precedence;
  else if (const Qos* const with = qos(of_qos))
    result.negated_qos_priority = -int64_t{with->priority};
  const Queue* const in = queue(of_queue);
  result.negated_queue_priority = in == nullptr ? 0 : -int64_t{in->priority};
  return result;
}

const BillingWeights& SiteRules::billing_weights(NameId queue) const {
  static const auto* const kCpus = new BillingWeights;
  const auto it = queues_.find(queue);
  return it == queues_.end() ? *kCpus : it->second.weights;
}

Resources SiteRules::least_resources(const ClassKey& key) const {
  const Shape* const shape = key.shape();
  const uint64_t nodes = std::max(key.nodes, 1U);
  const uint64_t more_tasks = shape != nullptr && shape->tasks > nodes ? shape->tasks - nodes : 0;
  uint64_t memory_mb = more_tasks == 0 ? 0 : saturating_multiply(more_tasks, shape->memory_mb);
  key.each_part([&memory_mb](const fit::HostNeed& need, uint32_t hosts) {
    memory_mb = saturating_add(memory_mb, saturating_multiply(hosts, need.memory_mb));
  });
  const auto gpus = static_cast<uint32_t>(std::min<uint64_t>(key.gpus(), UINT32_MAX));
  const Gres cards{"gpu", gpus, {}, fraction_ppm_in(key.need.gres)};
  return billing_weights(key.queue).exactly(key.cpus(), memory_mb, nodes, {cards});
}

const std::vector<Gres>& SiteRules::gres_limits(const Holder& holder) const {
  static const auto* const kNone = new std::vector<Gres>;
  const auto id = static_cast<NameId>(holder.name);
  if (holder.kind == Holder::kAccount) {
    const Association* const of = accounts_.find({holder.user, id});
    return of == nullptr || holder.queue != 0 ? *kNone : of->max_gres;
  }
  const Qos* const of = holder.kind == Holder::kQos ? qos(id) : nullptr;
  if (of == nullptr) return *kNone;
  if (holder.account != 0) return of->max_gres_per_account;
  return holder.user != 0 ? of->max_gres_per_user : of->max_gres;
}

bool SiteRules::has_min_run_times() const {
  return std::any_of(queues_.begin(), queues_.end(),
                     [](const auto& entry) { return entry.second.queue.min_run_s != 0; }) ||
         std::any_of(qos_.begin(), qos_.end(),
                     [](const auto& entry) { return entry.second->min_run_s != 0; });
}

SiteRules::Budgets SiteRules::budgets(const Holder& holder) const {
  const auto id = static_cast<NameId>(holder.name);
  if (holder.kind == Holder::kAccount && holder.queue == 0) {
    static const auto* const kNone = new Association;
    const Association* const known = accounts_.find({holder.user, id});
    const Association& of = known == nullptr ? *kNone : *known;
    std::vector<TimeBudget> per_job;
    if (has_job_budgets_ && holder.user != 0)
      per_job = job_budgets(accounts_.chain({holder.user, id}));
    if (!of.budgets.empty() || !per_job.empty()) return {&of.budgets, &of.used, std::move(per_job)};
  } else if (holder.kind == Holder::kQos && holder.user == 0 && holder.account == 0) {
    const Qos* const of = qos(id);
    if (of != nullptr && !(of->budgets.empty() && of->job_budgets.empty()))
      return {&of->budgets, &of->used, of->job_budgets};
  }
  return {};
}

uint32_t host_limit_of(const SiteRules& rules, const ClassKey& key) {
  uint32_t most = UINT32_MAX;
  rules.each_holder(key, [&most](const Holder& /*holder*/, const Quota& quota) {
    for (const uint32_t limit : {quota.max_nodes, quota.max_hosts})
      if (limit != 0) most = std::min(most, limit);
  });
  return most;
}

Where where_of(const SiteRules& rules, const HostPool& hosts, const ClassKey& key, size_t* looks) {
  if (key.spans_queues())
    return hosts.where(key, judge_hosts_in_queues(rules, hosts, *key.terms, looks), nullptr);
  const auto queue = rules.queues().find(key.queue);
  const Terms* const of_queue = queue == rules.queues().end() ? nullptr : queue->second.hosts.get();
  Where where = hosts.where(key, judge_hosts(hosts, key.terms.get(), looks),
                            judge_hosts(hosts, of_queue, looks));
  // A range of hosts without tasks is narrowed after the selection, by limit_on(). That is too late
  // for exclusive racks, which are chosen with the hosts.
  const Shape* const shape = key.shape();
  if (shape == nullptr || (shape->tasks == 0 && !key.racks.exclusive)) return where;
  const uint32_t most = host_limit_of(rules, key);
  return most < shape->max_nodes ? where.with_most_hosts(most) : where;
}

uint32_t SiteRules::time_limit_s(const ClassKey& key) const {
  if (key.time_limit_s != 0) return key.time_limit_s;
  const Queue* record = queue(key.queue);
  return record == nullptr ? 0 : fit::default_time_s(*record, key.default_time);
}

int64_t SiteRules::notice_ms(const ClassKey& key) const {
  const Queue* record = queue(key.queue);
  return record == nullptr ? 0 : int64_t{record->preempt_notice_s} * 1000;
}

int64_t SiteRules::duration_ms(const ClassKey& key) const {
  const int64_t limit_s = time_limit_s(key);
  return limit_s > 0 ? limit_s * 1000 : kNever;
}

}  // namespace xce::sched
