#include "scheduler/policy/claims/later_room.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>

#include "scheduler/policy/claims/freed_cards.h"
#include "scheduler/policy/claims/schedule.h"
#include "scheduler/policy/limits/idle_cluster.h"
#include "scheduler/policy/placement/first_slot.h"

namespace xce::sched {
namespace {

// A job whose start is unknown lets jobs pass that end within this time. They delay it by no more
// than that, after the last job without a time limit has left.
constexpr int64_t kUndatedHorizonMs = 3'600'000;

// When the running jobs leave the job room, or now if one of them has no time limit. Its start can
// still be unknown, behind the claim of a job without a time limit.
int64_t timed_room_ms(const Selection& hosts, const Demand& asks, int64_t now_ms) {
  int64_t time_ms = now_ms;
  for (const auto& [host, need] : needs_on(hosts, asks)) {
    const auto is_timed = [](const auto& entry) { return entry.second.ends_ms != 0; };
    if (!std::all_of(host->holds.begin(), host->holds.end(), is_timed)) return now_ms;
    time_ms = std::max(time_ms, soonest_on(*host, need, now_ms));
  }
  return time_ms;
}

// A job that fits no gap of a repeating reservation must not keep the rest of that rack idle.
Where in_racks_with_gaps(const HostPool& pool, const Demand& asks, const Where& where,
                         int64_t now_ms, int64_t duration_ms) {
  if (!asks.racks.exclusive) return where;
  const Need vacancy = asks.vacancy();
  std::set<uint32_t> closed;
  for (const auto& [name, host] : pool.hosts()) {
    if (host.usable() && !has_gap(host, vacancy, now_ms, duration_ms)) closed.insert(host.rack);
  }
  if (closed.empty()) return where;
  return where.only([closed](const HostSlot& host) { return closed.count(host.rack) == 0; });
}

}  // namespace

Proposal LaterRoom::search(const Candidate& job, const Demand& asks, const Where& allowed,
                           int64_t from_ms) {
  const int64_t duration_ms = view_.duration_ms(*job.key);
  const Where where = in_racks_with_gaps(view_.hosts(), asks, allowed, now_ms_, duration_ms);
  const ClaimTable& claims = schedule_.claims();
  const auto undated = [this](const Selection& hosts, int64_t drains_ms) {
    return Proposal{hosts, {}, std::max(drains_ms, now_ms_ + kUndatedHorizonMs), kNever};
  };
  if (!plans_many_ && from_ms == now_ms_) {
    const Timeline::Slot slot = first_slot(claims.future_for(job), asks, where, duration_ms);
    if (slot.starts_ms != kNever) return {slot, {}, slot.starts_ms, slot.starts_ms};
    return undated(slot, std::max(unreserved_ms(slot, asks, now_ms_, duration_ms),
                                  timed_room_ms(slot, asks, now_ms_)));
  }
  // A job's own claims are not in its way.
  std::optional<Timeline> own;
  std::optional<Timeline>& plan = plans_many_ && !claims.has(job.id) ? plan_ : own;
  if (!plan) plan.emplace(claims.future_for(job));
  Timeline::Slot slot = plan->find(asks, where, duration_ms, from_ms);
  if (slot.starts_ms != kNever || from_ms != now_ms_) {
    return {slot, {}, slot.starts_ms, slot.starts_ms};
  }
  slot = plan->hosts_to_drain(asks, where, duration_ms);
  return undated(slot, slot.starts_ms);
}

LaterRoom::Answer LaterRoom::check(const Candidate& job, const Where& where, Proposal way) {
  if (way.hosts.hosts.empty()) return {{}, {Refusal::kHosts}};
  const auto select = [&](const Where& allowed, const RoomPermits& permits) {
    const auto accepts = [&](const HostSlot& host, const Need& need) {
      return permits(host, need, {});
    };
    return is_permitted(*job.key, way.hosts, allowed, accepts) ? way.hosts : Selection();
  };
  const bool is_dated = way.start_ms != kNever;
  Fit fit = schedule_.fit(
      job, where, {select, way.time_ms, way.time_ms, is_dated ? Source::kEnds : Source::kUnknown});
  if (fit.refusal) return {{}, std::move(fit.refusal)};
  way.hosts = std::move(fit.selection);
  const int64_t until_ms = later(way.start_ms, view_.duration_ms(*job.key));
  if (is_dated &&
      !are_freed_cards_covered(view_, *job.key, way.hosts.hosts,
                               {schedule_.claims(), job.id, way.time_ms, until_ms, {}}, {})) {
    return {{}, {Refusal::kLimit}};
  }
  return {std::move(way), {}};
}

LaterRoom::Answer LaterRoom::first_way(const Candidate& job, const Demand& asks,
                                       const Where& where) {
  int64_t from_ms = std::max(now_ms_, job.not_before_ms);
  Answer answer = check(job, where, search(job, asks, where, from_ms));
  // An earlier job needs the same limit until then.
  while (answer.refusal.rule == Refusal::kKeptLimit && answer.refusal.time_ms > from_ms) {
    from_ms = answer.refusal.time_ms;
    Proposal way = search(job, asks, where, from_ms);
    if (way.hosts.hosts.empty()) break;
    answer = check(job, where, std::move(way));
  }
  return answer;
}

// The limits do not cover the room that is free first, but may cover other cards or hosts.
LaterRoom::Answer LaterRoom::within_limits(const Candidate& job, const Where& where,
                                           Answer refused) {
  const ClassKey& key = *job.key;
  Answer best = std::move(refused);
  const auto consider = [&best](Answer other) {
    if (!other.refusal && (best.refusal || other.way.start_ms < best.way.start_ms)) {
      best = std::move(other);
    }
  };
  for (const GpuChoice* const choice : where.gpu_choices(key)) {
    consider(first_way(job, key.with_gpu_choice(*choice), where.with_gpu_choice(key, choice)));
  }
  const std::vector<const HostSlot*> all =
      hosts_if_idle(view_, key, where, &schedule_.work()).all_hosts();
  const std::set<const HostSlot*> covered(all.begin(), all.end());
  const auto is_covered = [&covered](const HostSlot& host) { return covered.count(&host) != 0; };
  if (!covered.empty()) consider(first_way(job, key, where.only(is_covered)));
  return best;
}

LaterRoom::Answer LaterRoom::propose(const Candidate& job, const Where& where) {
  // A job that spreads starts as soon as its limits cover any hosts (spread_on_free_hosts()), so it
  // claims the fewest.
  const Shape* const shape = job.key->shape();
  if (shape != nullptr && shape->spread && shape->tasks != 0 && where.allowance() != nullptr) {
    const Where packed = where.with_most_hosts(view_.where(*job.key).most_hosts()).packed();
    if (Answer answer = first_way(job, *job.key, packed); !answer.refusal) return answer;
  }
  Answer answer = first_way(job, *job.key, where);
  if (answer.refusal.rule != Refusal::kLimit) return answer;
  return within_limits(job, where, std::move(answer));
}

void LaterRoom::note(const Candidate& job, const Proposal& way) {
  if (schedule_.claims().has(job.id)) plan_.reset();  // a start ends the job's claims
  if (!plan_) return;
  const Timeline::Slot slot{way.hosts, way.time_ms};
  if (way.start_ms == kNever) return plan_->drain(slot, *job.key);
  plan_->reserve(slot, *job.key, later(way.start_ms - way.time_ms, view_.duration_ms(*job.key)));
}

}  // namespace xce::sched
