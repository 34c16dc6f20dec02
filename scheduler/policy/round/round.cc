#include "scheduler/policy/round/round.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "libxce/model/gpu_fractions.h"
#include "scheduler/policy/placement/plan.h"
#include "scheduler/policy/placement/selector.h"
#include "scheduler/policy/round/expedite.h"
#include "scheduler/policy/round/kept_quotas.h"
#include "scheduler/policy/round/preempt.h"
#include "scheduler/policy/round/promises.h"

namespace xce::sched {
namespace {

// One round's work.
class Round {
 public:
  Round(View* view, int64_t now_ms, const RoundLimits& limits)
      : view_(*view), now_ms_(now_ms), limits_(limits), walk_(*view, now_ms), rights_(*view), promises_(*view, now_ms, limits.max_promise_looks), kept_quotas_(*view, now_ms, limits.max_promise_looks) {}

  RoundResult run() {
    if (limits_.backfill == Backfill::kConservative && view_.ready().size() > 0 &&
        view_.hosts().most_free_cpus() > 0) {
      plan_ = std::make_unique<Plan>(view_.hosts(), now_ms_);
    }
    for (const JobRecord* const job : jobs_keeping_hosts(view_, now_ms_)) wait_first(*job);
    size_t failures = 0, looks_of_starts = 0, looks_of_deferred = 0;
    const size_t few_looks = limits_.max_looks / 8;
    while (view_.hosts().most_free_cpus() > 0 && !closed_) {
      const bool exhausted = failures >= limits_.max_tries || looks_ >= limits_.max_looks;
      if (result_.dispatches.size() >= limits_.max_dispatches || looks_of_starts > few_looks) {
        result_.more = true;
        break;
      }
      if (exhausted || walk_.deferred() >= limits_.max_candidates || looks_of_deferred > few_looks) {
        walk_.resume();
        looks_of_deferred = 0;
      }
      const JobClass* cls = walk_.next();
      if (cls == nullptr || (exhausted && !walk_.is_deferred())) break;
      ++result_.tries;
      const size_t before = looks_;
      switch (consider(*cls)) {
        case Outcome::kStarted: looks_of_starts += looks_ - before; break;
        case Outcome::kDeferred: looks_of_deferred += looks_ - before; break;
        case Outcome::kWaits:
          ++failures;
          if (!first_waiting_) first_waiting_ = walk_.standing().tier;
      }
    }
    return std::move(result_);
  }

 private:
  enum class Outcome : uint8_t { kStarted, kDeferred, kWaits };

  // An expedited job that found too few hosts: no other job may delay it.
  void wait_first(const JobRecord& job) {
    const Where where = view_.where(job.key);
    if (!plan_) return promises_.add(job.id, job.key, where);
    const int64_t duration_ms = view_.duration_ms(job.key);
    const Plan::Slot slot = plan_->find(job.key, where, duration_ms);
    if (slot.starts_ms == kNever)
      plan_->drain_for(job.key, where);
    else
      plan_->reserve(slot, job.key, duration_ms);
  }

  // Starts the job whose turn it is, or sees to what waiting for it means to others.
  Outcome consider(const JobClass& cls) {
    const ClassKey& key = *cls.key;
    if (view_.keeps_hosts(walk_.id())) return Outcome::kWaits;  // it has had its turn
    if (const Limit limit = limit_of(view_, key)) {
      const bool all = limit.holder.kind == Holder::kQueue && limit.holder.user == 0;
      if (limit.why == Why::kQueueStopped || (all && limit.of == Limit::kJobs)) walk_.drop_queue();
      kept_quotas_.add(walk_.id(), key, limit);
      return Outcome::kWaits;
    }
    if (kept_quotas_.blocker_of(walk_.id(), key) != 0) return Outcome::kWaits;
    const Where where = view_.where(key, &looks_);
    const int64_t duration_ms = view_.duration_ms(key);
    Outcome outcome = Outcome::kWaits;
    if (!plan_)
      outcome = consider_promise(key, where, duration_ms);
    else if (consider_planned(key, where, duration_ms))
      outcome = Outcome::kStarted;
    if (outcome == Outcome::kWaits && !walk_.is_deferred()) kept_quotas_.add(walk_.id(), key, {});
    return outcome;
  }

  // As limit_on(), and also by what is kept for overdue jobs.
  bool is_beyond_limits(const ClassKey& key, std::vector<Share>* hosts) const {
    return limit_on(view_, key, hosts) || kept_quotas_.blocker_of(walk_.id(), key, *hosts) != 0;
  }

  // Whether a job may use this part of a host, or would be preempted there for a job that waits.
  bool is_unclaimed(const ClassKey& key, const HostSlot& host, const Need& need) {
    const Tier& tier = walk_.standing().tier;
    if (!first_waiting_ || !(*first_waiting_ < tier) || !rights_.can_be_victim(key)) return true;
    if (!claimed_ || claimed_->tier() < tier || tier < claimed_->tier()) {
      looks_ += view_.hosts().hosts().size();
      claimed_.emplace(view_, now_ms_, limits_, tier);
    }
    return claimed_->permits(host, need);
  }

  // The hosts that have room now. The plan or the promise may still be in the way.
  template <typename Permits>
  std::vector<Share> hosts_for(const ClassKey& key, const Where& where, int64_t duration_ms,
                               const Permits& permits) {
    if (failures_.covers(key)) return {};
    const int64_t until_ms = later(now_ms_, duration_ms);
    bool others_reason = false;  // room there is, but not for this one
    const auto may_use = [&](const HostSlot& host, const Need& need) {
      const bool may = permits(host, need) && is_unclaimed(key, host, need) &&
                       (host.kept.empty() || host.excludes(need, now_ms_, until_ms) == nullptr);
      others_reason = others_reason || !may;
      return may;
    };
    const Need* const licenses = key.licenses();
    if (licenses != nullptr && !(view_.hosts().licenses().fits_now(*licenses) && settle_promises() &&
                                 promises_.permits_licenses(key, end_of(key, duration_ms))))
      return {};
    std::vector<Share> hosts = select_now(view_.hosts(), key, where, now_ms_, may_use, &looks_);
    if (hosts.empty() && !others_reason) failures_.note(key, where);
    return hosts;
  }

  // False: it is not known which job a start would delay, so the round ends.
  bool settle_promises() {
    closed_ = closed_ || !promises_.settle(&looks_, limits_.max_looks);
    return !closed_;
  }

  // When a job that starts now ends at the latest; 0: unknown.
  int64_t end_of(const ClassKey& key, int64_t duration_ms) const {
    if (const HostReservation* named = view_.reservation(key); named && !key.outlasts_reservation)
      return std::min(later(now_ms_, duration_ms), named->times.next(now_ms_).end_ms);
    return duration_ms == kNever ? 0 : now_ms_ + duration_ms;
  }

  Outcome consider_promise(const ClassKey& key, const Where& where, int64_t duration_ms) {
    const int64_t ends_ms = end_of(key, duration_ms);
    std::vector<Share> hosts =
        hosts_for(key, where, duration_ms, [&](const HostSlot& host, const Need& need) {
          return settle_promises() && promises_.permits(host, need, ends_ms);
        });
    if (hosts.empty()) {
      if (!walk_.is_deferred()) promises_.add(walk_.id(), key, where);
      if (limits_.backfill == Backfill::kNone && settle_promises()) closed_ = promises_.any();
      return Outcome::kWaits;
    }
    if (is_beyond_limits(key, &hosts)) return Outcome::kWaits;
    if (limits_.backfill == Backfill::kShortest && !walk_.is_deferred() &&
        promises_.is_behind(key, where)) {
      kept_quotas_.defer(walk_.id());
      walk_.defer();
      return Outcome::kDeferred;
    }
    promises_.use(key, hosts, ends_ms);
    start(key, hosts);
    return Outcome::kStarted;
  }

  bool consider_planned(const ClassKey& key, const Where& where, int64_t duration_ms) {
    const bool reserves =
        plan_->reservations() - result_.dispatches.size() < limits_.max_reservations;
    const auto anywhere = [](const HostSlot&, const Need&) { return true; };
    // Those behind the head of their class wait with it, whatever the plan says.
    const bool may_start =
        !walk_.is_follower() && !hosts_for(key, where, duration_ms, anywhere).empty();
    if (!may_start && !reserves) return false;
    looks_ += (key.shape() == nullptr ? 1 : 3) * kLooksOfPlan * plan_->profiles().size();
    Plan::Slot slot = plan_->find(key, where, duration_ms);
    if (is_beyond_limits(key, &slot.hosts)) return false;
    const auto unclaimed = [&](const Share& share) {
      return is_unclaimed(key, *share.host, key.of(share.tasks));
    };
    if (slot.starts_ms == now_ms_ && may_start &&
        std::all_of(slot.hosts.begin(), slot.hosts.end(), unclaimed)) {
      plan_->reserve(slot, key, duration_ms);
      start(key, slot.hosts);
      return true;
    }
    if (reserves) {
      if (slot.starts_ms == kNever) {
        plan_->drain_for(key, where);
        promises_.keep_licenses(key, where);
      } else {
        plan_->reserve(slot, key, duration_ms);
        walk_.follow();
      }
    }
    return false;
  }

  void start(const ClassKey& key, const std::vector<Share>& hosts) {
    Dispatch dispatch;
    dispatch.job = walk_.id();
    for (const Share& share : hosts) {
      dispatch.allocs.push_back(HostPool::alloc_of(key.of(share.tasks), *share.host));
      if (claimed_) claimed_->use(*share.host, key.of(share.tasks));
    }
    walk_.charge(dispatch.allocs);
    if (plan_ ? plan_->reservations() > result_.dispatches.size() + 1 : promises_.any())
      ++result_.backfilled;
    view_.start_locally(dispatch.job, std::move(dispatch.allocs), now_ms_, key.queue);
    result_.dispatches.push_back(*view_.find(dispatch.job)->planned);
  }

  // What looking at a host's whole future costs, in looks at what it has now.
  static constexpr size_t kLooksOfPlan = 4;

  View& view_;
  const int64_t now_ms_;
  const RoundLimits& limits_;
  ClassWalk walk_;
  Failures failures_;
  const PreemptionRights rights_;
  Promises promises_;
  KeptQuotas kept_quotas_;
  std::unique_ptr<Plan> plan_;  // of conservative backfill
  std::optional<Tier> first_waiting_;   // of the first job that could not start
  std::optional<ClaimedRoom> claimed_;  // made when a job that can be preempted first finds room
  RoundResult result_;
  size_t looks_ = 0;
  bool closed_ = false;  // nobody else may start
};

}  // namespace

// Whether there is no room for this, either.
bool Failures::implies(const Failure& failed, const Demand& asks) {
  const Need &a = asks.need, &b = failed.asks.need;
  if (a.cpus < b.cpus || a.memory_mb < b.memory_mb || asks.nodes < failed.asks.nodes) return false;
  if ((b.exclusive && !a.exclusive) || (b.all_memory && !a.all_memory)) return false;
  if (failed.only_there && (asks.terms != failed.asks.terms || a.owner.queue != b.owner.queue))
    return false;
  if (failed.by_racks &&
      (asks.nodes != failed.asks.nodes || asks.racks.tied() != failed.asks.racks.tied()))
    return false;
  return std::all_of(b.gres.begin(), b.gres.end(), [&a](const Gres& needed) {
    return std::any_of(a.gres.begin(), a.gres.end(), [&](const Gres& asked) {
      return asked.name == needed.name && asked.count >= needed.count &&
             held_ppm(asked) >= held_ppm(needed);
    });
  });
}

void Failures::note(const ClassKey& key, const Where& where) {
  const Failure failed{key, key.shape() != nullptr || !where.everywhere(), where.binds_racks(key)};
  if (!failed.only_there && !failed.by_racks) {
    smallest_.erase(std::remove_if(smallest_.begin(), smallest_.end(),
                                   [&](const Failure& each) { return implies(failed, each.asks); }),
                    smallest_.end());
  }
  if (smallest_.size() == kMost) smallest_.erase(smallest_.begin());
  smallest_.push_back(failed);
}

bool Failures::covers(const ClassKey& key) const {
  return std::any_of(smallest_.begin(), smallest_.end(),
                     [&](const Failure& failed) { return implies(failed, key); });
}

RoundResult run_round(View* view, int64_t now_ms, const RoundLimits& limits) {
  view->set_now(now_ms);
  view->release_parked(now_ms);
  RoundResult result;
  {
    ExpeditedStarts expedited(view, now_ms);
    const std::vector<Dispatch> first = expedited.take_dispatches();
    RoundLimits rest = limits;
    rest.max_dispatches -= std::min(rest.max_dispatches, first.size());
    result = Round(view, now_ms, rest).run();
    result.dispatches.insert(result.dispatches.begin(), first.begin(), first.end());
  }
  if (!result.more && limits.preempt) result.evictions = choose_evictions(view, now_ms, limits);
  return result;
}

JobId first_startable(const View& view, int64_t now_ms) {
  if (!jobs_keeping_hosts(view, now_ms).empty()) return 0;  // free hosts may be kept
  ClassWalk walk(view, now_ms);
  KeptQuotas kept(view, now_ms, RoundLimits().max_promise_looks);
  for (size_t tries = 0; tries < 100; ++tries) {
    const JobClass* cls = walk.next();
    if (cls == nullptr) return 0;
    const ClassKey& key = *cls->key;
    const Limit limit = limit_of(view, key);
    if (!limit && kept.blocker_of(walk.id(), key) != 0) continue;
    kept.add(walk.id(), key, limit);
    if (limit) continue;
    if (const Need* licenses = key.licenses(); licenses != nullptr && !view.hosts().licenses().fits_now(*licenses)) {
      if (view.hosts().licenses().could_fit(*licenses)) return 0;  // it may keep others waiting
      continue;
    }
    const int64_t until_ms = later(now_ms, view.duration_ms(key));
    const auto permits = [&](const HostSlot& host, const Need& need) {
      return host.excludes(need, now_ms, until_ms) == nullptr;
    };
    const Where where = view.where(key);
    std::vector<Share> hosts = select_now(view.hosts(), key, where, now_ms, permits);
    if (limit_on(view, key, &hosts) || kept.blocker_of(walk.id(), key, hosts) != 0) continue;
    if (!hosts.empty()) return walk.id();
    // One that waits for hosts may rightly keep those after it waiting; one that can never run does
    // not.
    Promise promise;
    if (promise.make(view.hosts(), walk.id(), key, where, now_ms, view.duration_ms(key))) return 0;
  }
  return 0;
}

}  // namespace xce::sched
