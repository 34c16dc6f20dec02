#include "scheduler/policy/preempt/limit_room.h"

#include <algorithm>
#include <cstddef>
#include <tuple>
#include <utility>

#include "scheduler/policy/claims/overdue.h"
#include "scheduler/policy/limits/quotas.h"
#include "scheduler/policy/preempt/loss.h"
#include "scheduler/policy/preempt/preempt.h"

namespace xce::sched {
namespace {

// With more victims, one is spared only if the job can keep its hosts.
constexpr size_t kMostVictimsToMove = 16;

void add_leaving(const std::vector<const JobRecord*>& jobs, Absence* absent) {
  for (const JobRecord* const job : jobs) {
    if (is_leaving(*job)) absent->add(*job, /*leaves=*/true);
  }
}

// Of these jobs, the first `count` are absent afterwards.
void keep_first(const std::vector<const JobRecord*>& jobs, size_t count, Absence* absent) {
  for (size_t i = 0; i < count; ++i) absent->add(*jobs[i], /*leaves=*/true);
  for (size_t i = count; i < jobs.size(); ++i) absent->remove(*jobs[i]);
}

}  // namespace

LimitRoomMaker::Jobs LimitRoomMaker::remove_candidates(const Candidate& job, const Jobs& sharers,
                                                       Absence* absent) const {
  std::map<std::tuple<int32_t, int64_t, int64_t, JobId>, const JobRecord*> by_loss;
  for (const JobRecord* const other : sharers) {
    if (is_leaving(*other) || rights_.right_of(job, other->key) == PreemptionRights::kNone ||
        preemptible_ms(view_, *other) > view_.now_ms()) {
      continue;
    }
    const Loss loss = loss_of(view_, guarantees_, *other, view_.now_ms(), 1);
    by_loss[{loss.queue_priority, loss.harm, loss.work, ~other->id}] = other;
  }
  Jobs candidates;
  for (const auto& [loss, other] : by_loss) {
    if (!guarantees_.protected_among({other}, *job.key, /*is_part=*/true).empty()) continue;
    absent->add(*other, /*leaves=*/true);
    candidates.push_back(other);
  }
  return candidates;
}

std::optional<Proposal> LimitRoomMaker::search(const Candidate& job) {
  if (schedule_.check_limits(job)) return std::nullopt;
  RoomMaker room_maker(view_, rights_, guarantees_, &schedule_, view_.now_ms());
  bool held_back = false;
  std::optional<Proposal> way = room_maker.propose(job, schedule_.where_of(job), &held_back);
  schedule_.work() += view_.hosts().hosts().size() + kWorkOfLimits * room_maker.offers();
  return way && way->time_ms <= view_.now_ms() ? way : std::nullopt;
}

std::optional<Proposal> LimitRoomMaker::check(const Candidate& job, Proposal way) {
  schedule_.work() += kWorkOfLimits * way.hosts.hosts.size();
  if (schedule_.check_limits(job)) return std::nullopt;
  return RoomMaker(view_, rights_, guarantees_, &schedule_, view_.now_ms())
      .confirm(job, schedule_.where_of(job), std::move(way));
}

// All victims of the way are absent.
Proposal LimitRoomMaker::without_needless(const Candidate& job, Proposal way, Absence* absent) {
  for (size_t i = way.victims.size(); i-- > 0;) {
    const JobRecord& spared = *way.victims[i];
    absent->remove(spared);
    std::optional<Proposal> other = check(job, {way.hosts, {}, way.time_ms});
    if (!other && way.victims.size() <= kMostVictimsToMove) other = search(job);
    if (other && other->victims.empty()) {
      way.hosts = std::move(other->hosts);
      way.victims.erase(way.victims.begin() + static_cast<std::ptrdiff_t>(i));
    } else {
      absent->add(spared, /*leaves=*/true);
    }
  }
  return way;
}

std::optional<Proposal> LimitRoomMaker::cheapest_way(const Candidate& job, const Jobs& sharers) {
  Absence absent(&view_, &schedule_.limit_use());
  add_leaving(sharers, &absent);
  const Jobs candidates = remove_candidates(job, sharers, &absent);
  schedule_.work() += kWorkOfLimits * candidates.size();
  std::optional<Proposal> way = absent.empty() ? std::nullopt : search(job);
  if (!way) return std::nullopt;
  size_t enough = candidates.size();
  for (size_t low = 0; low < enough;) {
    const size_t middle = low + (enough - low) / 2;
    keep_first(candidates, middle, &absent);
    if (std::optional<Proposal> cheaper = search(job)) {
      way = std::move(cheaper);
      enough = middle;
    } else {
      low = middle + 1;
    }
  }
  keep_first(candidates, enough, &absent);
  way->victims.insert(way->victims.begin(), candidates.begin(),
                      candidates.begin() + static_cast<std::ptrdiff_t>(enough));
  keep_first(way->victims, way->victims.size(), &absent);
  way = without_needless(job, *std::move(way), &absent);
  way->start_ms = vacated_ms(view_.rules(), *way);
  return check(job, *std::move(way));
}

std::optional<Proposal> LimitRoomMaker::propose(const Candidate& job) {
  // The victims would also have to free the overdue job's part, to which this one has no right.
  if (is_behind_overdue_job(view_, schedule_.claims(), job)) return std::nullopt;
  const Jobs sharers = sharers_of(view_, *job.key);
  schedule_.work() += sharers.size();
  const auto may_leave = [&](const JobRecord* other) {
    return is_leaving(*other) || rights_.right_of(job, other->key) != PreemptionRights::kNone;
  };
  if (std::none_of(sharers.begin(), sharers.end(), may_leave)) return std::nullopt;
  // The promises of earlier jobs must not count on jobs that only seem to leave.
  schedule_.promises().settle();
  std::optional<Proposal> way = cheapest_way(job, sharers);
  if (!way || !guarantees_.protected_among(way->victims, *job.key, /*is_part=*/false).empty()) {
    return std::nullopt;
  }
  // The search took the victims for jobs that leave anyway.
  for (const HostSlot* const host : way->hosts.all_hosts()) {
    if (rights_.gains_gpus_by_guarantee(job, *host, view_.now_ms())) return std::nullopt;
  }
  return way;
}

std::optional<Proposal> LimitRoomMaker::confirm(const Candidate& job, const Proposal& way) {
  schedule_.promises().settle();
  Absence absent(&view_, &schedule_.limit_use());
  add_leaving(sharers_of(view_, *job.key), &absent);
  return absent.empty() ? std::nullopt : check(job, way);
}

}  // namespace xce::sched
