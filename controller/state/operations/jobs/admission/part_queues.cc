#include "controller/state/operations/jobs/admission/part_queues.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "controller/state/operations/jobs/admission/queue_memory.h"
#include "controller/state/operations/jobs/attempts/recovery.h"
#include "controller/state/tables/tables.h"
#include "model/accounting/budget.h"
#include "model/accounting/inheritance.h"
#include "model/accounting/queue_limits.h"
#include "model/accounting/quota.h"
#include "model/codes/jobs.h"
#include "model/codes/parts.h"
#include "model/fit/part_queues.h"
#include "model/fit/parts.h"

namespace xce::state {
namespace {

// Whether a limit is at most another one, where 0 is none.
bool is_as_strict(uint32_t limit, uint32_t other) {
  return other == 0 || (limit != 0 && limit <= other);
}

BillingWeights weights_of_queue(const Queue& queue) {
  return BillingWeights::parse(queue.billing_weights).value_or(BillingWeights());
}

// Fair share has a price of its own for GPUs, but only in a queue without weights.
bool makes_gpus_free(const Queue& own, const Queue& other, const JobSpec& spec) {
  if (own.billing_weights.empty() || !other.billing_weights.empty()) return false;
  const Resources rates = weights_of_queue(own).exactly(0, 0, 0, fit::totals_of(spec).gres);
  return rates.ppm(Resources::kGpu) != 0 && rates.ppm(Resources::kBilling) == 0;
}

// The setting of `other` that a job would bypass if it counted only in `own`, or null.
const char* bypassed_setting(const Queue& own, const Queue& other, const JobSpec& spec) {
  if ((other.max_running | other.max_running_per_user | other.max_cpus_per_user |
       other.max_pending_per_user) != 0)
    return "limits on jobs and CPUs";
  if (!other.limits_qos.empty() && other.limits_qos != own.limits_qos) return "QOS limits";
  if (!weights_of_queue(own).is_at_least(weights_of_queue(other)) ||
      makes_gpus_free(own, other, spec))
    return "billing weights";
  if (own.priority > other.priority || own.priority_factor > other.priority_factor)
    return "priority";
  if ((other.preemptible && !own.preemptible) || own.min_run_s > other.min_run_s)
    return "preemption settings";
  if (!is_as_strict(own.idle_gpu_warn_s, other.idle_gpu_warn_s) ||
      !is_as_strict(own.idle_gpu_end_s, other.idle_gpu_end_s))
    return "rules for idle GPUs";
  return nullptr;
}

// Whether the user's jobs in `other` count against limits that those in `own` do not count against.
bool bypasses_user_limits(const PolicyTable& policies, const JobSpec& spec, const std::string& own,
                          const std::string& other) {
  const std::string account =
      spec.account.empty() ? policies.default_account(spec.user) : spec.account.get();
  const Association* const member = policies.member(account, spec.user);
  if (member == nullptr || queue_quota(*member, own) == queue_quota(*member, other)) return false;
  const Quota quota = user_quota(account_chain(policies.all(), account, spec.user), other);
  const auto is_set = [&quota](QuotaField field) { return quota_limit(quota, field).has_value(); };
  return absl::c_any_of(kRunningQuotaFields, is_set) || is_set(&Quota::max_pending) ||
         is_set(&Quota::max_submitted);
}

// Why the job cannot count in the queue `own`, or nothing. All these queues must exist.
CodedText conflict_of_queues(const Tables& tables, const JobSpec& spec, const std::string& own,
                             const std::vector<std::string>& all) {
  for (const std::string& other : all) {
    if (other == own) continue;
    tables.count_progress();
    if (const char* const setting =
            bypassed_setting(tables.queues.at(own), tables.queues.at(other), spec))
      return code::kPartQueuesConflict(own, other, setting);
    if (bypasses_user_limits(tables.policies, spec, own, other))
      return code::kPartQueuesConflict(own, other, "user's limits");
  }
  return {};
}

Result choose_counting_queue(const Tables& tables, JobSpec& spec) {
  const std::vector<std::string> all = fit::queues_of_parts(spec);
  const std::string* chosen = nullptr;  // if none takes that many hosts, it refuses the job
  for (const std::string& name : all) {
    if (!conflict_of_queues(tables, spec, name, all).empty()) continue;
    chosen = &name;
    if (is_as_strict(spec.nodes, tables.queues.at(name).max_nodes)) break;
  }
  if (chosen == nullptr) return refuse(conflict_of_queues(tables, spec, all.front(), all));
  spec.queue = *chosen;
  return {};
}

const Queue* find_queue_or_default(const Tables& tables, const std::string& name) {
  if (const auto named = tables.queues.find(name); named != tables.queues.end())
    return &named->second;
  for (const auto& [own_name, queue] : tables.queues)
    if (name.empty() && queue.is_default) return &queue;
  return nullptr;
}

// Admits the parts that are in a queue in which the job does not count.
Result admit_guest_parts(const Tables& tables, Admission admission, JobSpec& parts) {
  if (admission.route != Route::kModify) return admit_to_queue(tables, admission, parts);
  JobSpec before = *admission.before;
  before.queue = parts.queue;  // they are not new to it
  const uint32_t most_s = tables.queues.at(parts.queue).max_time_s;
  if (parts.time_limit_s != before.time_limit_s && !is_as_strict(parts.time_limit_s, most_s) &&
      !has_right(admission.who, authz::Right::kExceedLimits))
    return refuse(parts.time_limit_s == 0
                      ? code::kTimeUnlimited(parts.queue, most_s)
                      : code::kTimeOverQueueLimit(parts.queue, most_s, parts.time_limit_s));
  admission.before = &before;
  return admit_to_queue(tables, admission, parts);
}

// Lowers the job's times to what the queue of some of its parts has given them.
void keep_to_times_of(const Queue& queue, const JobSpec& parts, JobSpec& spec) {
  if (!is_as_strict(spec.time_limit_s, parts.time_limit_s)) spec.time_limit_s = parts.time_limit_s;
  spec.warn_before_s = std::min(spec.warn_before_s, parts.warn_before_s);
  Recovery recovery = spec.recovery;
  recovery.grace_s = std::min(recovery.grace_s, max_grace_s(queue));
  spec.recovery = std::move(recovery);
}

}  // namespace

Result admit_to_part_queues(const Tables& tables, const Admission& admission, JobSpec& spec) {
  const auto find = [&](const std::string& name) { return find_queue_or_default(tables, name); };
  if (const CodedText why = fit::settle_part_queues(find, &spec); !why.empty()) return refuse(why);
  if (!fit::has_part_queues(spec)) return admit_to_queue(tables, admission, spec);
  add_default_memory_of_part_queues(tables, spec);
  if (Result r = choose_counting_queue(tables, spec); r.status) return r;
  const JobSpec asked = spec;
  if (Result r = admit_to_queue(tables, admission, spec); r.status) return r;
  for (JobSpec& parts : fit::split_by_queue(asked)) {
    if (parts.queue == spec.queue) continue;
    if (Result r = admit_guest_parts(tables, admission, parts); r.status) return r;
    keep_to_times_of(tables.queues.at(parts.queue), parts, spec);
  }
  return {};
}

bool counts_in_right_queue(const Tables& tables, const JobSpec& spec) {
  const std::vector<std::string> all = fit::queues_of_parts(spec);
  const auto exists = [&tables](const std::string& name) { return tables.queues.count(name) != 0; };
  return std::all_of(all.begin(), all.end(), exists) &&
         conflict_of_queues(tables, spec, spec.queue, all).empty();
}

}  // namespace xce::state
