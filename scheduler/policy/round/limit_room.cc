#include "scheduler/policy/round/limit_room.h"

#include <algorithm>
#include <cstddef>
#include <tuple>
#include <utility>

#include "scheduler/policy/round/loss.h"
#include "scheduler/policy/round/preempt.h"
#include "scheduler/policy/round/quotas.h"

namespace xce::sched {
namespace {

// With more victims, one is spared only if the job can keep its hosts.
constexpr size_t kMostVictimsToMove = 16;

bool has_lower_id(const JobRecord* a, const JobRecord* b) { return a->id < b->id; }

}  // namespace

// Running jobs that are leaving their hosts and count against no limit, for as long as it lives.
class LimitRoomMaker::Absence {
 public:
  // Begins with those of the jobs that are stopping.
  Absence(View* view, const Jobs& jobs) : view_(*view) {
    for (const JobRecord* const job : jobs) {
      if (is_leaving(*job)) add(*job);
    }
  }
  Absence(const Absence&) = delete;
  Absence& operator=(const Absence&) = delete;
  ~Absence() {
    while (!is_evicted_.empty()) remove(*view_.find(is_evicted_.begin()->first));
  }

  bool empty() const { return is_evicted_.empty(); }

  void add(const JobRecord& job) {
    const auto [entry, is_new] = is_evicted_.emplace(job.id, !is_leaving(job));
    if (!is_new) return;
    if (entry->second) view_.evict_locally(job.id, view_.now_ms());
    view_.usage().count(job, -1);
  }

  void remove(const JobRecord& job) {
    const auto entry = is_evicted_.extract(job.id);
    if (!entry) return;
    view_.usage().count(job, 1);
    if (entry.mapped()) view_.undo_eviction(job.id, job.attempt);
  }

  // Of these jobs, the first `count` are absent afterwards.
  void keep_first(const Jobs& jobs, size_t count) {
    for (size_t i = 0; i < count; ++i) add(*jobs[i]);
    for (size_t i = count; i < jobs.size(); ++i) remove(*jobs[i]);
  }

 private:
  View& view_;
  std::map<JobId, bool> is_evicted_;  // by this object
};

LimitRoomMaker::Jobs LimitRoomMaker::sharers_of(const ClassKey& key) {
  if (!running_) {
    std::map<Holder, Jobs>& running = running_.emplace();
    for (const auto& [name, host] : view_.hosts().hosts()) {
      for (const auto& [id, hold] : host.holds) {
        const JobRecord* const job = hold.job;
        if (job == nullptr || job->held().empty() || job->held().front().host != name) continue;
        view_.each_holder(job->key, [&](const Holder& holder, const Quota& quota) {
          if (is_limited(view_, holder, quota)) running[holder].push_back(job);
        });
      }
    }
  }
  Jobs sharers;
  view_.each_holder(key, [&sharers, &running = *running_](const Holder& holder, const Quota&) {
    sharers.insert(sharers.end(), running[holder].begin(), running[holder].end());
  });
  schedule_.looks() += sharers.size();
  std::sort(sharers.begin(), sharers.end(), has_lower_id);
  sharers.erase(std::unique(sharers.begin(), sharers.end()), sharers.end());
  return sharers;
}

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
    absent->add(*other);
    candidates.push_back(other);
  }
  return candidates;
}

std::optional<Proposal> LimitRoomMaker::search(const Candidate& job) {
  if (schedule_.check_limits(job)) return std::nullopt;
  RoomMaker room_maker(view_, rights_, guarantees_, &schedule_, view_.now_ms());
  bool held_back = false;
  std::optional<Proposal> way = room_maker.propose(job, schedule_.where_of(job), &held_back);
  schedule_.looks() += view_.hosts().hosts().size() + kLooksOfLimits * room_maker.offers();
  return way && way->time_ms <= view_.now_ms() ? way : std::nullopt;
}

std::optional<Proposal> LimitRoomMaker::check(const Candidate& job, Proposal way) {
  schedule_.looks() += kLooksOfLimits * way.hosts.hosts.size();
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
      absent->add(spared);
    }
  }
  return way;
}

std::optional<Proposal> LimitRoomMaker::cheapest_way(const Candidate& job, const Jobs& sharers) {
  Absence absent(&view_, sharers);
  const Jobs candidates = remove_candidates(job, sharers, &absent);
  schedule_.looks() += kLooksOfLimits * candidates.size();
  std::optional<Proposal> way = absent.empty() ? std::nullopt : search(job);
  if (!way) return std::nullopt;
  size_t enough = candidates.size();
  for (size_t low = 0; low < enough;) {
    const size_t middle = low + (enough - low) / 2;
    absent.keep_first(candidates, middle);
    if (std::optional<Proposal> cheaper = search(job)) {
      way = std::move(cheaper);
      enough = middle;
    } else {
      low = middle + 1;
    }
  }
  absent.keep_first(candidates, enough);
  way->victims.insert(way->victims.begin(), candidates.begin(),
                      candidates.begin() + static_cast<std::ptrdiff_t>(enough));
  absent.keep_first(way->victims, way->victims.size());
  return check(job, without_needless(job, *std::move(way), &absent));
}

std::optional<Proposal> LimitRoomMaker::propose(const Candidate& job) {
  // The victims would also have to free the overdue job's part, to which this one has no right.
  if (!view_.order().preempt_for_limits || schedule_.kept_quotas().is_behind_overdue_job(job)) {
    return std::nullopt;
  }
  const Jobs sharers = sharers_of(*job.key);
  // The promises of earlier jobs must not count on jobs that only seem to leave.
  if (sharers.empty() || !schedule_.settle_promises()) return std::nullopt;
  std::optional<Proposal> way = cheapest_way(job, sharers);
  if (way && !guarantees_.protected_among(way->victims, *job.key, /*is_part=*/false).empty()) {
    return std::nullopt;
  }
  // The search took the victims for jobs that leave anyway.
  const auto gains_gpus = [&](const HostSlot* host) {
    return rights_.gains_gpus_by_guarantee(job, *host, view_.now_ms());
  };
  if (way && (std::any_of(way->hosts.vacated.begin(), way->hosts.vacated.end(), gains_gpus) ||
              std::any_of(way->hosts.hosts.begin(), way->hosts.hosts.end(),
                          [&](const Share& share) { return gains_gpus(share.host); }))) {
    return std::nullopt;
  }
  return way;
}

std::optional<Proposal> LimitRoomMaker::recall(const Candidate& job, const KeptClaims& kept) {
  bool all = true;
  const Selection hosts = hosts_of(view_, *job.key, kept.room, &all);
  return all && kept.time_ms <= view_.now_ms() ? confirm(job, hosts) : std::nullopt;
}

std::optional<Proposal> LimitRoomMaker::confirm(const Candidate& job, const Selection& hosts) {
  if (!view_.order().preempt_for_limits || !schedule_.settle_promises()) return std::nullopt;
  const Absence absent(&view_, sharers_of(*job.key));
  return absent.empty() ? std::nullopt : check(job, {hosts, {}, view_.now_ms()});
}

}  // namespace xce::sched
