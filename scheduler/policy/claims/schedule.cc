#include "scheduler/policy/claims/schedule.h"

#include <algorithm>
#include <set>
#include <utility>

#include "scheduler/policy/claims/freed_cards.h"
#include "scheduler/policy/claims/overdue.h"
#include "scheduler/policy/limits/allowance.h"
#include "scheduler/policy/limits/idle_cluster.h"
#include "scheduler/policy/placement/cheapest.h"

namespace xce::sched {
namespace {

bool are_released_by(const HostSlot& licenses, const Need& need, int64_t time_ms) {
  Amounts free = licenses.total;
  for (const auto& [id, hold] : licenses.holds) {
    if (hold.ends_ms == 0 || hold.ends_ms > time_ms) free.take(hold.alloc);
  }
  return free.fits(need);
}

// A job that takes as many hosts as its limits cover can start with the fewest.
std::vector<Share> fewest_of(const View& view, const ClassKey& key, const Where& where,
                             const std::vector<Share>& hosts) {
  const Shape* const shape = key.shape();
  const int64_t now_ms = view.now_ms();
  std::vector<Share> fewest;
  if (shape != nullptr && shape->tasks == 0) {
    fewest = select_fewer(key, view.where(key), now_ms, hosts, 1);
  } else if (shape != nullptr && shape->spread) {
    const Timeline timeline({view.hosts(), now_ms}, key.racks.exclusive ? Where() : where);
    fewest = timeline.find_hosts(key, where.packed(), view.duration_ms(key), now_ms).hosts;
  }
  return fewest.empty() ? hosts : fewest;
}

}  // namespace

Schedule::Schedule(View* view, ClaimTable* claims, const BackfillOptions& options,
                   FindLaterVictims find_victims)
    : view_(*view),
      claims_(*claims),
      now_ms_(view->now_ms()),
      options_(options),
      limit_use_(*view, *claims, &work_),
      promises_(view, this, options.backfill == Backfill::kConservative, options.most_work,
                std::move(find_victims)),
      later_room_(*view, this, now_ms_, options.backfill == Backfill::kConservative),
      later_hosts_(view, *claims, &work_) {}

Refusal Schedule::check_limits(const Candidate& job) {
  if (Limit limit = limit_of(view_, *job.key)) return {Refusal::kLimit, 0, std::move(limit)};
  return limit_use_.refusal_of(job, {}, now_ms_, now_ms_ + 1);
}

Where Schedule::where_of(const Candidate& job) { return allowed_hosts(view_, *job.key, &work_); }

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
  promises_.settle();
  if (claims_.on(all).empty()) return {};
  work_ += all.holds.size();
  // No source leaves room for claims on licenses, so they always count as free room.
  const int64_t from_ms = needs_free_ones ? now_ms_ : source.start_ms;
  const JobId blocker = claims_.blocker_on(all, *licenses, {job, from_ms, ends_ms, !waits, {}});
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
  if (claims_.on(host).empty()) return 0;
  // Without a victim, the job must start on free room. A fraction waits for another card only if
  // it has preempted for that card.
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
  if (source.wait == Source::kUnknown) {
    return limit_use_.refusal_of(job, *hosts, now_ms_, now_ms_ + 1);
  }
  if (Refusal refusal = limit_use_.refusal_of(job, *hosts, source.taken_ms.value_or(now_ms_),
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
    if (is_reserved(host, need, source, until_ms)) return false;
    promises_.settle();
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
      beside_kept_parts(view_, *job.key, where, takes_kept_part, &work_);
  if (!other) return first;
  Fit second = fit_anywhere(job, *other, source);
  return second.refusal ? first : second;
}

// Measuring the hosts costs a unit for each, so it waits until that would have paid off.
void Schedule::note_futile_work(size_t work) {
  futile_work_ += work;
  if (futile_work_ <= (free_sizes_ ? 4 : 1) * view_.hosts().usable_hosts()) return;
  futile_work_ = 0;
  free_sizes_.emplace(view_.hosts(),
                      [this](const HostSlot& host) { return !claims_.on(host).empty(); });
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
    if (free_sizes_ && !free_sizes_->may_fit(key.need, allowed, std::cref(may_permit), &work_)) {
      return Selection();
    }
    const size_t before = work_;
    Selection found = select_free(view_.hosts(), key, allowed, now_ms_, std::cref(noting), &work_);
    if (found.hosts.empty() && !is_refused) failures_.note(key, allowed);
    if (found.hosts.empty()) note_futile_work(work_ - before);
    return found;
  };
  return fit(job, where, {std::cref(select), std::nullopt, now_ms_});
}

Refusal Schedule::with_true_blocker(const Candidate& job, const Where& where, Refusal refusal) {
  const ClassKey& key = *job.key;
  const bool needs_one_host = key.nodes == 1 && key.has_equal_shares() && !key.racks.exclusive;
  if (refusal.rule != Refusal::kKeptHosts || needs_one_host) return refusal;
  const int64_t until_ms = later(now_ms_, view_.duration_ms(key));
  const Permits is_unreserved = unreserved_between(now_ms_, until_ms);
  const Selection best = select_free(view_.hosts(), key, where, now_ms_, is_unreserved, &work_);
  if (best.hosts.empty()) return {Refusal::kHosts};
  for (const auto& [host, need] : needs_on(best, key)) {
    const JobId id = blocker_on(job, {}, *host, need, view_.latest_end_ms(key, now_ms_));
    if (id != 0) return {refusal.rule, id};
  }
  return refusal;
}

void Schedule::start(const Candidate& job, const Selection& hosts) {
  later_room_.note(job, {hosts, {}, now_ms_, now_ms_});
  claims_.remove(job.id, [](const Claim& /*claim*/) { return true; });
  // The rest of a new host costs nothing more.
  const auto leaves_cheap_room = [&job](const Share& share) {
    const Need need = job.key->of(share);
    return price_rank_of(*share.host) != 0 && !need.exclusive && need.cpus < share.host->free.cpus;
  };
  if (!lowest_ranks_.empty() &&
      std::any_of(hosts.hosts.begin(), hosts.hosts.end(), leaves_cheap_room)) {
    lowest_ranks_.clear();
  }
  limit_use_.note_start(*job.key, hosts.hosts, view_.latest_end_ms(*job.key, now_ms_));
  claimants_.erase(std::remove(claimants_.begin(), claimants_.end(), job.id), claimants_.end());
  if (closed_by_ == job.id) closed_by_ = 0;
}

void Schedule::note_new_ends() {
  later_room_.note_new_ends();
  limit_use_.note_new_ends();
}

// Without `use`, the claim has no part of limits.
void Schedule::add(Claim claim, const Candidate& job, const Proposal& way,
                   const std::function<JobUse()>& use) {
  if (use) claim.holders = limited_holders(view_, *job.key);
  if (!claim.holders.empty()) claim.use = std::make_shared<const JobUse>(use());
  later_room_.note(job, way);
  claims_.add(std::move(claim), *job.key, way);
}

void Schedule::claim(Claim::Kind kind, const Candidate& job, const Proposal& way) {
  const ClassKey& key = *job.key;
  Claim claim = make_claim(view_, kind, job, way);
  if (!claim.is_complete()) {
    later_room_.note_new_ends();
    return claims_.add(std::move(claim), key, way);
  }
  keep_earliest_queue(job, way.start_ms);
  if (view_.rules().has_guarantees()) {
    const uint64_t size_ppm = view_.usage().sizes().waiting_ppm(key);
    claim.guaranteed_ppm = size_ppm == UINT64_MAX ? 0 : size_ppm;
  }
  const FreedRoom freed{claims_, job.id, way.time_ms, claim.until_ms, way.victims};
  add(std::move(claim), job, way, [&] {
    std::optional<JobUse> use = use_of_freed_cards(view_, key, way.hosts.hosts, freed);
    return use ? *std::move(use) : use_on(view_, key, way.hosts.hosts);
  });
}

// A job claims no limits if its time is unknown, or if only reserved hosts could run it.
void Schedule::claim_promise(const Candidate& job, const Where& where, const Proposal& way) {
  const ClassKey& key = *job.key;
  std::function<JobUse()> use;
  if (way.start_ms != kNever && is_under_limits(view_, key) &&
      (unreserved_ms(way.hosts, key, now_ms_, view_.duration_ms(key)) == now_ms_ ||
       fits_idle_cluster(view_, key, where, &work_))) {
    use = [&] { return use_on(view_, key, fewest_of(view_, key, where, way.hosts.hosts)); };
  }
  add(make_claim(view_, Claim::kPromise, job, way), job, way, use);
}

// A job without hosts of its own must be first on some existing host.
bool Schedule::claim_with_later_hosts(const Candidate& job) {
  const ClassKey& key = *job.key;
  if (!later_hosts_.may_help(key) || claims_.has(job.id, Claim::kNewHosts)) return false;
  promises_.settle();
  const bool has_own_hosts = later_hosts_.awaiting_jobs().count(job.id) != 0;
  const std::vector<HostSize> open = sizes_open_to_promise(key);
  const auto suits = [&key](const HostSize& size) {
    return key.racks.exclusive || size.covers({key.need.cpus, key.need.memory_mb});
  };
  if (!has_own_hosts && std::none_of(open.begin(), open.end(), suits)) return false;

  std::optional<LaterHosts::Found> found = later_hosts_.find(job, [&](const Where& where) {
    work_ += view_.hosts().hosts().size();
    later_room_.note_new_ends();
    return later_room_.propose(job, where).way;
  });
  later_room_.note_new_ends();
  if (!found) return false;
  Claim claim = make_claim(view_, Claim::kNewHosts, job, found->way);
  claim.new_hosts = std::move(found->new_hosts);
  std::function<JobUse()> use;
  if (claim.is_dated()) use = [&] { return view_.usage().least_use(key); };
  add(std::move(claim), job, found->way, use);
  return has_own_hosts;
}

// A passed job's part binds the promises of the jobs that have passed it. Those promises must be
// made before that part is replaced or released.
void Schedule::claim_limits(const Candidate& job, NameId only_against) {
  const auto is_replaced = [](const Claim& claim) { return claim.only_against != 0; };
  if (only_against == 0 && claims_.has(job.id, Claim::kLimits)) promises_.settle();
  std::optional<Claim> claim = overdue_claim(view_, claims_, job, only_against, &work_);
  if (!claim) return;
  if (only_against == 0) claims_.remove(job.id, is_replaced);
  claims_.add(*std::move(claim), *job.key, {});
}

void Schedule::release_limits(NameId only_against) {
  const auto is_released = [only_against](const Claim& claim) {
    return claim.only_against == only_against;
  };
  std::set<JobId> jobs;
  for (const Claim* const claim : claims_.of_kind(Claim::kLimits)) {
    if (is_released(*claim)) jobs.insert(claim->job);
  }
  if (!jobs.empty()) promises_.settle();
  for (const JobId id : jobs) claims_.remove(id, is_released);
}

bool Schedule::keep_earliest_queue(const Candidate& job, int64_t start_ms) {
  const auto is_elsewhere = [&job](const Claim& claim) {
    return !claim.is_firm() && claim.queue != job.key->queue;
  };
  bool has_others = false;
  for (const Claim* const claim : claims_.of(job.id)) {
    if (!is_elsewhere(*claim)) continue;
    if (claim->start_ms <= start_ms) return false;
    has_others = true;
  }
  if (!has_others) return true;
  claims_.remove(job.id, is_elsewhere);
  later_room_.note_new_ends();
  return true;
}

void Schedule::note_turn_of_claimant(JobId id) {
  if (options_.backfill == Backfill::kNone) claimants_.push_back(id);
}

void Schedule::close_for(const Candidate& job, const Where& where) {
  if (closed_by_ == 0) {
    promises_.settle();
    closed_by_ = promises_.first();
    has_other_queues_ = closed_by_ != 0 && view_.find(closed_by_)->queue_keys != nullptr;
  } else if (has_other_queues_ && next_waiting_ == 0 && job.id != closed_by_) {
    if (!hosts_if_idle(view_, *job.key, where, &work_).hosts.empty()) next_waiting_ = job.id;
  }
}

bool Schedule::promise(const Candidate& job, const Where& where) {
  if (options_.backfill == Backfill::kConservative) {
    return claims_.of_kind(Claim::kPromise).size() < options_.max_reservations &&
           promises_.plan(job, where);
  }
  promises_.add(job, where);
  if (options_.backfill == Backfill::kNone) close_for(job, where);
  return false;
}

void Schedule::promise_beyond_limit(const Candidate& job) {
  promises_.add_limited(job);
  if (options_.backfill == Backfill::kNone && closed_by_ == 0) close_for(job, Where());
}

std::vector<HostSize> Schedule::sizes_open_to_promise(const ClassKey& key) {
  if (options_.backfill == Backfill::kConservative &&
      claims_.of_kind(Claim::kPromise).size() >= options_.max_reservations) {
    return {};
  }
  return promises_.open_sizes(key);
}

}  // namespace xce::sched
