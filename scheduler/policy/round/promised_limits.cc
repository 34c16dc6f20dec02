#include "scheduler/policy/round/promised_limits.h"

#include <utility>

#include "scheduler/policy/placement/plan.h"

namespace xce::sched {

// A job that takes as many hosts as its limits cover can start with the fewest.
std::vector<Share> PromisedLimits::fewest_of(const ClassKey& key, const Where& where,
                                             const std::vector<Share>& hosts) const {
  const Shape* const shape = key.shape();
  std::vector<Share> fewest;
  if (shape != nullptr && shape->tasks == 0) {
    fewest = select_fewer(key, view_.where(key), now_ms_, hosts, 1);
  } else if (shape != nullptr && shape->spread) {
    const Plan plan(view_.hosts(), now_ms_);
    fewest = plan.find_hosts(key, where.packed(), view_.duration_ms(key), now_ms_).hosts;
  }
  return fewest.empty() ? hosts : fewest;
}

void PromisedLimits::add(const Candidate& job, const Where& where, const Selection& hosts) {
  const ClassKey& key = *job.key;
  if (unreserved_ms(hosts, key, now_ms_, view_.duration_ms(key)) != now_ms_) return;
  std::shared_ptr<const Promised> promised;
  view_.each_holder(key, [&](const Holder& holder, const Quota& quota) {
    if (!is_limited(view_, holder, quota) || first_of_.count(holder) != 0) return;
    if (!promised) {
      promised = std::make_shared<const Promised>(
          Promised{job, use_on(view_, key, fewest_of(key, where, hosts.hosts))});
    }
    first_of_.emplace(holder, promised);
  });
}

Refusal PromisedLimits::refusal_of(const Candidate& job, const std::vector<Share>& hosts) const {
  Refusal refusal;
  if (first_of_.empty()) return refusal;
  view_.each_holder(*job.key, [&](const Holder& shared, const Quota& /*quota*/) {
    const auto first = first_of_.find(shared);
    if (refusal || first == first_of_.end()) return;
    const Candidate& other = first->second->job;
    const JobUse& use = first->second->use;
    // It may have started in another queue.
    if (other.id == job.id || other.turn >= job.turn ||
        view_.find(other.id)->place != Place::kReady)
      return;
    const auto with_job = [&](const Holder& holder, Use* scratch) -> const Use& {
      if (holder < shared || shared < holder) return view_.running().of(holder);
      *scratch = view_.running().of(holder);
      scratch->add(use_on(view_, *job.key, hosts), true);
      return *scratch;
    };
    Limit limit = limit_for(view_, *other.key, use, with_job);
    if (limit && !limit_for(view_, *other.key, use))
      refusal = {Refusal::kKeptLimit, other.id, std::move(limit)};
  });
  return refusal;
}

}  // namespace xce::sched
