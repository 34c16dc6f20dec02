#include "scheduler/policy/explain/limit_reason.h"

#include <array>
#include <string>

#include "absl/strings/str_cat.h"
#include "model/codes/job_limits.h"
#include "model/codes/scheduler.h"

namespace xce::sched {
namespace {

// In the order of Holder's kinds.
constexpr std::array<const char*, 4> kHolderKinds = {"queue", "account", "QOS", "array"};

uint64_t minutes_rounded_up(uint64_t seconds) { return seconds / 60 + (seconds % 60 != 0 ? 1 : 0); }

// Uses `per_user` if the limit applies to one user, and otherwise `shared`.
template <typename Shared, typename PerUser, typename... Facts>
CodedText holder_reason(const View& view, const Holder& holder, const Shared& shared,
                        const PerUser& per_user, const Facts&... facts) {
  const char* const kind = kHolderKinds.at(holder.kind);
  const std::string& name = view.name(static_cast<NameId>(holder.name));
  return holder.user == 0 ? shared(kind, name, facts...)
                          : per_user(view.name(holder.user), kind, name, facts...);
}

// "2", or "0.25" for a fraction.
std::string amount_text(uint64_t ppm) {
  if (ppm % kWholeDevicePpm == 0) return absl::StrCat(ppm / kWholeDevicePpm);
  return absl::StrCat(static_cast<double>(ppm) / kWholeDevicePpm);
}

CodedText usage_limit_reason(const View& view, const Limit& limit) {
  const char* const resource = limit.of == Limit::kCpus ? "cpu" : "gpu";
  if (limit.used_ppm / kWholeDevicePpm < limit.most) {
    return holder_reason(view, limit.holder, code::kOverUsageLimit, code::kOverUserUsageLimit,
                         resource, limit.most, amount_text(limit.requested_ppm),
                         amount_text(limit.used_ppm));
  }
  return holder_reason(view, limit.holder, code::kAtUsageLimit, code::kAtUserUsageLimit, resource,
                       limit.most);
}

CodedText budget_reason(const View& view, const Limit& limit) {
  const std::string& resource = limit.resource;
  if (limit.needed_s == 0) {
    return holder_reason(view, limit.holder, code::kTimeBudgetNeedsLimit,
                         code::kUserTimeBudgetNeedsLimit, resource);
  }
  return holder_reason(view, limit.holder, code::kOverTimeBudget, code::kOverUserTimeBudget,
                       resource, limit.most, minutes_rounded_up(limit.used_s),
                       minutes_rounded_up(limit.reserved_s), minutes_rounded_up(limit.needed_s));
}

CodedText reason_without_queue(const View& view, const Limit& limit) {
  if (limit.why == Why::kArrayLimit) return code::kAtArrayLimit(limit.most);
  const Holder& holder = limit.holder;
  const std::string& name = view.name(static_cast<NameId>(holder.name));
  if (limit.why == Why::kQueueStopped) {
    return view.queue(static_cast<NameId>(holder.name))->open
               ? code::kWaitingForStoppedQueue(name)
               : code::kWaitingForInactiveQueue(name);
  }
  const char* const kind = kHolderKinds.at(holder.kind);
  const std::string resource = limit.of == Limit::kJobs ? "job" : limit.resource;
  const char* const unit = resource == Resources::kNames[Resources::kMemory] ? "M" : "";
  const std::string requested = amount_text(limit.requested_ppm);
  if (holder.account != 0 && limit.passes_with_time())
    return code::kOverLimitPerAccount(view.name(holder.account), name, resource, limit.most,
                                      requested, unit);
  switch (limit.of) {
    case Limit::kJobs:
      return holder_reason(view, holder, code::kAtRunningJobLimit, code::kAtUserRunningJobLimit,
                           limit.most);
    case Limit::kCpus:
    case Limit::kGpus: return usage_limit_reason(view, limit);
    case Limit::kHosts:
      return code::kOverJobHostLimit(kind, name, limit.most, plural_suffix(limit.most));
    case Limit::kTime: return code::kOverJobTimeLimit(kind, name, limit.most);
    case Limit::kRunningHosts:
    case Limit::kMemory:
    case Limit::kGres:
      return holder_reason(view, holder, code::kOverTotalLimit, code::kOverUserTotalLimit, resource,
                           limit.most, requested, unit);
    case Limit::kJobSize:
      return holder_reason(view, holder, code::kOverJobSizeLimit, code::kOverUserJobSizeLimit,
                           resource, limit.most, requested, unit);
    case Limit::kBudget: return budget_reason(view, limit);
    case Limit::kJobBudget:
      return limit.needed_s == 0 ? code::kJobBudgetNeedsLimit(kind, name, resource)
                                 : code::kOverJobBudget(kind, name, resource, limit.most,
                                                        minutes_rounded_up(limit.needed_s));
    case Limit::kAccess:
    case Limit::kOther: break;
  }
  return {};
}

}  // namespace

CodedText limit_reason(const View& view, const Limit& limit) {
  CodedText reason = reason_without_queue(view, limit);
  const NameId queue = limit.holder.queue;
  if (reason.empty() || queue == 0 || queue == Holder::kOtherQueues) return reason;
  return reason.with_text(
      absl::StrCat(reason.text(), "; this is the user's limit in queue '", view.name(queue), "'"));
}

CodedText kept_limit_reason(const View& view, const Refusal& refusal) {
  const Holder& holder = refusal.limit.holder;
  const std::string name = holder.kind == Holder::kArray
                               ? absl::StrCat(holder.name)
                               : view.name(static_cast<NameId>(holder.name));
  const CodedText reason = code::kLimitKeptForJob(refusal.job);
  return reason.with_text(absl::StrCat(reason.text(), "; the limit is that of ",
                                       kHolderKinds.at(holder.kind), " '", name, "'"));
}

}  // namespace xce::sched
