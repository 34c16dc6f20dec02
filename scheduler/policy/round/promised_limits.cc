#include "scheduler/policy/round/promised_limits.h"

#include <utility>

#include "scheduler/policy/placement/plan.h"
#include "scheduler/policy/round/idle_cluster.h"

namespace xce::sched {

// A job that takes as many hosts as its limits cover can start with the fewest.
std::vector<Share> PromisedLimits::fewest_of(const ClassKey& key, const Where& where,
                                             const std::vector<Share>& hosts) const {
  const Shape* const shape = key.shape();
  std::vector<Share> fewest;
  if (shape != nullptr && shape->tasks == 0) {
    fewest = select_fewer(key, view_.where(key), now_ms_, hosts, 1);
  } else if (shape != nullptr && shape->spread) {
    const Plan plan({view_.hosts(), now_ms_}, key.racks.exclusive ? Where() : where);
    fewest = plan.find_hosts(key, where.packed(), view_.duration_ms(key), now_ms_).hosts;
  }
  return fewest.empty() ? hosts : fewest;
}

void PromisedLimits::add(const Candidate& job, const Where& where, const Selection& hosts,
                         int64_t starts_ms) {
  const ClassKey& key = *job.key;
  if (unreserved_ms(hosts, key, now_ms_, view_.duration_ms(key)) != now_ms_ &&
      !fits_idle_cluster(view_, key, where, &looks_)) {
    return;
  }
  Promised promised{job, {}, starts_ms};
  view_.each_holder(key, [&](const Holder& holder, const Quota& quota) {
    if (is_limited(view_, holder, quota) && first_of_.emplace(holder, promised_.size()).second)
      promised.used.try_emplace(holder);
  });
  if (promised.used.empty()) return;
  promised.use = use_on(view_, key, fewest_of(key, where, hosts.hosts));
  promised_.push_back(std::move(promised));
}

std::set<size_t> PromisedLimits::met_by(const ClassKey& key, int64_t ends_ms) const {
  std::set<size_t> places;
  if (promised_.empty()) return places;
  view_.each_holder(key, [&](const Holder& holder, const Quota& /*quota*/) {
    const auto first = first_of_.find(holder);
    if (first != first_of_.end() && (ends_ms == 0 || ends_ms > promised_[first->second].starts_ms))
      places.insert(first->second);
  });
  return places;
}

void PromisedLimits::add_use(const ClassKey& key, const JobUse& use,
                             std::map<Holder, Use>* sums) const {
  view_.each_holder(key, [&](const Holder& holder, const Quota& /*quota*/) {
    if (const auto sum = sums->find(holder); sum != sums->end()) sum->second.add(use, true);
  });
}

Limit PromisedLimits::limit_beside(const Promised& promised,
                                   const std::map<Holder, Use>& sums) const {
  const auto used = [&sums](const Holder& holder, Use* nothing) -> const Use& {
    const auto sum = sums.find(holder);
    return sum != sums.end() ? sum->second : *nothing;
  };
  return limit_for(view_, *promised.job.key, promised.use, used);
}

void PromisedLimits::count_staying_jobs(Promised* promised) {
  promised->is_counted = true;
  for (auto& [holder, sum] : promised->used) {
    for (const Claimed& claimed : claimed_[holder])
      if (claimed.ends_ms == 0 || claimed.ends_ms > promised->starts_ms) sum.add(claimed.use, true);
  }
  for (const auto& [name, host] : view_.hosts().hosts()) {
    looks_ += host.holds.size();
    for (const auto& [id, hold] : host.holds) {
      const JobRecord* const job = hold.job;
      if (job == nullptr || (hold.ends_ms != 0 && hold.ends_ms <= promised->starts_ms) ||
          job->held().empty() || job->held().front().host != name)
        continue;
      bool counts = false;
      view_.each_holder(job->key, [&](const Holder& holder, const Quota& /*quota*/) {
        counts = counts || promised->used.count(holder) != 0;
      });
      if (counts) add_use(job->key, view_.usage().use_of(job->key, job->held()), &promised->used);
    }
  }
}

Refusal PromisedLimits::refusal_of(const Candidate& job, const std::vector<Share>& hosts,
                                   int64_t from_ms, int64_t ends_ms) {
  for (const size_t place : met_by(*job.key, ends_ms)) {
    Promised& promised = promised_[place];
    const int64_t gone_ms = view_.latest_end_ms(*promised.job.key, promised.starts_ms);
    if (gone_ms != 0 && gone_ms <= from_ms) continue;
    // It may have started in another queue.
    if (promised.job.id == job.id || promised.job.turn >= job.turn ||
        view_.find(promised.job.id)->place != Place::kReady)
      continue;
    const JobUse use = use_on(view_, *job.key, hosts);
    const auto limit_with_job = [&](std::map<Holder, Use> sums) {
      add_use(*job.key, use, &sums);
      return limit_beside(promised, sums);
    };
    if (!promised.is_counted) {
      std::map<Holder, Use> running;
      bool has_claims = false;
      for (const auto& [holder, unknown] : promised.used) {
        running.emplace(holder, view_.running().of(holder));
        has_claims = has_claims || !claimed_[holder].empty();
      }
      if (!has_claims && !limit_with_job(std::move(running))) continue;
      count_staying_jobs(&promised);
    }
    if (limit_beside(promised, promised.used)) continue;  // with or without this job
    if (Limit limit = limit_with_job(promised.used))
      return {Refusal::kKeptLimit, promised.job.id, std::move(limit), gone_ms};
  }
  return {};
}

void PromisedLimits::use(const ClassKey& key, const std::vector<Share>& hosts, int64_t ends_ms) {
  for (const size_t place : met_by(key, ends_ms))
    if (promised_[place].is_counted)
      add_use(key, use_on(view_, key, hosts), &promised_[place].used);
}

void PromisedLimits::claim(const ClassKey& key, const std::vector<Share>& hosts, int64_t ends_ms) {
  view_.each_holder(key, [&](const Holder& holder, const Quota& quota) {
    if (is_limited(view_, holder, quota))
      claimed_[holder].push_back({use_on(view_, key, hosts), ends_ms});
  });
  use(key, hosts, ends_ms);
}

}  // namespace xce::sched
