#include "scheduler/policy/round/schedule.h"

#include <algorithm>
#include <set>
#include <utility>

#include "scheduler/policy/placement/cheapest.h"
#include "scheduler/policy/round/allowance.h"
#include "scheduler/policy/round/freed_cards.h"
#include "scheduler/policy/round/idle_cluster.h"
#include "scheduler/policy/round/substitutes.h"

namespace xce::sched {
namespace {

bool are_released_by(const HostSlot& licenses, const Need& need, int64_t time_ms) {
  Amounts free = licenses.total;
  for (const auto& [id, hold] : licenses.holds) {
    if (hold.ends_ms == 0 || hold.ends_ms > time_ms) free.take(hold.alloc);
  }
  return free.fits(need);
}

// Hosts can join an exclusive rack after it was booked.
void add_rest_of_racks(const HostPool& pool, std::vector<const HostSlot*>* vacated) {
  if (vacated->empty()) return;
  const std::set<const HostSlot*> known(vacated->begin(), vacated->end());
  std::set<uint32_t> racks;
  for (const HostSlot* const host : known) racks.insert(host->rack);
  for (const auto& [name, host] : pool.hosts()) {
    if (host.usable() && racks.count(host.rack) != 0 && known.count(&host) == 0) {
      vacated->push_back(&host);
    }
  }
}

}  // namespace

Schedule::Schedule(const View& view, int64_t now_ms, const RoundLimits& limits, SweepPart* sweep,
                   FindLaterVictims find_victims)
    : view_(view),
      now_ms_(now_ms),
      limits_(limits),
      sweep_(*sweep),
      promised_limits_(view, now_ms, &looks_),
      promises_(view, now_ms, this, sweep, std::move(find_victims)),
      later_room_(view, this, now_ms, limits.backfill == Backfill::kConservative),
      claims_(view, now_ms),
      kept_quotas_(view, now_ms, sweep, &looks_) {}

Refusal Schedule::check_limits(const Candidate& job) const {
  if (Limit limit = limit_of(view_, *job.key)) return {Refusal::kLimit, 0, std::move(limit)};
  return kept_quotas_.refusal_of(job);
}

Where Schedule::where_of(const Candidate& job) { return allowed_hosts(view_, *job.key, &looks_); }

Refusal Schedule::check_licenses(const Candidate& job, const Source& source, int64_t ends_ms) {
  const Need* const licenses = job.key->licenses();
  if (licenses == nullptr || source.wait == Source::kUnknown) return {};
  const HostSlot& all = view_.hosts().licenses();
  const bool waits = source.wait != Source::kNone;
  const bool needs_free_ones = !waits && all.fits_now(*licenses);
  if (!waits && !needs_free_ones &&
      !(source.is_promise && are_released_by(all, *licenses, *source.taken_ms))) {
    return {Refusal::kLicenses};
  }
  if (!settle_promises()) return {Refusal::kHosts};
  JobId blocker = waits ? 0 : promises_.keeper_of_licenses(job);
  if (blocker == 0 && !claims_.on(all).empty()) {
    looks_ += all.holds.size();
    const int64_t from_ms = needs_free_ones ? now_ms_ : source.start_ms;
    blocker = claims_.blocker_on(all, *licenses, {job, from_ms, ends_ms, needs_free_ones, {}});
  }
  return blocker == 0 ? Refusal() : Refusal{Refusal::kKeptLicenses, blocker};
}

// Only the source knows which jobs will have left (room.h).
bool Schedule::is_reserved(const HostSlot& host, const Need& need, const Source& source,
                           int64_t until_ms) const {
  if (host.kept.empty()) return false;
  if (!source.taken_ms) return host.excludes_now(need, now_ms_, until_ms);
  int64_t from_ms = source.wait == Source::kNone ? now_ms_ : source.start_ms;
  if (source.is_promise) from_ms = *source.taken_ms;
  return host.excludes_if_idle(need, from_ms, until_ms);
}

JobId Schedule::blocker_on(const Candidate& job, const Source& source, const HostSlot& host,
                           const Need& need, int64_t ends_ms,
                           const std::vector<const JobRecord*>& victims) const {
  if (job.key->racks.exclusive && source.wait == Source::kNone) {
    const std::string& rack = view_.hosts().racks().location_of(host.rack);
    if (const JobId id = claims_.blocker_of_rack(rack, ends_ms, job); id != 0) return id;
  }
  if (claims_.on(host).empty()) return 0;
  // Without a victim, the job must start on free room. A fraction waits for another card only if
  // that has been booked for it.
  const auto is_leaving_now = [this](const auto& entry) {
    return is_gone_by(entry.second, now_ms_);
  };
  const bool takes_free_room =
      !source.taken_ms || (source.wait == Source::kNone && *source.taken_ms <= now_ms_ &&
                           victims.empty() && host.fits_now(need) &&
                           ((host.total.fraction_ppm_for(need) != 0 && job.room_due_ms == 0) ||
                            std::none_of(host.holds.begin(), host.holds.end(), is_leaving_now)));
  const Newcomer newcomer{job, source.taken_ms.value_or(now_ms_), ends_ms, takes_free_room,
                          victims};
  // A job that preempts has no choice of cards.
  const FreedRoom freed{claims_, job.id, newcomer.from_ms, ends_ms == 0 ? kNever : ends_ms,
                        victims};
  const bool preempts = !victims.empty() || (source.taken_ms && source.wait == Source::kNone);
  const auto cards = preempts ? freed_cards(freed, host, need) : std::nullopt;
  if (!cards) return claims_.blocker_on(host, need, newcomer);
  Need typed = need;
  typed.gres = normal_gres(*cards);
  return claims_.blocker_on(host, typed, newcomer);
}

Fit Schedule::fit(const Candidate& job, const Where& where, const Source& source) {
  Fit found = fit_beside_kept_parts(job, where, source);
  const uint32_t rank = highest_price_rank(found.selection);
  if (rank == 0 || source.wait != Source::kNone ||
      (!source.taken_ms && rank <= lowest_ranks_[job.key])) {
    return found;
  }
  const auto select = [&](const Where& fewer) {
    return fit_beside_kept_parts(job, fewer, source).selection;
  };
  // The source may keep details of its last answer, such as the victims.
  found =
      fit_beside_kept_parts(job, cheapest_hosts(*job.key, where, found.selection, select), source);
  if (source.taken_ms || found.refusal || !job.key->has_equal_shares() || where.is_filtered() ||
      where.binds_racks(*job.key))
    return found;
  uint32_t lowest = rank;
  for (const Share& share : found.selection.hosts)
    lowest = std::min(lowest, price_rank_of(*share.host));
  lowest_ranks_[job.key] = lowest;
  return found;
}

// The rules that depend on all hosts of the job together.
Refusal Schedule::check_hosts(const Candidate& job, const Source& source,
                              std::vector<Share>* hosts) {
  if (Limit limit = limit_on(view_, *job.key, hosts)) return {Refusal::kLimit, 0, std::move(limit)};
  if (Refusal refusal = kept_quotas_.refusal_of(job, *hosts)) return refusal;
  if (source.wait == Source::kUnknown) return {};
  if (!source.taken_ms && !sweep_.was_refused(*job.key, *hosts)) return {Refusal::kHosts};
  if (Refusal refusal =
          promised_limits_.refusal_of(job, *hosts, source.taken_ms.value_or(now_ms_),
                                      view_.latest_end_ms(*job.key, source.start_ms))) {
    return refusal;
  }
  // Without backfill, later jobs may still make room for themselves while an earlier one does.
  const bool passes_claimants = source.taken_ms || job.turn == kBeforeAll || claimants_.empty();
  JobId blocker = closed_by_ != 0 || passes_claimants ? closed_by_ : claimants_.front();
  if (blocker == job.id) blocker = next_waiting_;
  return blocker == 0 || blocker == job.id ? Refusal() : Refusal{Refusal::kKeptHosts, blocker};
}

Fit Schedule::fit_anywhere(const Candidate& job, const Where& where, const Source& source) {
  const ClassKey& key = *job.key;
  const int64_t ends_ms = view_.latest_end_ms(key, source.start_ms);
  if (Refusal refusal = check_licenses(job, source, ends_ms)) return {{}, std::move(refusal)};
  const int64_t until_ms = later(source.start_ms, view_.duration_ms(key));
  JobId blocker = 0;
  const auto permits = [&](const HostSlot& host, const Need& need,
                           const std::vector<const JobRecord*>& victims) {
    if (source.wait == Source::kUnknown) return true;
    if (is_reserved(host, need, source, until_ms) ||
        (!source.taken_ms && !sweep_.was_refused(host, need)) || !settle_promises()) {
      return false;
    }
    const JobId id = blocker_on(job, source, host, need, ends_ms, victims);
    if (blocker == 0) blocker = id;
    return id == 0;
  };
  Selection found = source.select(where, std::cref(permits));
  if (found.hosts.empty()) {
    return {{}, {blocker != 0 ? Refusal::kKeptHosts : Refusal::kHosts, blocker}};
  }
  if (Refusal refusal = check_hosts(job, source, &found.hosts)) return {{}, std::move(refusal)};
  return {std::move(found)};
}

Fit Schedule::fit_beside_kept_parts(const Candidate& job, const Where& where,
                                    const Source& source) {
  Fit first = fit_anywhere(job, where, source);
  if (first.refusal.rule != Refusal::kKeptLimit || source.wait != Source::kNone) return first;
  const auto takes_kept_part = [&](std::vector<Share> hosts) {
    return check_hosts(job, source, &hosts).rule == Refusal::kKeptLimit;
  };
  const std::optional<Where> other =
      beside_kept_parts(view_, *job.key, where, takes_kept_part, &looks_);
  if (!other) return first;
  Fit second = fit_anywhere(job, *other, source);
  return second.refusal ? first : second;
}

// Measuring the hosts costs a look at each, so it waits until that would have paid off.
void Schedule::note_futile_looks(size_t looks) {
  futile_looks_ += looks;
  if (futile_looks_ <= (free_sizes_ ? 4 : 1) * view_.hosts().usable_hosts()) return;
  futile_looks_ = 0;
  free_sizes_.emplace(view_.hosts(), [this](const HostSlot& host) {
    return !claims_.on(host).empty() || sweep_.has_new_room(host);
  });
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
    // A claim may refuse the first cards of a host, but leave others.
    const auto may_permit = [&](const HostSlot& host, const Need& need) {
      return noting(host, need) || (allowed.has_gpu_choices(key) && host.has_mixed_gpus());
    };
    if (free_sizes_ && !free_sizes_->may_fit(key.need, allowed, std::cref(may_permit), &looks_)) {
      return Selection();
    }
    const size_t before = looks_;
    Selection found = select_free(view_.hosts(), key, allowed, now_ms_, std::cref(noting), &looks_);
    if (found.hosts.empty() && !is_refused) failures_.note(key, allowed);
    if (found.hosts.empty()) note_futile_looks(looks_ - before);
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
  later_room_.note(job, {hosts, {}, now_ms_, now_ms_});
  claims_.remove(job.id);
  // The rest of a new host costs nothing more.
  const auto leaves_cheap_room = [&job](const Share& share) {
    const Need need = job.key->of(share);
    return price_rank_of(*share.host) != 0 && !need.exclusive && need.cpus < share.host->free.cpus;
  };
  if (!lowest_ranks_.empty() &&
      std::any_of(hosts.hosts.begin(), hosts.hosts.end(), leaves_cheap_room)) {
    lowest_ranks_.clear();
  }
  promised_limits_.use(*job.key, hosts.hosts, view_.latest_end_ms(*job.key, now_ms_));
  sweep_.note_start(*job.key, hosts.hosts);
  claimants_.erase(std::remove(claimants_.begin(), claimants_.end(), job.id), claimants_.end());
  if (closed_by_ == job.id) closed_by_ = 0;
}

void Schedule::claim(const Candidate& job, const Proposal& way) {
  const std::vector<Share>& hosts = way.hosts.hosts;
  const int64_t until_ms = later(way.start_ms, view_.duration_ms(*job.key));
  std::optional<JobUse> use = use_of_freed_cards(
      view_, *job.key, hosts, {claims_, job.id, way.time_ms, until_ms, way.victims});
  later_room_.note(job, way);
  claims_.add(job, way, /*is_firm=*/true);
  promised_limits_.claim(*job.key, hosts, view_.latest_end_ms(*job.key, way.start_ms));
  promises_.book_licenses(job);
  kept_quotas_.book(job, use ? *std::move(use) : use_on(view_, *job.key, hosts));
  sweep_.keep(job);
  sweep_.note_claim(job, hosts, way.start_ms);
}

void Schedule::note_turn_of_claimant(JobId id) {
  if (limits_.backfill == Backfill::kNone) claimants_.push_back(id);
}

void Schedule::claim_later(const Candidate& job, const Where& where, const Proposal& way) {
  later_room_.note(job, way);
  claims_.add(job, way, /*is_firm=*/false);
  if (way.start_ms != kNever) promised_limits_.add(job, where, way.hosts, way.time_ms);
}

std::optional<Selection> Schedule::free_substitutes(const Candidate& job, const Where& where,
                                                    const Booking& booking,
                                                    const Selection& booked) {
  const ClassKey& key = *job.key;
  const int64_t until_ms = later(now_ms_, view_.duration_ms(key));
  const auto is_unreserved = [&](const HostSlot& host, const Need& need) {
    return !is_reserved(host, need, {}, until_ms);
  };
  const auto is_unclaimed = [&](const HostSlot& host, const Need& need) {
    return settle_promises() &&
           blocker_on(job, {}, host, need, view_.latest_end_ms(key, now_ms_)) == 0;
  };
  std::vector<Share> booting;
  for (size_t rank = 0; !key.has_equal_shares() && rank < booking.hosts.size(); ++rank) {
    const auto& [name, tasks] = booking.hosts[rank];
    const auto host = view_.hosts().hosts().find(name);
    if (host == view_.hosts().hosts().end() || host->second.usable()) continue;
    booting.push_back({&host->second, tasks, key.part_of_rank(rank)});
  }
  const auto is_free = [&](const Share& share) {
    return share.host->fits_now(key.of(share)) && is_unreserved(*share.host, key.of(share));
  };
  if (std::all_of(booked.hosts.begin(), booked.hosts.end(), is_free)) return std::nullopt;
  if (auto hosts = with_free_substitutes(view_.hosts(), key, where, booked, booting, is_unreserved,
                                         is_unclaimed, &looks_)) {
    return hosts;
  }
  const auto permits = [&](const HostSlot& host, const Need& need) {
    return is_unreserved(host, need) && is_unclaimed(host, need);
  };
  return with_tasks_dealt_again(view_.hosts(), key, where, booting, permits, &looks_);
}

void Schedule::claim_with_pool(const Candidate& job, const Where& where, const Booking& booking) {
  const ClassKey& key = *job.key;
  bool all = true;
  Selection hosts = hosts_of(view_, key, booking, &all);
  bool waits_for_ends = booking.waits_for_ends;
  if (!all && hosts.hosts.size() + starting_hosts_in(view_, booking) == booking.hosts.size()) {
    if (std::optional<Selection> free = free_substitutes(job, where, booking, hosts)) {
      hosts = *std::move(free);
      waits_for_ends = false;
    }
  }
  if (waits_for_ends && !settle_promises()) return;
  int64_t from_ms = waits_for_ends ? claims_.first_time_on(hosts, job) : now_ms_;
  // Behind a claim without an end, it has room at the earliest when the running jobs leave it.
  if (from_ms == kNever) from_ms = Claims(view_, now_ms_).first_time_on(hosts, job);
  if (from_ms == kNever) from_ms = now_ms_;
  const Proposal way{hosts, {}, from_ms, from_ms};
  later_room_.note(job, way);
  claims_.add(job, way, /*is_firm=*/true);
  sweep_.keep(job);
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
    IdleCluster idle;
    idle.has_reservations = false;
    if (fit_on(idle, view_, *job.key, where, &looks_).hosts.hosts.empty()) return;
    next_waiting_ = job.id;
    sweep_.keep(job);
  }
}

bool Schedule::promise(const Candidate& job, const Where& where) {
  if (limits_.backfill == Backfill::kConservative) {
    return promises_.size() < limits_.max_reservations && promises_.plan(job, where);
  }
  promises_.add(job, where);
  if (limits_.backfill == Backfill::kNone) close_for(job, where);
  return false;
}

// A passed job's part binds the promises of the jobs that have passed it. Those promises must be made
// before that part is replaced or released.
void Schedule::keep_limits(const Candidate& job, const Limit& limit, NameId passing_account) {
  if (passing_account == 0 && kept_quotas_.passed_keepers().count(job.id) != 0) settle_promises();
  kept_quotas_.add(job, limit, passing_account);
}

void Schedule::release_limits_kept_from(NameId passing_account) {
  if (!kept_quotas_.passed_keepers().empty()) settle_promises();
  kept_quotas_.release(passing_account);
}

std::vector<HostSize> Schedule::sizes_open_to_promise(const ClassKey& key) {
  if (limits_.backfill == Backfill::kConservative && promises_.size() >= limits_.max_reservations) {
    return {};
  }
  return promises_.open_sizes(key, &other_work_);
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
    const HostSlot* const host = usable(name);
    if (host == nullptr) continue;
    Share& share = hosts.hosts.emplace_back(Share{host, tasks, key.part_of_rank(rank)});
    const auto cards = booking.cards.find(rank);
    if (cards == booking.cards.end()) continue;
    const Need need = key.of(share);  // the job may have been changed
    if (accepts_any_gpu(need) && cards->second.suits(gpus_in(need.gres))) {
      share.gpu_choice = view.hosts().gpu_choices().keep(cards->second);
    }
  }
  for (const std::string& name : booking.vacated)
    if (const HostSlot* const host = usable(name)) hosts.vacated.push_back(host);
  add_rest_of_racks(view.hosts(), &hosts.vacated);
  return hosts;
}

size_t starting_hosts_in(const View& view, const Booking& booking) {
  const auto is_to_come = [&view](const auto& booked) {
    const Host* const host = view.pool_hosts().find(booked.first);
    const auto slot = view.hosts().hosts().find(booked.first);
    return host != nullptr && host->instance_of_pool->starting() && !host->drained &&
           (slot == view.hosts().hosts().end() || !slot->second.usable());
  };
  return std::count_if(booking.hosts.begin(), booking.hosts.end(), is_to_come);
}

Booking booking_of(const ClassKey& key, const Selection& hosts) {
  Booking booking{key.queue};
  for (const Share& share : hosts.hosts) booking.hosts.emplace_back(share.host->name, share.tasks);
  for (const HostSlot* const host : hosts.vacated) booking.vacated.push_back(host->name);
  return booking;
}

Booking booking_with_victims(const ClassKey& key, const Proposal& way) {
  Booking booking = booking_of(key, way.hosts);
  booking.due_ms = way.start_ms;
  for (size_t rank = 0; rank < way.hosts.hosts.size(); ++rank) {
    const GpuChoice* const choice = way.hosts.hosts[rank].gpu_choice;
    if (choice != nullptr) booking.cards.emplace(rank, *choice);
  }
  return booking;
}

std::vector<uint32_t> numbers_of(const Selection& hosts) {
  std::vector<uint32_t> numbers;
  numbers.reserve(hosts.hosts.size() + hosts.vacated.size());
  for (const Share& share : hosts.hosts) numbers.push_back(share.host->number);
  for (const HostSlot* const host : hosts.vacated) numbers.push_back(host->number);
  return numbers;
}

Where only_on(const std::vector<uint32_t>& numbers, const Where& where) {
  std::vector<bool> is_listed(size_t{*std::max_element(numbers.begin(), numbers.end())} + 1);
  for (const uint32_t number : numbers) is_listed[number] = true;
  return where.only([is_listed = std::move(is_listed)](const HostSlot& host) {
    return host.number < is_listed.size() && is_listed[host.number];
  });
}

}  // namespace xce::sched
