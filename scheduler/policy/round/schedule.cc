#include "scheduler/policy/round/schedule.h"

#include <algorithm>
#include <utility>

#include "scheduler/policy/placement/cheapest.h"
#include "scheduler/policy/round/freed_cards.h"

namespace xce::sched {

Schedule::Schedule(const View& view, int64_t now_ms, const RoundLimits& limits,
                   FindLaterRoom find_later_room)
    : view_(view),
      now_ms_(now_ms),
      limits_(limits),
      promised_limits_(view, now_ms, &looks_),
      promises_(view, now_ms, limits.max_promise_looks, &promised_limits_,
                std::move(find_later_room)),
      plan_(view, now_ms, &promised_limits_),
      claims_(now_ms),
      kept_quotas_(view, now_ms, limits.max_promise_looks) {}

bool Schedule::settle_promises() {
  out_of_looks_ = out_of_looks_ || !promises_.settle(&looks_, limits_.max_looks);
  return !out_of_looks_;
}

Refusal Schedule::check_limits(const Candidate& job) const {
  if (Limit limit = limit_of(view_, *job.key)) return {Refusal::kLimit, 0, std::move(limit)};
  return kept_quotas_.refusal_of(job);
}

Where Schedule::where_of(const Candidate& job) { return allowed_hosts(view_, *job.key, &looks_); }

Refusal Schedule::check_licenses(const Candidate& job, int64_t ends_ms) {
  const Need* const licenses = job.key->licenses();
  if (licenses == nullptr) return {};
  if (!view_.hosts().licenses().fits_now(*licenses)) return {Refusal::kLicenses};
  if (!settle_promises()) return {Refusal::kHosts};
  JobId blocker = promises_.blocker_of_licenses(job, ends_ms);
  if (blocker == 0) blocker = plan_.blocker_of_licenses(job, view_.duration_ms(*job.key));
  return blocker == 0 ? Refusal() : Refusal{Refusal::kKeptLicenses, blocker};
}

JobId Schedule::blocker_on(const Candidate& job, const Source& source, const HostSlot& host,
                           const Need& need, int64_t ends_ms,
                           const std::vector<const JobRecord*>& victims) const {
  if (const JobId id = promises_.blocker_on(host, need, ends_ms, job.turn, victims); id != 0)
    return id;
  if (job.key->racks.exclusive) {
    const std::string& rack = view_.hosts().racks().location_of(host.rack);
    if (const JobId id = claims_.blocker_of_rack(rack, ends_ms, job); id != 0) return id;
  }
  if (source.taken_ms) {
    const JobId id = claims_.later_blocker_on(host, *source.taken_ms, ends_ms);
    return id != 0 ? id : plan_.blocker_before(host, ends_ms);
  }
  const JobId id = claims_.blocker_on(host, need, ends_ms, job);
  // The end of its reservation can stop the job before its time limit.
  if (id != 0 || plan_.blocker_before(host, ends_ms) == 0) return id;
  return plan_.blocker_on(host, need, view_.duration_ms(*job.key));
}

Fit Schedule::fit(const Candidate& job, const Where& where, const Source& source) {
  Fit found = fit_anywhere(job, where, source);
  const uint32_t rank = highest_price_rank(found.selection);
  if (rank == 0 || (!source.taken_ms && rank <= lowest_ranks_[job.key])) return found;
  const auto select = [&](const Where& fewer) {
    return fit_anywhere(job, fewer, source).selection;
  };
  // The source may keep details of its last answer, such as the victims.
  found = fit_anywhere(job, cheapest_hosts(*job.key, where, found.selection, select), source);
  if (source.taken_ms || found.refusal || !job.key->has_equal_shares() || where.is_filtered() ||
      where.binds_racks(*job.key))
    return found;
  uint32_t lowest = rank;
  for (const Share& share : found.selection.hosts)
    lowest = std::min(lowest, price_rank_of(*share.host));
  lowest_ranks_[job.key] = lowest;
  return found;
}

Fit Schedule::fit_anywhere(const Candidate& job, const Where& where, const Source& source) {
  const ClassKey& key = *job.key;
  const int64_t ends_ms = view_.latest_end_ms(key, source.start_ms);
  if (Refusal refusal = check_licenses(job, ends_ms)) return {{}, std::move(refusal)};
  const int64_t until_ms = later(source.start_ms, view_.duration_ms(key));
  JobId blocker = 0;
  const auto permits = [&](const HostSlot& host, const Need& need,
                           const std::vector<const JobRecord*>& victims) {
    // Only the source knows which jobs will have left (room.h).
    if (!host.kept.empty() && (source.taken_ms ? host.excludes_if_idle(need, now_ms_, until_ms)
                                               : host.excludes_now(need, now_ms_, until_ms)))
      return false;
    if (!settle_promises()) return false;
    const JobId id = blocker_on(job, source, host, need, ends_ms, victims);
    if (blocker == 0) blocker = id;
    return id == 0;
  };
  Selection found = source.select(where, std::cref(permits));
  if (found.hosts.empty())
    return {{}, {blocker != 0 ? Refusal::kKeptHosts : Refusal::kHosts, blocker}};
  if (Limit limit = limit_on(view_, key, &found.hosts))
    return {{}, {Refusal::kLimit, 0, std::move(limit)}};
  if (Refusal refusal = kept_quotas_.refusal_of(job, found.hosts)) return {{}, std::move(refusal)};
  if (Refusal refusal = promised_limits_.refusal_of(job, found.hosts, ends_ms))
    return {{}, std::move(refusal)};
  // Without backfill, later jobs may still make room for themselves while an earlier one does.
  blocker =
      closed_by_ != 0 || source.taken_ms || job.turn == kBeforeAll ? closed_by_ : first_claim_;
  if (blocker == job.id) blocker = next_waiting_;
  if (blocker != 0 && blocker != job.id) return {{}, {Refusal::kKeptHosts, blocker}};
  return {std::move(found)};
}

Fit Schedule::fit_now(const Candidate& job, const Where& where) {
  const ClassKey& key = *job.key;
  const auto select = [&](const Where& allowed, const RoomPermits& permits) {
    if (failures_.covers(key)) return Selection();
    // There may be room, but not for this job.
    bool is_refused = allowed.is_filtered() || allowed.most_hosts() != 0;
    const auto noting = [&](const HostSlot& host, const Need& need) {
      const bool may = permits(host, need, {});
      is_refused = is_refused || !may;
      return may;
    };
    Selection found = select_free(view_.hosts(), key, allowed, now_ms_, std::cref(noting), &looks_);
    if (found.hosts.empty() && !is_refused) failures_.note(key, allowed);
    return found;
  };
  return fit(job, where, {std::cref(select), std::nullopt, now_ms_});
}

Refusal Schedule::with_true_keeper(const Candidate& job, const Where& where, Refusal refusal) {
  const ClassKey& key = *job.key;
  const bool needs_one_host = key.nodes == 1 && key.has_equal_shares() && !key.racks.exclusive;
  if (refusal.rule != Refusal::kKeptHosts || needs_one_host) return refusal;
  const int64_t until_ms = later(now_ms_, view_.duration_ms(key));
  const Permits is_unreserved = unreserved_between(now_ms_, until_ms);
  const Selection best = select_free(view_.hosts(), key, where, now_ms_, is_unreserved, &looks_);
  if (best.hosts.empty()) return {Refusal::kHosts};
  const auto keeper_of = [&](const HostSlot& host, const Need& need) {
    return blocker_on(job, {}, host, need, view_.latest_end_ms(key, now_ms_));
  };
  for (const Share& share : best.hosts)
    if (const JobId id = keeper_of(*share.host, key.of(share)); id != 0) return {refusal.rule, id};
  for (const HostSlot* const host : best.vacated)
    if (const JobId id = keeper_of(*host, key.vacancy()); id != 0) return {refusal.rule, id};
  return refusal;
}

void Schedule::start(const Candidate& job, const Selection& hosts) {
  claims_.remove(job.id);
  promises_.use(*job.key, hosts.hosts, view_.latest_end_ms(*job.key, now_ms_));
  promised_limits_.use(*job.key, hosts.hosts, view_.latest_end_ms(*job.key, now_ms_));
  plan_.use(*job.key, hosts, view_.duration_ms(*job.key));
  if (first_claim_ == job.id) first_claim_ = 0;
  if (closed_by_ == job.id) closed_by_ = 0;
}

void Schedule::claim(const Candidate& job, const Selection& hosts, int64_t from_ms,
                     int64_t start_ms, const std::vector<const JobRecord*>& victims) {
  claims_.add(job, hosts, from_ms, later(start_ms, view_.duration_ms(*job.key)), victims,
              has_limits_by_type(view_, *job.key));
  promises_.use(*job.key, hosts.hosts, view_.latest_end_ms(*job.key, start_ms));
  promised_limits_.claim(*job.key, hosts.hosts, view_.latest_end_ms(*job.key, start_ms));
  promises_.book_licenses(job);
  kept_quotas_.book(job, use_on(view_, *job.key, hosts.hosts));
  if (limits_.backfill == Backfill::kNone && first_claim_ == 0) first_claim_ = job.id;
}

void Schedule::claim_with_pool(const Candidate& job, const Booking& booking) {
  const ClassKey& key = *job.key;
  bool all = true;
  const Selection hosts = hosts_of(view_, key, booking, &all);
  int64_t from_ms = now_ms_;
  for (size_t i = 0; booking.waits_for_ends && i < hosts.hosts.size(); ++i) {
    const Share& share = hosts.hosts[i];
    from_ms =
        std::max(from_ms, earliest_on(*share.host, key.of(share), now_ms_, view_.duration_ms(key)));
  }
  if (from_ms == kNever) from_ms = now_ms_;
  claims_.add(job, hosts, from_ms, later(from_ms, view_.duration_ms(key)), {});
  for (const auto& [name, tasks] : booking.hosts)
    if (const Host* const host = view_.pool_hosts().find(name))
      claims_.add_rack(job, host->location, from_ms);
  promises_.book_licenses(job);
  kept_quotas_.book(job, view_.usage().least_use(key));
}

void Schedule::close_for(const Candidate& job, const Where& where) {
  if (closed_by_ == 0 && settle_promises()) {
    closed_by_ = promises_.first();
    has_other_queues_ = closed_by_ != 0 && view_.find(closed_by_)->queue_keys != nullptr;
  } else if (has_other_queues_ && next_waiting_ == 0 && job.id != closed_by_) {
    looks_ += view_.hosts().hosts().size();
    if (!select_if_idle(view_.hosts(), *job.key, where).empty() &&
        !limit_if_idle(view_, *job.key, where))
      next_waiting_ = job.id;
  }
}

bool Schedule::promise(const Candidate& job, const Where& where) {
  if (limits_.backfill != Backfill::kConservative) {
    promises_.add(job, where);
    if (limits_.backfill == Backfill::kNone) close_for(job, where);
    return false;
  }
  if (plan_.size() >= limits_.max_reservations || limit_if_idle(view_, *job.key, where))
    return false;
  if (plan_.size() == 0) {
    promises_.add_preemptor(job, where);
    settle_promises();  // before the job's own place in the plan can be in its way
  }
  if (plan_.add(job, where, &looks_)) return true;
  promises_.keep_licenses(job, where);
  return false;
}

Selection hosts_of(const View& view, const ClassKey& key, const Booking& booking, bool* all) {
  const auto usable = [&](const std::string& name) -> const HostSlot* {
    const auto host = view.hosts().hosts().find(name);
    if (host != view.hosts().hosts().end() && host->second.usable()) return &host->second;
    *all = false;
    return nullptr;
  };
  Selection hosts;
  for (size_t rank = 0; rank < booking.hosts.size(); ++rank) {
    const auto& [name, tasks] = booking.hosts[rank];
    if (const HostSlot* const host = usable(name))
      hosts.hosts.push_back({host, tasks, key.part_of_rank(rank)});
  }
  for (const std::string& name : booking.vacated)
    if (const HostSlot* const host = usable(name)) hosts.vacated.push_back(host);
  return hosts;
}

Booking booking_of(const ClassKey& key, const Selection& hosts) {
  Booking booking{key.queue};
  for (const Share& share : hosts.hosts) booking.hosts.emplace_back(share.host->name, share.tasks);
  for (const HostSlot* const host : hosts.vacated) booking.vacated.push_back(host->name);
  return booking;
}

}  // namespace xce::sched
