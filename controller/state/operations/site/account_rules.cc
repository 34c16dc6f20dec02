#include "controller/state/operations/site/account_rules.h"

#include <algorithm>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_split.h"
#include "common/base/utf8.h"
#include "controller/state/operations/site/queues.h"
#include "controller/state/operations/site/quota_holder.h"
#include "controller/state/operations/site/whole_job_limits.h"
#include "controller/state/tables/tables.h"
#include "model/accounting/budget.h"
#include "model/accounting/inheritance.h"
#include "model/accounting/queue_access.h"
#include "model/accounting/queue_limits.h"
#include "model/accounting/quota.h"
#include "model/codes/oversized.h"
#include "model/codes/rules.h"
#include "model/codes/site.h"

namespace xce::state {
namespace {

// Before 0.6, the QOS of a queue counted the jobs of each queue separately.
bool qos_spans_queues(const Tables& tables) { return tables.follows(rule::kFootprints); }

std::vector<QuotaHolder> holders_of(const Tables& tables, const AccountChain& chain,
                                    const Queue& queue, const JobSpec& spec) {
  std::vector<QuotaHolder> holders;
  for (const Association* const link : chain) {
    const bool own = !link->user.empty();
    holders.push_back({Why::kAccountLimit, link->account,
                       own ? user_quota(chain, queue.name) : link->quota, &link->budgets,
                       &link->max_gres, "account " + link->account, link->user, own});
    if (!link->queue_limits.empty()) holders.back().member = link;
    if (queue_quota(*link, queue.name) != nullptr) holders.back().queue = queue.name;
  }
  if (!holders.empty()) holders.front().job_budgets = job_budgets(chain);
  const auto add_qos = [&](const std::string& name, const char* kind, const std::string& counted) {
    const Qos* const qos = name.empty() ? nullptr : tables.policies.qos(name);
    if (qos == nullptr) return;
    holders.push_back({Why::kQosLimit, name, qos->all, &qos->budgets, &qos->max_gres,
                       kind + counted, "", false, qos->job_budgets});
    holders.push_back({Why::kQosLimit, name, qos->each_user, nullptr, &qos->max_gres_per_user,
                       kind + counted, spec.user, true});
  };
  add_qos(spec.options->qos, "qos ", spec.options->qos);
  if (!qos_spans_queues(tables))
    add_qos(queue.limits_qos, "queue ", queue.name);
  else if (queue.limits_qos != spec.options->qos)
    add_qos(queue.limits_qos, "qos ", queue.limits_qos);
  return holders;
}

std::vector<QuotaHolder> earlier_holders(const Tables& tables, const JobSpec* before) {
  if (before == nullptr) return {};
  std::vector<QuotaHolder> holders =
      holders_of(tables, account_chain(tables.policies.all(), before->account, before->user),
                 tables.queues.at(before->queue), *before);
  if (!qos_spans_queues(tables)) return holders;
  for (const std::string& name : before->options->queues) {
    const auto queue = tables.queues.find(name);
    if (queue == tables.queues.end() || queue->second.limits_qos.empty()) continue;
    for (QuotaHolder& holder : holders_of(tables, {}, queue->second, *before))
      holders.push_back(std::move(holder));
  }
  return holders;
}

// The waiting or unfinished jobs that name the holder's QOS or are in a queue with its limits.
uint64_t jobs_of_qos(const Tables& tables, const QuotaHolder& holder, bool only_waiting) {
  const auto jobs_of = [&](const std::string& counted) {
    return only_waiting ? tables.jobs.waiting(counted, holder.user)
                        : tables.jobs.unfinished(counted, holder.user);
  };
  std::set<std::string> limited;
  uint64_t sum = 0;
  for (const auto& [name, queue] : tables.queues) {
    if (queue.limits_qos != holder.name) continue;
    limited.insert(name);
    sum += holder.per_user ? jobs_of("queue " + name)
                           : queue.pending + (only_waiting ? 0 : queue.running);
  }
  if (limited.empty()) return jobs_of(holder.counted);
  // Corrects the sum for jobs with a QOS or several queues, which count as "in QUEUE,QUEUE QOS".
  const std::string prefix = "in ";
  std::set<std::string> all_ways;
  tables.jobs.each_total(prefix, [&](const std::string& ways, uint64_t) { all_ways.insert(ways); });
  for (const std::string& ways : all_ways) {
    tables.count_progress();
    const size_t end = ways.find(' ', prefix.size());
    const std::vector<std::string> queues =
        absl::StrSplit(ways.substr(prefix.size(), end - prefix.size()), ',');
    uint64_t limited_queues = 0;
    for (const std::string& queue : queues) limited_queues += limited.count(queue);
    const uint64_t jobs = jobs_of(ways);
    if (limited_queues != 0 || ways.substr(end + 1) == holder.name) sum += jobs;
    // A queue's own totals have only the jobs whose first queue it is.
    sum -= jobs * (holder.per_user ? limited_queues : limited.count(queues.front()));
  }
  return sum;
}

// The same for a user with limits per queue. A job that waits in several queues counts in each.
uint64_t jobs_of_member(const Tables& tables, const QuotaHolder& holder, bool only_waiting) {
  const std::string prefix = "for " + holder.name + " ";  // and "QUEUE,QUEUE"
  std::set<std::string> all_ways;
  tables.jobs.each_total(prefix, [&](const std::string& ways, uint64_t) { all_ways.insert(ways); });
  const auto is_counted = [&holder](const std::string& queue) {
    return holder.queue.empty() ? queue_quota(*holder.member, queue) == nullptr
                                : queue == holder.queue;
  };
  uint64_t sum = 0;
  for (const std::string& ways : all_ways) {
    tables.count_progress();
    const std::vector<std::string> queues = absl::StrSplit(ways.substr(prefix.size()), ',');
    if (std::none_of(queues.begin(), queues.end(), is_counted)) continue;
    sum += only_waiting ? tables.jobs.waiting(ways, holder.user)
                        : tables.jobs.unfinished(ways, holder.user);
  }
  return sum;
}

uint64_t waiting_jobs(const Tables& tables, const QuotaHolder& holder) {
  if (holder.member != nullptr) return jobs_of_member(tables, holder, /*only_waiting=*/true);
  return holder.why == Why::kQosLimit && qos_spans_queues(tables)
             ? jobs_of_qos(tables, holder, /*only_waiting=*/true)
             : tables.jobs.waiting(holder.counted, holder.user);
}

// The jobs that wait or run. Those of an account include its sub-accounts.
uint64_t submitted_jobs(const Tables& tables, const QuotaHolder& holder) {
  if (holder.member != nullptr) return jobs_of_member(tables, holder, /*only_waiting=*/false);
  if (holder.why == Why::kQosLimit && qos_spans_queues(tables))
    return jobs_of_qos(tables, holder, /*only_waiting=*/false);
  const std::string queue = "queue ";
  if (!holder.user.empty()) return tables.jobs.unfinished(holder.counted, holder.user);
  if (holder.counted.rfind(queue, 0) == 0) {
    const Queue& counted = tables.queues.at(holder.counted.substr(queue.size()));
    return counted.pending + counted.running;
  }
  if (holder.why != Why::kAccountLimit) return tables.jobs.unfinished(holder.counted, "");
  return tables.jobs.unfinished_below(holder.name, tables.policies);
}

Result check_job_counts(const Tables& tables, const QuotaHolder& holder, size_t tasks) {
  const Quota& quota = holder.quota;
  const auto is_oversized = [&](QuotaField field) {
    return exceeds(quota, field, tasks) && tables.follows(rule::kWordingIsFree);
  };
  // A job that is counted already is only stopped by a limit of 0.
  const bool counted = tasks == 0 && tables.follows(rule::kAdmitOnEveryRoute);
  const auto most_waiting = quota_limit(quota, &Quota::max_pending);
  const bool may_refuse = most_waiting && (!counted || *most_waiting == 0);
  const uint64_t waiting = may_refuse ? waiting_jobs(tables, holder) : 0;  // counting can be slow
  if (is_oversized(&Quota::max_pending))
    return holder.refusal(code::kRequestOverAccountPendingLimit, code::kRequestOverQosPendingLimit,
                          waiting, quota.max_pending, tasks);
  if (exceeds(quota, &Quota::max_pending, counted ? 1 : waiting + tasks))
    return holder.refusal(code::kAccountPendingLimit, code::kQosPendingLimit, waiting,
                          quota.max_pending);
  if (!quota_limit(quota, &Quota::max_submitted)) return {};
  if (quota.max_submitted == 0)
    return holder.refusal(code::kAccountAllowsNoJobs, code::kQosAllowsNoJobs);
  const uint64_t submitted = tasks == 0 ? 0 : submitted_jobs(tables, holder);
  if (submitted + tasks <= quota.max_submitted) return {};
  if (is_oversized(&Quota::max_submitted))
    return holder.refusal(code::kRequestOverAccountSubmitLimit, code::kRequestOverQosSubmitLimit,
                          submitted, quota.max_submitted, tasks);
  return holder.refusal(code::kAccountSubmitLimit, code::kQosSubmitLimit, submitted,
                        quota.max_submitted);
}

Result check_job_size(const QuotaHolder& holder, const Resources& asked, const JobSpec& spec) {
  const Quota& quota = holder.quota;
  if (exceeds(quota, &Quota::max_nodes, asked[Resources::kNode]))
    return holder.refusal(code::kAccountJobHostLimit, code::kQosJobHostLimit, quota.max_nodes,
                          spec.nodes);
  constexpr struct {
    QuotaField field;
    Resources::Kind kind;
    code::Code<5> of_account, of_qos;
  } kPerJob[] = {
      {&Quota::max_job_cpus, Resources::kCpu, code::kAccountJobCpuLimit, code::kQosJobCpuLimit},
      {&Quota::max_job_gpus, Resources::kGpu, code::kAccountJobGpuLimit, code::kQosJobGpuLimit},
      {&Quota::max_job_memory_mb, Resources::kMemory, code::kAccountJobMemoryLimit,
       code::kQosJobMemoryLimit}};
  const Resources exact = BillingWeights().of(spec, /*exact=*/true);
  for (const auto& limit : kPerJob) {
    const uint64_t amount =
        is_exact(quota, limit.field) ? exact.during(limit.kind, 1) : asked[limit.kind];
    if (exceeds(quota, limit.field, amount))
      return holder.refusal(limit.of_account, limit.of_qos, quota.*limit.field, amount);
  }
  return {};
}

// lower: the user did not ask for the job's time limit.
Result settle_time(const QuotaHolder& holder, bool lower, JobSpec& spec) {
  const std::optional<uint32_t> most_s = quota_limit(holder.quota, &Quota::max_time_s);
  if (!most_s) return {};
  if (*most_s != 0 && (spec.time_limit_s == 0 || (lower && spec.time_limit_s > *most_s)))
    spec.time_limit_s = *most_s;
  if (*most_s != 0 && spec.time_limit_s <= *most_s) return {};
  return holder.refusal(code::kAccountJobTimeLimit, code::kQosJobTimeLimit, *most_s,
                        spec.time_limit_s);
}

// A budget can only be kept if the cost of each job has a bound.
Result check_bounded(const QuotaHolder& holder, const Resources& asked, const JobSpec& spec) {
  if (holder.budgets == nullptr || spec.time_limit_s != 0) return {};
  for (const TimeBudget& budget : *holder.budgets)
    if (const auto kind = Resources::kind_named(budget.resource); kind && asked.ppm(*kind) != 0)
      return holder.refusal(code::kAccountBudgetNeedsTimeLimit, code::kQosBudgetNeedsTimeLimit,
                            budget.resource);
  return {};
}

constexpr size_t kMaxJobAccountBytes = 255;

// In a cluster without accounts, a job may name any. It appears in reports and metrics.
bool is_plain_account(std::string_view name) {
  if (name.size() > kMaxJobAccountBytes) return false;
  while (!name.empty()) {
    const auto [point, bytes] = utf8::decode(name);
    if (bytes == 0 || utf8::is_control(point) || utf8::is_bidi_override(point)) return false;
    name.remove_prefix(bytes);
  }
  return true;
}

}  // namespace

Result settle_account(const Tables& tables, const Identity& who, size_t tasks, JobSpec& spec,
                      bool default_time, const JobSpec* before) {
  const PolicyTable& policies = tables.policies;
  const bool rules_of_04 = tables.follows(rule::kSlurmQuotaDefaults);
  const bool administrator = is_exempt(who);
  if (spec.account.empty()) spec.account = policies.default_account(spec.user);
  const std::string account = spec.account;
  // A waiting job that an earlier release has accepted keeps its account.
  const bool is_new = before == nullptr ? tasks != 0 : account != before->account.get();
  if (is_new && tables.follows(rule::kPlainAccountNames) && !is_plain_account(account))
    return refuse(code::kJobAccountUnusable(kMaxJobAccountBytes));
  if (policies.has(PolicyKind::kAssociation) && !administrator &&
      policies.member(account, spec.user) == nullptr)
    return refuse(account.empty() ? code::kUserHasNoAccount(spec.user)
                                  : code::kAccountAccessDenied(spec.user, account));
  // Root may submit under any name, but a mistyped change would take a job out of its limits.
  if (before != nullptr && account != before->account.get() && !account.empty() &&
      account != "root" && policies.has(PolicyKind::kAssociation) &&
      policies.account(account) == nullptr && tables.follows(rule::kCheckChangedJobs))
    return refuse(code::kAccountAccessDenied(spec.user, account));
  const AccountChain chain = account_chain(policies.all(), account, spec.user);
  // In Slurm every job has a QOS.
  const bool implicit_qos = rules_of_04 && spec.options->slurm;
  std::string qos = spec.options->qos.empty() ? default_qos(chain) : spec.options->qos;
  if (qos.empty() && implicit_qos && policies.qos(kNormalQos) != nullptr) qos = kNormalQos;
  if (qos != spec.options->qos) {
    JobOptions options = spec.options;
    options.qos = qos;
    spec.options = std::move(options);
  }
  if (!qos.empty() && policies.has(PolicyKind::kQos)) {
    const bool exists = policies.qos(qos) != nullptr;
    const std::vector<std::string> allowed = allowed_qos(chain);
    if (!exists || (!administrator && !allowed.empty() && !is_one_of(allowed, qos)))
      return refuse(exists ? code::kQosAccessDenied(qos) : code::kJobQosNotFound(qos));
    if (!administrator && tables.follows(rule::kGrantedQos) &&
        !is_qos_granted(chain, *policies.qos(qos)))
      return refuse(code::kQosNotGranted(qos));
  }
  const Queue& queue = tables.queues.at(spec.queue);
  if (qos.empty() && implicit_qos) qos = kNormalQos;
  if (!administrator) {
    const CodedText refusal = queue_refusal(queue, chain, spec.user, account, qos);
    if (!refusal.empty()) return refuse(refusal);
  }

  const std::vector<QuotaHolder> holders = holders_of(tables, chain, queue, spec);
  if (holders.empty()) return {};
  const Resources asked =
      BillingWeights::parse(queue.billing_weights).value_or(BillingWeights()).of(spec);
  const std::vector<QuotaHolder> earlier = earlier_holders(tables, before);
  for (const QuotaHolder& holder : holders) {
    tables.count_progress();
    const bool counted = std::any_of(earlier.begin(), earlier.end(), [&](const QuotaHolder& old) {
      return old.counted == holder.counted && old.user == holder.user && old.queue == holder.queue;
    });
    if (Result r = check_job_counts(tables, holder, counted ? 0 : tasks); r.status) return r;
    if (Result r = check_job_size(holder, asked, spec); r.status) return r;
    if (Result r = settle_time(holder, default_time && rules_of_04, spec); r.status) return r;
  }
  if (Result r = settle_job_budgets(holders, queue, default_time, spec); r.status) return r;
  const Resources billed = BillingWeights::parse(queue.billing_weights)
                               .value_or(BillingWeights())
                               .of(spec, tables.counts_footprints());
  for (const QuotaHolder& holder : holders)
    if (Result r = check_bounded(holder, billed, spec); r.status) return r;
  return deny_on_limit(tables, holders, queue, spec);
}

}  // namespace xce::state
