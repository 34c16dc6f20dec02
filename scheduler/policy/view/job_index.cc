#include "scheduler/policy/view/job_index.h"

#include <algorithm>
#include <utility>

#include "common/base/hash.h"
#include "model/accounting/budget.h"
#include "model/types/gpu_fractions.h"

namespace xce::sched {
namespace {

bool less_gres(const Gres& a, const Gres& b) {
  return std::tie(a.name, a.count, a.fraction_ppm) < std::tie(b.name, b.count, b.fraction_ppm);
}

auto scalars(const ClassKey& k) {
  return std::tie(k.queue, k.negated_priority, k.user, k.nodes, k.time_limit_s, k.grace_s,
                  k.limited_array, k.array_limit, k.need.cpus, k.need.memory_mb, k.need.exclusive,
                  k.account, k.qos, k.need.tasks, k.need.all_memory, k.need.whole_host,
                  k.need.memory_per_cpu_mb, k.admin_time_limit, k.any_access, k.requeued.behind_job,
                  k.requeued.time_s, k.other_queue, k.late_s, k.default_time,
                  k.need.tasks_per_share, k.need.default_memory, k.min_time_s);
}

Position position_of(const ClassKey& key, JobId id) {
  return {key.negated_priority, key.requeued.arrival(id)};
}

uint64_t terms_of(const ClassKey& k) { return k.terms ? k.terms->number : 0; }

Head first_of(const JobClass& cls) {
  const auto& [id, waiter] = *cls.waiting.begin();
  return {&cls, id, waiter.eligible_ms, cls.key->nodes, cls.key->cpus(), cls.key->gpu_ppm()};
}

}  // namespace

bool ClassKey::is_plain() const {
  return need.gres.empty() && limited_array == 0 && licenses() == nullptr && parts() == 0 &&
         !spans_queues() && (!terms || terms->reservation.empty());
}

uint64_t ClassKey::gpu_ppm() const {
  if (need.gres.empty() && parts() == 0) return 0;
  if (const uint32_t ppm = fraction_ppm_in(need.gres); ppm != 0) return uint64_t{nodes} * ppm;
  const uint64_t whole = gpus();
  return whole != 0 ? saturating_multiply(whole, kWholeDevicePpm) : shards_in(need.gres);
}

bool operator<(const ClassKey& a, const ClassKey& b) {
  if (scalars(a) != scalars(b)) return scalars(a) < scalars(b);
  if (terms_of(a) != terms_of(b)) return terms_of(a) < terms_of(b);
  if (a.racks.tied() != b.racks.tied()) return a.racks.tied() < b.racks.tied();
  return std::lexicographical_compare(a.need.gres.begin(), a.need.gres.end(), b.need.gres.begin(),
                                      b.need.gres.end(), less_gres);
}

size_t ClassKeyHash::operator()(const ClassKey& key) const {
  Hash128 hash;
  const auto add = [&hash](const auto&... words) { (hash.add(static_cast<uint64_t>(words)), ...); };
  std::apply(add, scalars(key));
  std::apply(add, key.racks.tied());
  hash.add(terms_of(key));
  for (const Gres& gres : key.need.gres) {
    hash.add(gres.name);
    add(gres.count, gres.fraction_ppm);
  }
  return hash.a;
}

void JobIndex::add(const ClassKey& key, JobId id, const Waiter& waiter) {
  const auto it = classes_.try_emplace(key).first;
  JobClass& cls = it->second;
  cls.key = &it->first;
  const bool fresh = cls.waiting.empty();
  const JobId old_head = fresh ? 0 : cls.waiting.begin()->first;
  if (!cls.waiting.emplace(id, waiter).second) return;
  if (!key.other_queue) ++size_;
  if (fresh) ++classes_by_cpus_[key.need.cpus];
  if (!fresh && old_head < id) return;
  auto& heads = heads_[line_of(key)];
  heads.bounds.reset();
  if (!fresh) heads.erase(position_of(key, old_head));
  heads[position_of(key, id)] = first_of(cls);
}

void JobIndex::remove(const ClassKey& key, JobId id) {
  auto it = classes_.find(key);
  if (it == classes_.end()) return;
  JobClass& cls = it->second;
  const bool was_head = !cls.waiting.empty() && cls.waiting.begin()->first == id;
  if (cls.waiting.erase(id) == 0) return;
  if (!key.other_queue) --size_;
  if (!was_head) return;
  auto heads = heads_.find(line_of(key));
  heads->second.erase(position_of(key, id));
  heads->second.bounds.reset();
  if (!cls.waiting.empty()) {
    heads->second[position_of(key, cls.waiting.begin()->first)] = first_of(cls);
    return;
  }
  if (heads->second.empty()) heads_.erase(heads);
  if (--classes_by_cpus_[key.need.cpus] == 0) classes_by_cpus_.erase(key.need.cpus);
  emptied_.insert(cls.key);
}

void JobIndex::erase_empty_classes() {
  for (const ClassKey* const key : std::exchange(emptied_, {}))
    if (const auto it = classes_.find(*key); it->second.waiting.empty()) classes_.erase(it);
}

}  // namespace xce::sched
