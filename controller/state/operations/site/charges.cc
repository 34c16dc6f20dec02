#include "controller/state/operations/site/charges.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "controller/state/tables/tables.h"
#include "libxce/accounting/budget.h"
#include "libxce/accounting/inheritance.h"

namespace xce::state {
namespace {

constexpr int64_t kDefaultGraceS = 5;

// Before 0.5, from the start report to the end of the script.
int64_t charged_seconds_of_04(const Job& job, bool lost, int64_t end_ms) {
  if (job.start_ms == 0) return 0;
  const int64_t seconds = end_ms / 1000 - job.start_ms / 1000;
  const int64_t limit_s = job.spec.time_limit_s;
  return lost && limit_s != 0 ? std::min(seconds, limit_s) : seconds;
}

// When the last process of the attempt is known to have ended. A step can outlive the script.
int64_t last_known_end_ms(const JobTable& jobs, const Job& job, int64_t script_end_ms) {
  int64_t end_ms = script_end_ms;
  for (const JobId id : jobs.all_steps_of(job.id)) {
    const Job& step = *jobs.find(id);
    if (step.state != JobState::kLost) end_ms = std::max(end_ms, step.end_ms);
  }
  return end_ms;
}

// From placement to release, in whole seconds, rounded as the elapsed time in job listings is. Past
// the time limit and the grace period, only the time that the job is known to have run counts.
int64_t charged_seconds(const ApplyContext& context, const Job& job, bool lost, int64_t end_ms) {
  if (job.placed_ms == 0) return charged_seconds_of_04(job, lost, end_ms);
  const int64_t until_ms = is_completing(job) ? job.attempts->completing_ms : context.now_ms;
  const int64_t placed_s = job.placed_ms / 1000, held_s = until_ms / 1000 - placed_s;
  if (job.spec.time_limit_s == 0) return held_s;
  const int64_t grace_s = job.spec.recovery->grace_s;
  const int64_t allowed_s = job.spec.time_limit_s + (grace_s != 0 ? grace_s : kDefaultGraceS);
  if (lost || held_s <= allowed_s) return std::min(held_s, allowed_s);
  const int64_t ran_s = last_known_end_ms(context.tables.jobs, job, end_ms) / 1000 - placed_s;
  return std::clamp(ran_s, allowed_s, held_s);
}

}  // namespace

std::vector<std::string> policy_keys_of(const Tables& tables, const JobSpec& spec) {
  std::vector<std::string> keys;
  for (const Association* const link :
       account_chain(tables.policies.all(), spec.account, spec.user))
    keys.push_back(association_key(link->account, link->user));
  keys.push_back("qos " + spec.options->qos);
  const auto queue = tables.queues.find(spec.queue);
  if (queue != tables.queues.end() && queue->second.limits_qos != spec.options->qos)
    keys.push_back("qos " + queue->second.limits_qos);
  return keys;
}

// With the outcome kRunning, `job` holds only the hosts that a continuing attempt gives up.
void charge_attempt(ApplyContext& context, const Job& job, JobState outcome, int64_t end_ms) {
  PolicyTable& policies = context.tables.policies;
  if (!context.tables.follows(rule::kBudgets) || job.spec.step || policies.all().empty()) return;
  const bool continues = outcome == JobState::kRunning;
  const int64_t seconds =
      charged_seconds(context, job, outcome == JobState::kLost || continues, end_ms);
  if (seconds <= 0) return;

  BillingWeights weights;
  if (const auto queue = context.tables.queues.find(job.spec.queue);
      queue != context.tables.queues.end())
    weights = BillingWeights::parse(queue->second.billing_weights).value_or(weights);
  Resources rates = weights.of(job.allocs);
  if (continues) rates[Resources::kWall] = 0;  // charged once, when the attempt ends
  for (const std::string& key : policy_keys_of(context.tables, job.spec)) {
    Policy* const policy = policies.find(key);
    if (policy == nullptr) continue;
    add_used(rates, static_cast<uint64_t>(seconds), &used_of(*policy));
    // The modify index stays, or changes to a busy account would always conflict.
    if (!budgets_of(*policy).empty()) context.policies.insert(key);
  }
  const int64_t reserved_s = int64_t{job.spec.time_limit_s} + job.spec.recovery->grace_s;
  if (seconds > reserved_s) outdate_budget_decisions(context, job.spec);
}

void outdate_budget_decisions(ApplyContext& context, const JobSpec& spec) {
  PolicyTable& policies = context.tables.policies;
  if (!context.tables.follows(rule::kCheckDecisions) || spec.step || policies.all().empty()) return;
  for (const std::string& key : policy_keys_of(context.tables, spec)) {
    Policy* const policy = policies.find(key);
    if (policy != nullptr && !budgets_of(*policy).empty()) context.touch(*policy);
  }
}

void reset_used(ApplyContext& context, const std::string& key) {
  PolicyTable& policies = context.tables.policies;
  Policy& reset = *policies.find(key);
  const std::vector<TimeUsed> used = std::exchange(used_of(reset), {});
  if (reset.kind != PolicyKind::kAssociation) return;
  const Association* const top = &reset.association;
  for (const Association* const link : account_chain(policies.all(), top->account, top->user)) {
    Policy& above = *policies.find(association_key(link->account, link->user));
    for (TimeUsed& sum : used_of(above))
      sum.seconds -= std::min(sum.seconds, used_seconds(used, sum.resource));
    context.touch(above);
  }
  if (!top->user.empty()) return;
  for (const auto& [other, policy] : policies.all()) {
    if (policy.association.used.empty()) continue;
    const AccountChain chain = account_chain(policies.all(), policy.association.account, "");
    if (std::find(chain.begin(), chain.end(), top) == chain.end()) continue;
    Policy& below = *policies.find(other);
    below.association.used.clear();
    context.touch(below);
  }
}

}  // namespace xce::state
