#include "scheduler/policy/view/usage.h"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "common/base/check.h"
#include "model/types/gpu_fractions.h"

namespace xce::sched {
namespace {

// When the attempt would have been placed if it had not been paused. 0: not known.
int64_t charged_since_ms(const Job& job) {
  const int64_t placed_ms = job.placed_ms != 0 ? job.placed_ms : job.start_ms;
  return placed_ms == 0 ? 0 : placed_ms + static_cast<int64_t>(job.attempts->suspended_ms);
}

uint32_t capped(uint64_t units) {
  return static_cast<uint32_t>(std::min<uint64_t>(units, UINT32_MAX));
}

// A time limit that is lowered does not give back the time that has already passed.
void reserve_time(const ClassKey& key, uint32_t held_s, JobUse* use) {
  constexpr uint64_t kMaxReserved = uint64_t{1} << 56;  // leaves room for the sum
  if (key.time_limit_s == 0) return;
  const uint64_t seconds = std::max(key.budgeted_s(), uint64_t{held_s} + key.grace_s);
  for (size_t kind = 0; kind < Resources::kKinds; ++kind)
    use->reserved_s[kind] = std::min(use->rates.during(kind, seconds), kMaxReserved);
}

}  // namespace

void Usage::put_ledger(const LedgerPage& page) {
  std::map<Member, double> usage;
  std::set<Member> reset;
  for (const LedgerRow& row : page.rows) {
    if (row.queue.empty()) reset.insert({names_.intern(row.user), names_.intern(row.account)});
    const auto seconds = [&row](Resources::Kind kind) {
      return static_cast<double>(used_seconds(row.used, Resources::kNames[kind]));
    };
    const double unit_s =
        with_gpus(names_.known(row.queue), seconds(Resources::kBilling), seconds(Resources::kGpu));
    if (unit_s != 0) usage[{names_.intern(row.user), names_.known(row.account)}] += unit_s;
  }
  before_ledger_.each(page.now_ms, [&](const Member& who, double unit_s) {
    if (reset.count(who) == 0 && reset.count({0, who.account}) == 0) usage[who] += unit_s;
  });
  fair_share_.set_usage(usage, page.now_ms);
}

void Usage::put_before_ledger(const Job& job) { charge_past(job, &before_ledger_); }

void Usage::put_past(const Job& job) {
  if (!is_ended(job.state) || job.spec.step) return;
  if (job.start_ms <= 0 || job.end_ms <= job.start_ms) return;
  run_times_.note(names_.intern(job.spec.user), job.spec.time_limit_s, job.end_ms - job.start_ms);
  charge_past(job, &fair_share_);
}

void Usage::charge_past(const Job& job, FairShare* to) {
  const int64_t from_ms = charged_since_ms(job);
  if (job.spec.step || from_ms <= 0 || job.end_ms <= from_ms) return;
  const Member who{names_.intern(job.spec.user), names_.known(job.spec.account)};
  const double units = this->units(names_.known(job.spec.queue),
                                   footprint_of(job.allocs, exclusivity_of(job.spec), hosts_));
  to->start(who, units, from_ms);
  to->end(who, units, job.end_ms);
}

JobUse Usage::use_of_footprint(const ClassKey& key, const std::vector<Alloc>& footprint,
                               const BillingWeights& weights, uint32_t held_s) const {
  JobUse use;
  use.rates = weights.exactly(footprint);
  use.jobs = 1;
  use.cpus = use.rates[Resources::kCpu];
  use.gpu_ppm = use.rates.ppm(Resources::kGpu);
  use.memory_mb = use.rates[Resources::kMemory];
  use.hosts = footprint.size();
  for (const Alloc& alloc : footprint) {
    for (const Gres& gres : alloc.gres)
      use.gres_ppm[gres.name] += uint64_t{gres.count} * held_ppm(gres);
    if (rules_.counts_hosts()) use.host_names.push_back(alloc.host);
  }
  reserve_time(key, held_s, &use);
  return use;
}

JobUse Usage::use_of(const ClassKey& key, const std::vector<Alloc>& allocs) const {
  const BillingWeights& weights = rules_.billing_weights(key.queue);
  if (key.exclusivity() == Exclusivity::kNone) return use_of_footprint(key, allocs, weights, 0);
  return use_of_footprint(key, footprint_of(allocs, key.exclusivity(), hosts_), weights, 0);
}

JobUse Usage::use_of(const JobRecord& record) const {
  return use_of_footprint(record.key, record.footprint(), weights_of(record), record.held_s);
}

BillingWeights Usage::weights_of(const JobRecord& record) const {
  if (record.placed_weights.empty()) return rules_.billing_weights(record.key.queue);
  return BillingWeights::parse(record.placed_weights.get()).value_or(BillingWeights());
}

JobUse Usage::least_use(const ClassKey& key) const {
  JobUse use;
  use.rates = rules_.least_resources(key);
  use.jobs = 1;
  use.cpus = use.rates[Resources::kCpu];
  use.gpu_ppm = use.rates.ppm(Resources::kGpu);
  use.memory_mb = use.rates[Resources::kMemory];
  use.hosts = use.rates[Resources::kNode];
  key.each_part([&use](const fit::HostNeed& need, uint64_t hosts) {
    uint64_t typed_ppm = 0;  // a need also counts its types as their kind
    for (auto gres = need.gres.rbegin(); gres != need.gres.rend(); ++gres) {
      uint64_t ppm = hosts * gres->count * held_ppm(*gres);
      if (gres->name.find(':') != std::string::npos)
        typed_ppm += ppm;
      else
        ppm -= std::min(ppm, std::exchange(typed_ppm, 0));
      use.gres_ppm[gres->name] += ppm;
    }
  });
  reserve_time(key, 0, &use);
  return use;
}

bool Usage::measure(JobRecord* record) const {
  const Exclusivity exclusivity = record->key.exclusivity();
  record->blocked = exclusivity == Exclusivity::kNone
                        ? std::vector<Alloc>()
                        : footprint_of(record->held(), exclusivity, hosts_);
  bool is_known = true;
  record->guaranteed_ppm =
      rules_.has_guarantees() ? sizes_.running_ppm(record->key, record->footprint(), &is_known) : 0;
  return exclusivity != Exclusivity::kNone || !is_known;
}

bool Usage::is_outdated(const JobRecord& record) const {
  JobRecord again = record;
  measure(&again);
  return again.guaranteed_ppm != record.guaranteed_ppm || again.footprint() != record.footprint();
}

void Usage::count(const JobRecord& record, int by) {
  const JobUse use = use_of(record);
  rules_.each_holder(record.key, [&](const Holder& holder, const Quota& quota) {
    // A sum that wraps would keep the holder's jobs pending for ever.
    XCE_CHECK(by > 0 || rules_.needs_recount() || running_.of(holder).cpus >= use.cpus);
    if (by > 0)
      running_.add(holder, record.id, use, limits_hosts(quota));
    else
      running_.subtract(holder, record.id, use);
    if (holder.kind != Holder::kAccount || holder.user != 0 || is_leaving(record)) return;
    const auto account = static_cast<NameId>(holder.name);
    if (!rules_.has_guarantee(account)) return;
    const Guarantee guarantee = guarantee_for(rules_, account, record.key);
    uint64_t& sum_ppm = guaranteed_ppm_[guarantee];
    sum_ppm = by > 0 ? sum_ppm + record.guaranteed_ppm : sum_ppm - record.guaranteed_ppm;
    if (record.preemptions < kManyPreemptions) return;
    if (by > 0)
      often_preempted_ppm_[guarantee][record.id] = record.guaranteed_ppm;
    else
      often_preempted_ppm_[guarantee].erase(record.id);
  });
}

JobId Usage::spared_job(const Guarantee& guarantee) const {
  const auto jobs = often_preempted_ppm_.find(guarantee);
  if (jobs == often_preempted_ppm_.end()) return 0;
  const uint64_t most_ppm = amount_ppm(rules_, guarantee);
  for (const auto& [id, ppm] : jobs->second)
    if (most_ppm != 0 && ppm <= most_ppm) return id;
  return 0;
}

void Usage::count_again(JobRecords* records) {
  running_.clear();
  guaranteed_ppm_.clear();
  often_preempted_ppm_.clear();
  for (auto& [id, record] : *records) {
    if (record.place != Place::kHolding || record.step) continue;
    measure(&record);
    count(record, 1);
  }
}

void Usage::update_charge(JobRecord* record, const Job& job, int64_t now_ms) {
  if (record->place != Place::kHolding) {
    uncharge(record, now_ms);
    record->charged_from_ms = 0;
  } else if (is_completing(job)) {
    uncharge(record, job.attempts->completing_ms);
  } else if (job.attempts->paused_at_ms != 0) {
    uncharge(record, job.attempts->paused_at_ms);
    record->charged_from_ms = job.attempts->paused_at_ms;
  } else if (record->charged_from_ms != 0) {
    charge(record, now_ms);  // it may have been resumed, or have given up hosts
  } else if (const int64_t from_ms = charged_since_ms(job); from_ms != 0) {
    charge(record, from_ms);
  }
}

void Usage::charge(JobRecord* record, int64_t from_ms) {
  if (!fair_share_.on() || record->step) return;
  const double units =
      this->units(record->key.queue, weights_of(*record).exactly(record->footprint()));
  if (units == record->charged_units) return;
  uncharge(record, from_ms);
  record->charged_units = units;
  record->charged_from_ms = from_ms;
  record->charged_to = {record->key.user, record->key.account};
  fair_share_.start(record->charged_to, units, from_ms);
}

void Usage::uncharge(JobRecord* record, int64_t until_ms) {
  if (record->charged_units == 0) return;
  fair_share_.end(record->charged_to, record->charged_units,
                  std::max(until_ms, record->charged_from_ms));
  record->charged_units = 0;
}

uint64_t Usage::guaranteed_ppm(const Guarantee& guarantee) const {
  const auto it = guaranteed_ppm_.find(guarantee);
  return it == guaranteed_ppm_.end() ? 0 : it->second;
}

// ---- prices

uint32_t Usage::gpu_price() const {
  if (std::exchange(gpu_price_of_, hosts_.changes()) == hosts_.changes()) return gpu_price_;
  uint64_t cpus = 0, gpus = 0;
  for (const auto& [name, host] : hosts_.hosts()) {
    if (!host.joined && host.modify_index == 0) continue;  // removed, but a job still holds it
    const uint32_t here = host.total.gres_count("gpu");
    gpus += here;
    if (here != 0) cpus += host.total.cpus;
  }
  gpu_price_ = gpus == 0 ? 1 : std::max<uint32_t>(capped(cpus / gpus), 1);
  return gpu_price_;
}

double Usage::with_gpus(NameId queue, double billing, double gpus) const {
  if (gpus == 0) return billing;
  const Queue* const in = rules_.queue(queue);
  if (in != nullptr && !in->billing_weights.empty()) return billing;
  return billing + gpus * gpu_price();
}

double Usage::units(NameId queue, const Resources& rates) const {
  const auto amount = [&rates](Resources::Kind kind) {
    return static_cast<double>(rates.ppm(kind)) / kWholeDevicePpm;
  };
  return std::min<double>(with_gpus(queue, amount(Resources::kBilling), amount(Resources::kGpu)),
                          UINT32_MAX);
}

double Usage::units(NameId queue, const std::vector<Alloc>& footprint) const {
  return units(queue, rules_.billing_weights(queue).exactly(footprint));
}

double Usage::units(const ClassKey& key) const {
  return units(key.queue, rules_.least_resources(key));
}

void Usage::reprice(JobRecords* records, int64_t now_ms) {
  if (!fair_share_.on() || std::exchange(charged_gpu_price_, gpu_price()) == gpu_price()) return;
  for (auto& [id, record] : *records)
    if (record.charged_units != 0) charge(&record, now_ms);
}

}  // namespace xce::sched
