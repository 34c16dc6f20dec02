#include "scheduler/policy/limits/quotas.h"

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <tuple>
#include <utility>

#include "model/accounting/queue_access.h"
#include "model/accounting/quota.h"
#include "model/codes/site.h"
#include "model/types/gpu_fractions.h"
#include "scheduler/policy/limits/allowance.h"
#include "scheduler/policy/limits/pool_money.h"
#include "scheduler/policy/placement/selector.h"
#include "scheduler/policy/view/part_queues.h"

namespace xce::sched {
namespace {

// Receives a limit that is exceeded, and returns whether to go on.
using Report = std::function<bool(Limit)>;

Why why_of(const Holder& holder) {
  switch (holder.kind) {
    case Holder::kQueue: return Why::kQueueLimit;
    case Holder::kAccount: return Why::kAccountLimit;
    case Holder::kQos: return Why::kQosLimit;
    case Holder::kArray: return Why::kArrayLimit;
  }
  return Why::kNone;
}

uint64_t in_ppm(uint64_t amount) { return saturating_multiply(amount, kWholeDevicePpm); }

// What the jobs count against a limit on this resource.
uint64_t counted_ppm(Resources::Kind resource, const Sums& sums) {
  switch (resource) {
    case Resources::kCpu: return in_ppm(sums.cpus);
    case Resources::kGpu: return sums.gpu_ppm;
    case Resources::kMemory: return in_ppm(sums.memory_mb);
    case Resources::kNode: return in_ppm(sums.hosts);
    default: return in_ppm(sums.jobs);
  }
}

constexpr struct {
  QuotaField field;
  Limit::Of of;
  Resources::Kind resource;
} kChecks[] = {{&Quota::max_running, Limit::kJobs, Resources::kWall},
               {&Quota::max_cpus, Limit::kCpus, Resources::kCpu},
               {&Quota::max_gpus, Limit::kGpus, Resources::kGpu},
               {&Quota::max_hosts, Limit::kRunningHosts, Resources::kNode},
               {&Quota::max_memory_mb, Limit::kMemory, Resources::kMemory},
               {&Quota::max_job_cpus, Limit::kJobSize, Resources::kCpu},
               {&Quota::max_job_gpus, Limit::kJobSize, Resources::kGpu},
               {&Quota::max_job_memory_mb, Limit::kJobSize, Resources::kMemory}};

bool check_quota(const Quota& quota, const Holder& holder, const Use& use, const JobUse& job,
                 const Report& report) {
  for (const auto& [field, of, resource] : kChecks) {
    const std::optional<uint32_t> most = quota_limit(quota, field);
    if (!most) continue;
    const uint64_t own_ppm = counted_ppm(resource, job);
    const uint64_t used_ppm = of == Limit::kJobSize ? 0 : counted_ppm(resource, use);
    const uint64_t sum_ppm = of == Limit::kRunningHosts ? in_ppm(use.distinct_hosts_with(job))
                                                        : saturating_add(used_ppm, own_ppm);
    if (own_ppm != 0 && sum_ppm > in_ppm(*most) &&
        !report(
            {why_of(holder), of, *most, holder, Resources::kNames[resource], own_ppm, used_ppm}))
      return false;
  }
  return true;
}

bool check_gres(const std::vector<Gres>& limits, const Holder& holder, const Use& use,
                const JobUse& job, const Report& report) {
  return std::all_of(limits.begin(), limits.end(), [&](const Gres& limit) {
    const uint64_t own_ppm = job.ppm_of(limit.name), used_ppm = use.ppm_of(limit.name);
    return own_ppm == 0 || saturating_add(used_ppm, own_ppm) <= in_ppm(limit.count) ||
           report({why_of(holder), Limit::kGres, limit.count, holder, "gres/" + limit.name, own_ppm,
                   used_ppm});
  });
}

// Reports each budget that the job uses, whether or not it covers the job.
bool each_budget(const SiteRules::Budgets& of, const Holder& holder, const Use& use,
                 const ClassKey& key, const JobUse& job, const Report& report) {
  const auto report_one = [&](const TimeBudget& budget, Limit::Of scope) {
    const std::optional<Resources::Kind> kind = Resources::kind_named(budget.resource);
    if (!kind || job.rates.ppm(*kind) == 0) return true;
    Limit limit{why_of(holder), scope, budget.minutes, holder, budget.resource};
    const bool is_shared = scope == Limit::kBudget;
    limit.needed_s = job.rates.during(*kind, is_shared ? key.budgeted_s() : key.time_limit_s);
    limit.used_s = is_shared ? used_seconds(*of.used, budget.resource) : 0;
    limit.reserved_s = is_shared ? use.reserved_s[*kind] : 0;
    return report(std::move(limit));
  };
  for (const TimeBudget& budget : of.per_job)
    if (!report_one(budget, Limit::kJobBudget)) return false;
  for (size_t i = 0; of && i < of.budgets->size(); ++i)
    if (!report_one((*of.budgets)[i], Limit::kBudget)) return false;
  return true;
}

bool counts_types(const View& view, const Holder& holder) {
  return view.budgets(holder) || !view.rules().gres_limits(holder).empty();
}

// get_job() is called only if there are limits.
template <typename GetJob>
void check_amounts(const View& view, const ClassKey& key, const GetJob& get_job,
                   const UseOfHolder& used, const Report& report) {
  const auto check_budget = [&](Limit limit) {
    const uint64_t total_s =
        saturating_add(saturating_add(limit.used_s, limit.reserved_s), limit.needed_s);
    return (key.time_limit_s != 0 && total_s <= saturating_multiply(limit.most, 60)) ||
           report(std::move(limit));
  };
  bool goes_on = true;
  view.each_holder(key, [&](const Holder& holder, const Quota& quota) {
    if (!goes_on || !is_limited(view, holder, quota)) return;
    const JobUse& job = get_job();
    // The hosts of an exclusive rack are not hosts of the job.
    const uint64_t hosts = key.racks.exclusive ? key.nodes : job.hosts;
    const uint32_t time_s = view.time_limit_s(key);
    if (exceeds(quota, &Quota::max_nodes, hosts))
      goes_on = report({why_of(holder), Limit::kHosts, quota.max_nodes, holder});
    if (goes_on && exceeds(quota, &Quota::max_time_s, time_s == 0 ? UINT64_MAX : time_s))
      goes_on = report({why_of(holder), Limit::kTime, quota.max_time_s, holder});
    Use scratch;
    const Use& use = used ? used(holder, &scratch) : view.running().of(holder);
    goes_on = goes_on && check_quota(quota, holder, use, job, report) &&
              check_gres(view.rules().gres_limits(holder), holder, use, job, report) &&
              each_budget(view.budgets(holder), holder, use, key, job, check_budget);
  });
}

// The rules of a queue that do not depend on other jobs. False: `report` has asked to stop.
bool check_queue(const View& view, const ClassKey& key, NameId id, uint64_t time_s,
                 const Report& report) {
  const Queue* const queue = view.queue(id);
  if (queue == nullptr) return true;
  const Holder holder{Holder::kQueue, id};
  if (!queue->active && !report({Why::kQueueStopped, Limit::kOther, 0, holder})) return false;
  if (const CodedText refusal = access_refusal(view, key, *queue); !refusal.empty()) {
    const Why why = refusal.is(code::kQueueRejectsQos) ? Why::kQosLimit : Why::kAccountLimit;
    if (!report({why, Limit::kAccess, 0, holder})) return false;
  }
  return queue->max_time_s == 0 || time_s <= queue->max_time_s || key.admin_time_limit ||
         report({Why::kQueueLimit, Limit::kTime, queue->max_time_s, holder});
}

void check_class(const View& view, const ClassKey& key, const Report& report) {
  if (key.limited_array != 0) {  // Slurm names this limit before any other
    const Holder array{Holder::kArray, key.limited_array};
    if (view.running().of(array).jobs >= key.array_limit &&
        !report({Why::kArrayLimit, Limit::kJobs, key.array_limit, array}))
      return;
  }
  if (!check_queue(view, key, key.queue, key.time_limit_s, report)) return;
  // The queues in which a job has parts, but does not count.
  for (size_t i = 0; key.spans_queues() && i < key.terms->queues.size(); ++i) {
    const NameId id = queue_id_of(view.rules(), key.terms->queues[i]);
    const uint64_t time_s = view.time_limit_s(key);
    if (id != key.queue && !check_queue(view, key, id, time_s == 0 ? UINT64_MAX : time_s, report))
      return;
  }
  if (key.terms && !key.terms->reservation.empty()) {
    const HostReservation* const in = view.reservation(key);
    if ((in == nullptr || !in->times.is_active(view.now_ms()) ||
         !is_reservation_member(*in, key.need.owner)) &&
        !report({Why::kReservation}))
      return;
  }
  std::optional<JobUse> job;
  const auto least = [&]() -> const JobUse& {
    return job ? *job : job.emplace(view.usage().least_use(key));
  };
  check_amounts(view, key, least, {}, report);
}

Report keep_first(Limit* found) {
  return [found](Limit limit) {
    *found = std::move(limit);
    return false;
  };
}

bool hosts_decide_memory(const View& view, const ClassKey& key) {
  return key.need.all_memory || (key.need.default_memory && view.hosts().has_default_memory());
}

// Whether the resources of a job, or their price, depend on its hosts.
bool may_get_more(const View& view, const ClassKey& key) {
  return key.exclusivity() != Exclusivity::kNone || hosts_decide_memory(view, key) ||
         !key.has_equal_shares() || !key.need.gres.empty() || view.rules().counts_hosts();
}

}  // namespace

CodedText access_refusal(const View& view, const ClassKey& key, const Queue& queue) {
  if (key.any_access) return {};
  const AccountChain chain =
      key.account == 0 ? AccountChain() : view.rules().accounts().chain({key.user, key.account});
  CodedText why = refusal_at_start(queue, chain, view.name(key.user), view.name(key.account),
                                   view.name(key.qos));
  // A class omits an account or QOS that has no record. The controllers then decide.
  const bool is_unsure = (key.account == 0 && why.is(code::kQueueRejectsAccount)) ||
                         (key.qos == 0 && why.is(code::kQueueRejectsQos));
  return is_unsure ? CodedText() : why;
}

bool has_limits_by_type(const View& view, const ClassKey& key) {
  return any_holder(view, key, [&view](const Holder& holder, const Quota& /*quota*/) {
    return counts_types(view, holder);
  });
}

bool is_limited(const View& view, const Holder& holder, const Quota& quota) {
  return has_limits(quota) || counts_types(view, holder);
}

bool is_under_limits(const View& view, const ClassKey& key) {
  return any_holder(view, key, [&view](const Holder& holder, const Quota& quota) {
    return is_limited(view, holder, quota);
  });
}

bool has_room_in_totals(const View& view, const Holder& holder, const Quota& quota, const Use& use,
                        const JobUse& more) {
  const Report is_per_job = [](const Limit& limit) { return limit.of == Limit::kJobSize; };
  return check_quota(quota, holder, use, more, is_per_job) &&
         check_gres(view.rules().gres_limits(holder), holder, use, more, is_per_job);
}

Limit limit_for(const View& view, const ClassKey& key, const JobUse& job, const UseOfHolder& used) {
  Limit found;
  const auto given = [&job]() -> const JobUse& { return job; };
  check_amounts(view, key, given, used, keep_first(&found));
  return found;
}

double load_on_limits(const View& view, const ClassKey& key, const JobUse& job,
                      const UseOfHolder& used) {
  double load = 0;
  const auto add = [&load](uint64_t own, uint64_t others, uint64_t most) {
    load += static_cast<double>(own) / static_cast<double>(most > others ? most - others : 1);
  };
  view.each_holder(key, [&](const Holder& holder, const Quota& quota) {
    Use scratch;
    const Use& use = used ? used(holder, &scratch) : view.running().of(holder);
    if (quota.max_nodes != 0) add(1, 0, quota.max_nodes);
    for (const auto& [field, of, resource] : kChecks) {
      const std::optional<uint32_t> most = quota_limit(quota, field);
      if (!most || of == Limit::kJobs) continue;
      if (of == Limit::kRunningHosts) {
        const size_t hosts = use.jobs_by_host.size();
        add(use.distinct_hosts_with(job) - hosts, hosts, *most);
      } else {
        add(counted_ppm(resource, job), of == Limit::kJobSize ? 0 : counted_ppm(resource, use),
            in_ppm(*most));
      }
    }
    for (const Gres& limit : view.rules().gres_limits(holder))
      add(job.ppm_of(limit.name), use.ppm_of(limit.name), in_ppm(limit.count));
    each_budget(view.budgets(holder), holder, use, key, job, [&add](const Limit& limit) {
      add(limit.needed_s, saturating_add(limit.used_s, limit.reserved_s),
          saturating_multiply(limit.most, 60));
      return true;
    });
  });
  return load;
}

uint32_t limited_place_of(const View& view, const ClassKey& key, const HostSlot& host) {
  return view.rules().counts_hosts() ? host.number : key.racks.exclusive ? host.rack : 0;
}

Limit limit_of(const View& view, const ClassKey& key) {
  Limit found;
  check_class(view, key, keep_first(&found));
  return found;
}

std::vector<Limit> limits_of(const View& view, const ClassKey& key) {
  std::vector<Limit> all;
  check_class(view, key, [&all](Limit limit) {
    all.push_back(std::move(limit));
    return true;
  });
  return all;
}

JobUse use_on(const View& view, const ClassKey& key, const std::vector<Share>& hosts) {
  std::vector<Alloc> allocs;
  allocs.reserve(hosts.size());
  for (const Share& share : hosts)
    allocs.push_back(HostPool::likely_alloc_of(key.of(share), *share.host));
  return view.usage().use_of(key, allocs);
}

Limit limit_on(const View& view, const ClassKey& key, std::vector<Share>* hosts) {
  if (!may_get_more(view, key) || hosts->empty() || !is_under_limits(view, key)) return {};
  const auto on_first = [&](size_t count) {
    const auto end = hosts->begin() + static_cast<std::ptrdiff_t>(count);
    Limit limit = limit_for(view, key, use_on(view, key, {hosts->begin(), end}));
    // The use of exclusive racks does not say how many of their hosts the job runs on.
    if (key.racks.exclusive) {
      view.each_holder(key, [&](const Holder& holder, const Quota& quota) {
        if (!limit && exceeds(quota, &Quota::max_nodes, count))
          limit = {why_of(holder), Limit::kHosts, quota.max_nodes, holder};
      });
    }
    return limit;
  };
  const Shape* const shape = key.shape();
  if (shape != nullptr && shape->tasks == 0) {
    const uint32_t covered = largest(static_cast<uint32_t>(hosts->size()),
                                     [&](uint32_t count) { return !on_first(count); });
    if (covered < hosts->size()) {
      std::vector<Share> fewer = select_fewer(key, view.where(key), view.now_ms(), *hosts, covered);
      if (!fewer.empty()) *hosts = std::move(fewer);
    }
  }
  return on_first(hosts->size());
}

namespace {

// Budgets and limits on billing count memory through its weight.
bool counts_memory(const View& view, const Holder& holder, const Quota& quota) {
  return quota_limit(quota, &Quota::max_memory_mb) ||
         quota_limit(quota, &Quota::max_job_memory_mb) || counts_types(view, holder);
}

// Whether the limits may let the job start on some hosts but not on others.
bool limits_depend_on_hosts(const View& view, const ClassKey& key) {
  if (!may_get_more(view, key)) return false;
  const bool grows = key.exclusivity() != Exclusivity::kNone || key.need.all_memory ||
                     shards_in(key.need.gres) != 0 || key.parts() != 0;
  return any_holder(view, key, [&](const Holder& holder, const Quota& quota) {
    const bool by_type = !key.need.gres.empty() && counts_types(view, holder);
    // Far from the limit, any hosts will do.
    const bool by_name =
        limits_hosts(quota) &&
        view.running().of(holder).jobs_by_host.size() + key.nodes > quota.max_hosts;
    const bool by_memory = hosts_decide_memory(view, key) && counts_memory(view, holder, quota);
    return by_type || by_name || by_memory || (grows && is_limited(view, holder, quota));
  });
}

// Whether a limit counts something of which a job can take more on more hosts.
bool limits_an_amount(const View& view, const ClassKey& key) {
  return any_holder(view, key, [&](const Holder& holder, const Quota& quota) {
    return counts_types(view, holder) ||
           std::any_of(std::begin(kChecks), std::end(kChecks), [&quota](const auto& check) {
             return check.of != Limit::kJobs && quota_limit(quota, check.field);
           });
  });
}

Where without_excessive_hosts(const View& view, const ClassKey& key, const Where& where,
                              size_t* work, const UseOfHolder& used = {}) {
  if (!limits_depend_on_hosts(view, key)) return where;
  const bool by_type = where.has_gpu_choices(key);
  const auto verdicts =
      std::make_shared<std::map<std::tuple<uint32_t, uint32_t, uint32_t>, bool>>();
  const auto is_within = [&view, &key, work, used, by_type, verdicts](const HostSlot& host,
                                                                      uint32_t part) {
    // The selector decides these.
    if (!host.could_fit(key.need) || (by_type && host.has_mixed_gpus())) return true;
    const auto [verdict, is_new] =
        verdicts->try_emplace({host.kind, limited_place_of(view, key, host), part});
    if (is_new)
      verdict->second = !limit_for(view, key, use_on(view, key, {{&host, 1, part}}), used);
    if (is_new && work != nullptr) *work += kWorkOfLimits;
    return verdict->second;
  };
  if (key.parts() != 0) return where.only_for_parts(is_within);
  return where.only([is_within](const HostSlot& host) { return is_within(host, 0); });
}

bool are_covered(const View& view, const ClassKey& key, const std::vector<Share>& hosts) {
  return !hosts.empty() && !limit_for(view, key, use_on(view, key, hosts));
}

// Selects a job's hosts. Unless `among` is empty, it can save work by considering only those.
using Select = std::function<std::vector<Share>(const Where&, const std::vector<Share>& among)>;

// Narrows `where` until the limits cover the hosts that `select` returns, if that is possible.
std::optional<Where> narrow_spread(const View& view, const ClassKey& key, const Where& where,
                                   const Select& select) {
  const std::vector<Share> widest = select(where, {});
  if (widest.empty()) return std::nullopt;
  if (are_covered(view, key, widest)) return where;
  bool fits = false;  // on the last number of hosts that was not too large
  const uint32_t covered = largest(static_cast<uint32_t>(widest.size() - 1), [&](uint32_t count) {
    const std::vector<Share> hosts = select(where.with_most_hosts(count), widest);
    if (!hosts.empty() && !are_covered(view, key, hosts)) return false;
    fits = !hosts.empty();
    return true;
  });
  if (fits) return where.with_most_hosts(covered);
  // Spreading takes the largest hosts, but packing can end with a small one.
  if (are_covered(view, key, select(where.packed(), {}))) return where.packed();
  return std::nullopt;
}

bool spreads_under_limits(const View& view, const ClassKey& key) {
  const Shape* const shape = key.shape();
  return shape != nullptr && shape->spread && shape->tasks != 0 &&
         shape->nodes != shape->max_nodes && limits_an_amount(view, key);
}

}  // namespace

Where with_covered_spread(const View& view, const ClassKey& key, const Where& where, size_t* work) {
  if (!spreads_under_limits(view, key)) return where;
  const auto select = [&](const Where& some, const std::vector<Share>& among) {
    if (work != nullptr) *work += among.empty() ? view.hosts().hosts().size() : among.size();
    if (!among.empty()) return select_among_idle(among, key, some);
    return select_if_idle(view.hosts(), key, without_excessive_hosts(view, key, some, work));
  };
  return narrow_spread(view, key, where, select).value_or(where);
}

std::optional<Where> spread_on_free_hosts(const View& view, const ClassKey& key, const Where& where,
                                          size_t* work) {
  if (!spreads_under_limits(view, key)) return std::nullopt;
  const int64_t now_ms = view.now_ms(), until_ms = later(now_ms, view.duration_ms(key));
  const Permits is_unreserved = unreserved_between(now_ms, until_ms);
  const auto select = [&](const Where& all, const std::vector<Share>& /*among*/) {
    const Where some = all.with_allowance(nullptr);  // which would spread the job less widely
    return select_now(view.hosts(), key, some, now_ms, is_unreserved, work);
  };
  if (are_covered(view, key, select(where, {}))) return std::nullopt;
  const Where widest = without_excessive_hosts(view, key, view.where(key, work), work);
  return narrow_spread(view, key, widest, select);
}

Where under_limits(const View& view, const ClassKey& key, const Where& where, size_t* work,
                   const UseOfHolder& used) {
  const bool by_host = limits_depend_on_hosts(view, key);
  Where some = by_host ? without_excessive_hosts(view, key, where, work, used) : where;
  const bool has_choices = key.shape() != nullptr
                               ? limits_an_amount(view, key)
                               : by_host && (key.nodes > 1 || where.has_gpu_choices(key));
  return has_choices ? some.with_allowance(allowance_of(view, key, used, work)) : some;
}

Where allowed_hosts(const View& view, const ClassKey& key, size_t* work) {
  const Where paid = within_pool_money(view, key, view.where(key, work), work);
  return under_limits(view, key, with_covered_spread(view, key, paid, work), work);
}

bool may_exceed_limits_on_hosts(const View& view, const ClassKey& key) {
  return (key.shape() != nullptr && is_under_limits(view, key)) ||
         limits_depend_on_hosts(view, key);
}

}  // namespace xce::sched
