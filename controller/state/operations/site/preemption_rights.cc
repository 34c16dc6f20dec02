#include "controller/state/operations/site/preemption_rights.h"

#include <algorithm>
#include <cstddef>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/algorithm/container.h"
#include "controller/state/tables/tables.h"
#include "model/accounting/inheritance.h"
#include "model/codes/rights.h"
#include "model/codes/site.h"

namespace xce::state {
namespace {

constexpr size_t kMaxPreemptedQos = 100, kMaxGuaranteedTypes = 32;

bool has_guarantee(const Association& account) {
  return account.guaranteed_cpus != 0 || account.guaranteed_gpus != 0 ||
         !account.guaranteed_gres.empty();
}

bool preempts_by_qos(const PolicyTable& policies, const JobSpec& waiting, const JobSpec& victim) {
  const Qos* const qos = policies.qos(waiting.options->qos);
  const std::string& other = victim.options->qos;
  return qos != nullptr && absl::c_linear_search(qos->preempts, other.empty() ? kNormalQos : other);
}

bool preempts_by_guarantee(const PolicyTable& policies, const JobSpec& waiting,
                           const JobSpec& victim) {
  const AccountChain owners = account_chain(policies.all(), waiting.account, "");
  const AccountChain others = account_chain(policies.all(), victim.account, "");
  return std::any_of(owners.begin(), owners.end(), [&others](const Association* owner) {
    return has_guarantee(*owner) && std::count(others.begin(), others.end(), owner) == 0;
  });
}

// Whether a chain of preemptions leads from one QOS to another. Skips those in `seen`.
bool leads_to(const Tables& tables, const std::string& from, const std::string& to,
              std::set<std::string_view>* seen) {
  std::vector<const std::string*> open = {&from};
  while (!open.empty()) {
    const std::string& name = *open.back();
    open.pop_back();
    if (name == to) return true;
    tables.count_progress();
    const Qos* const qos = seen->insert(name).second ? tables.policies.qos(name) : nullptr;
    if (qos == nullptr) continue;
    for (const std::string& next : qos->preempts) open.push_back(&next);
  }
  return false;
}

Result check_guarantee(const PolicyTable& policies, const Association* changed,
                       const std::function<uint32_t(const Association&)>& amount,
                       const std::string& resource) {
  const auto find = [&](const std::string& name) {
    return changed != nullptr && changed->account == name ? changed : policies.account(name);
  };
  std::map<std::string, uint64_t> passed_on;  // by the nearest account above with a guarantee
  std::map<const Association*, const Association*> guarantors;  // of accounts without a guarantee
  const auto add = [&](const Association& account) {
    if (amount(account) == 0) return;
    std::vector<const Association*> passed;
    const Association* above = find(account.parent);
    while (above != nullptr && amount(*above) == 0) {
      passed.push_back(above);
      const auto known = guarantors.find(above);
      above = known != guarantors.end() ? known->second : find(above->parent);
    }
    for (const Association* const link : passed) guarantors[link] = above;
    if (above != nullptr) passed_on[above->account] += amount(account);
  };
  if (changed != nullptr) add(*changed);
  for (const auto& [key, policy] : policies.all())
    if (changed == nullptr || policy.association.account != changed->account)
      add(policy.association);
  for (const auto& [name, sum] : passed_on)
    if (const uint32_t own = amount(*find(name)); sum > own)
      return refuse(code::kGuaranteesOverParent(name, resource, own, sum));
  return {};
}

}  // namespace

bool may_preempt(const Tables& tables, const Job& victim, JobId for_job, int64_t now_ms) {
  const auto queue = tables.queues.find(victim.spec.queue);
  if (queue == tables.queues.end()) return false;
  const Qos* const qos = tables.policies.qos(victim.spec.options->qos);
  const int64_t min_run_s = std::max(queue->second.min_run_s, qos != nullptr ? qos->min_run_s : 0);
  const int64_t since_ms = victim.start_ms != 0 ? victim.start_ms : tables.now_ms;
  if (min_run_s != 0 && now_ms - since_ms < min_run_s * 1000) return false;
  if (queue->second.preemptible) return true;
  const Job* const waiting = tables.jobs.find(for_job);
  if (waiting == nullptr || waiting->state != JobState::kPending || waiting->spec.step)
    return false;
  return preempts_by_qos(tables.policies, waiting->spec, victim.spec) ||
         preempts_by_guarantee(tables.policies, waiting->spec, victim.spec);
}

// The stored QOS form no cycle and name only QOS that exist, so only a new link of a stored QOS can
// close one.
CycleTest cycle_test_for(const Tables& tables, const Qos& qos) {
  return [&tables, &qos, seen = std::set<std::string_view>()](const std::string& victim) mutable {
    const Qos* const old = tables.policies.qos(qos.name);
    if (old == nullptr) return victim == qos.name;
    return !absl::c_linear_search(old->preempts, victim) &&
           leads_to(tables, victim, qos.name, &seen);
  };
}

Result check_qos_preemption(const PolicyTable& policies, const Qos& qos,
                            const CycleTest& closes_cycle) {
  if (qos.min_run_s > kMaxMinRunS) return refuse(code::kMinRunTimeTooLong(kMaxMinRunS));
  if (qos.preempts.size() > kMaxPreemptedQos)
    return refuse(code::kTooManyPreemptedQos(kMaxPreemptedQos));
  for (const std::string& name : qos.preempts) {
    if (closes_cycle(name)) return refuse(code::kQosPreemptionCycle(qos.name, name));
    if (policies.qos(name) == nullptr) return refuse(code::kQosNotFound(name));
  }
  return {};
}

Result check_guarantees(const PolicyTable& policies, const Association* changed) {
  if (changed != nullptr && !has_guarantee(*changed)) {  // most changes need no search
    const Association* const old = policies.account(changed->account);
    if (old == nullptr || old->parent == changed->parent) return {};
  }
  if (Result r = check_guarantee(policies, changed, &Association::guaranteed_cpus, "CPUs");
      r.status)
    return r;
  std::set<std::string> types;
  const auto add_types = [&types](const Association& account) {
    for (const Gres& type : account.guaranteed_gres) types.insert(type.name);
  };
  if (changed != nullptr) add_types(*changed);
  for (const auto& [key, policy] : policies.all()) add_types(policy.association);
  if (types.size() > kMaxGuaranteedTypes)
    return refuse(code::kTooManyGuaranteedGpuTypes(kMaxGuaranteedTypes));
  for (const std::string& type : types) {
    const auto amount = [&type](const Association& account) {
      return static_cast<uint32_t>(count_of(account.guaranteed_gres, type));
    };
    if (Result r = check_guarantee(policies, changed, amount, type); r.status) return r;
  }
  return check_guarantee(policies, changed, &Association::guaranteed_gpus, "GPUs");
}

}  // namespace xce::state
