#include "scheduler/policy/claims/limit_use.h"

#include <iterator>
#include <set>
#include <utility>

namespace xce::sched {
namespace {

// Whether the claim holds its part at some time from from_ms up to and including until_ms.
bool counts(const Claim& claim, const Candidate& job, int64_t from_ms, int64_t until_ms) {
  return claim.from_ms <= until_ms && claim.ends_ms > from_ms && binds(claim, job);
}

}  // namespace

std::vector<Holder> limited_holders(const View& view, const ClassKey& key) {
  std::vector<Holder> holders;
  view.each_holder(key, [&](const Holder& holder, const Quota& quota) {
    if (is_limited(view, holder, quota)) holders.push_back(holder);
  });
  return holders;
}

const Use& LimitUse::staying(const Holder& holder, int64_t time_ms) {
  if (time_ms <= view_.now_ms()) return view_.running().of(holder);
  Ends& ends = ends_[holder];
  if (ends.staying.empty()) {
    Use& all = ends.staying[0];
    for (const JobId id : view_.running().jobs_of(holder)) {
      const JobRecord& job = *view_.find(id);
      const int64_t ends_ms = view_.jobs().latest_end_ms(job);
      JobUse use = view_.usage().use_of(job);
      all.add(use, /*counts_hosts=*/true);
      ends.jobs.emplace(ends_ms == 0 ? kNever : ends_ms, std::move(use));
    }
    work_ += ends.jobs.size();
  }
  const auto earlier = std::prev(ends.staying.upper_bound(time_ms));
  Use& use = ends.staying.try_emplace(time_ms, earlier->second).first->second;
  const auto end = ends.jobs.upper_bound(time_ms);
  for (auto it = ends.jobs.upper_bound(earlier->first); it != end; ++it) use.subtract(it->second);
  return use;
}

const Use& LimitUse::with_claims(const Use& running, const Holder& holder, const Candidate& job,
                                 int64_t from_ms, int64_t until_ms, Use* sum) {
  std::set<JobId> counted;  // a job uses only one of its claims
  for (const Claim* const claim : claims_.under(holder)) {
    if (!counts(*claim, job, from_ms, until_ms) || !counted.insert(claim->job).second) continue;
    if (counted.size() == 1) *sum = running;
    sum->add(*claim->use, /*counts_hosts=*/true);
  }
  work_ += counted.size();
  return counted.empty() ? running : *sum;
}

UseOfHolder LimitUse::beside(const Candidate& job, int64_t time_ms) {
  return [this, &job, time_ms](const Holder& holder, Use* sum) -> const Use& {
    return with_claims(view_.running().of(holder), holder, job, time_ms, time_ms, sum);
  };
}

Refusal LimitUse::refusal_of(const Candidate& job, const std::vector<Share>& hosts, int64_t from_ms,
                             int64_t ends_ms) {
  if (!claims_.has_limits()) return {};
  const ClassKey& key = *job.key;
  const int64_t last_ms = ends_ms == 0 ? kNever : std::max(from_ms, ends_ms - 1);
  std::set<int64_t> times_ms;
  view_.each_holder(key, [&](const Holder& holder, const Quota& /*quota*/) {
    for (const Claim* const claim : claims_.under(holder)) {
      if (counts(*claim, job, from_ms, last_ms)) times_ms.insert(std::max(claim->from_ms, from_ms));
    }
  });
  if (times_ms.empty()) return {};

  const JobUse use = hosts.empty() ? view_.usage().least_use(key) : use_on(view_, key, hosts);
  const auto all_at_once = [&](const Holder& holder, Use* sum) -> const Use& {
    return with_claims(view_.running().of(holder), holder, job, from_ms, last_ms, sum);
  };
  if (!limit_for(view_, key, use, all_at_once)) return {};

  for (const int64_t time_ms : times_ms) {
    const auto at_that_time = [&](const Holder& holder, Use* sum) -> const Use& {
      if (claims_.under(holder).empty()) return view_.running().of(holder);
      return with_claims(staying(holder, time_ms), holder, job, time_ms, time_ms, sum);
    };
    Limit limit = limit_for(view_, key, use, at_that_time);
    if (!limit) continue;
    for (const Claim* const claim : claims_.under(limit.holder)) {
      if (!counts(*claim, job, time_ms, time_ms)) continue;
      const int64_t gone_ms = claim->ends_ms == kNever ? 0 : claim->ends_ms;
      return {Refusal::kKeptLimit, claim->job, std::move(limit), gone_ms};
    }
  }
  return {};
}

void LimitUse::note_start(const ClassKey& key, const std::vector<Share>& hosts, int64_t ends_ms) {
  if (ends_.empty()) return;
  view_.each_holder(key, [&](const Holder& holder, const Quota& /*quota*/) {
    const auto ends = ends_.find(holder);
    if (ends == ends_.end()) return;
    const auto job =
        ends->second.jobs.emplace(ends_ms == 0 ? kNever : ends_ms, use_on(view_, key, hosts));
    for (auto& [time_ms, use] : ends->second.staying) {
      if (time_ms < job->first) use.add(job->second, /*counts_hosts=*/true);
    }
  });
}

}  // namespace xce::sched
