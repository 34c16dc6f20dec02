#include "scheduler/policy/order/ranking.h"

#include <algorithm>
#include <cmath>
#include <utility>
#include <vector>

#include "scheduler/policy/limits/idle_cluster.h"
#include "scheduler/policy/limits/quotas.h"
#include "scheduler/policy/order/backlog.h"

namespace xce::sched {
namespace {

constexpr size_t kWorkPerStanding = 16;

// Leaves out each size that covers another one.
std::vector<HostSize> smallest_of(std::vector<HostSize> sizes) {
  std::sort(sizes.begin(), sizes.end());
  std::vector<HostSize> smallest;
  for (const HostSize& size : sizes) {
    if (smallest.empty() || !size.covers(smallest.back())) smallest.push_back(size);
  }
  return smallest;
}

}  // namespace

int Standing::compare(const Standing& other) const {
  if (level() != other.level()) return level() < other.level() ? -1 : 1;
  for (size_t i = 0; i < rank.size() && i < other.rank.size(); ++i)
    if (rank[i] != other.rank[i]) return rank[i] < other.rank[i] ? -1 : 1;
  if (rank.size() != other.rank.size()) return rank.size() < other.rank.size() ? -1 : 1;
  return size == other.size ? 0 : size < other.size ? -1 : 1;
}

Ranking::Ranking(const View& view, int64_t now_ms, std::map<Member, double> charges,
                 const ClaimTable* claims)
    : view_(view),
      now_ms_(now_ms),
      tree_(view.fair_tree(now_ms)),
      charges_(std::move(charges)),
      guarantees_(view, claims) {
  for (const auto& [who, unit_s] : charges_) tree_.charge(who, unit_s);
  if (view.order().smallest_first) backlog_ms_ = backlog_ms(view, now_ms);
  if (view.order().weights.any()) sums_.emplace(view, tree_, now_ms, charges_);
}

bool Ranking::is_ranked_by_size(int64_t eligible_ms) const {
  return view_.order().smallest_first && now_ms_ - eligible_ms < backlog_ms_;
}

double Ranking::size_of(const ClassKey& key) const {
  return std::max(length_ms(key), 1.0) * std::max(view_.usage().units(key), 1.0);
}

Standing Ranking::line_standing(const Line& line) const {
  Standing standing{!line.in_reservation, 0, view_.precedence(line.queue, line.qos)};
  if (sums_) {
    standing.precedence = {standing.precedence.negated_queue_priority};
  } else if (view_.usage().fair_share().on()) {
    const auto [rank, is_new] = ranks_.try_emplace(line.member);
    if (is_new) rank->second = tree_.rank(line.member);
    standing.rank = rank->second;
  }
  return standing;
}

Standing Ranking::plain_standing(const ClassKey& key, int64_t eligible_ms) const {
  const Line line = line_of(key);
  Standing standing = line_standing(line);
  standing.negated_priority = key.negated_priority;
  if (sums_) {
    const int64_t sum = sums_->sum(line, key, eligible_ms) - key.negated_priority;
    standing.negated_priority = -std::min(sum, sums_->ceiling_of(line));
    standing.size = -static_cast<double>(sum);
  }
  if (is_ranked_by_size(eligible_ms)) standing.size = size_of(key);
  return standing;
}

Standing Ranking::standing(const ClassKey& key, JobId id, int64_t eligible_ms,
                           Entitlement* entitlement) const {
  Standing standing = plain_standing(key, eligible_ms);
  if (!view_.rules().has_guarantees()) return standing;
  const Entitlement own = guarantees_.entitlement_of(key, [&](const Guarantee& guarantee) {
    const bool is_kept = is_kept_from(guarantee, standing, key.requeued.arrival(id));
    standing.is_behind_blocker = standing.is_behind_blocker || is_kept;
    return is_kept;
  });
  standing.negated_depth = -own.depth;
  if (entitlement != nullptr) *entitlement = own;
  return standing;
}

Entitlement Ranking::entitlement_to_preempt(const ClassKey& key, JobId id,
                                            int64_t eligible_ms) const {
  const Standing plain = plain_standing(key, eligible_ms);
  return guarantees_.entitlement_of(key, [&](const Guarantee& guarantee) {
    return guarantees_.is_needed_later(guarantee, key) ||
           is_kept_from(guarantee, plain, key.requeued.arrival(id));
  });
}

bool Ranking::is_kept_from(const Guarantee& guarantee, const Standing& plain,
                           Arrival arrival) const {
  const auto& [first, of_first] = blockers_of(guarantee);
  const Blocker& blocker = first.place.second == arrival ? of_first : first;
  return blocker.key != nullptr && blocker.place < Place(plain, arrival);
}

const LineBounds& Ranking::bounds_of(const JobIndex::Heads& heads) const {
  const std::pair now(view_.hosts().changes(), view_.rules().index());
  if (heads.bounds && heads.bounds->made_at == now) return *heads.bounds;
  LineBounds& bounds = heads.bounds.emplace();
  bounds.made_at = now;
  bounds.least = bounds.most = heads.begin()->second;
  std::vector<HostSize> sizes;
  sizes.reserve(heads.size());
  for (const auto& [position, head] : heads) {
    const ClassKey& key = *head.cls->key;
    bounds.is_plain = bounds.is_plain && key.is_plain();
    if (bounds.is_plain) sizes.push_back({key.need.cpus, key.need.memory_mb});
    bounds.least.eligible_ms = std::min(bounds.least.eligible_ms, head.eligible_ms);
    bounds.least.nodes = std::min(bounds.least.nodes, head.nodes);
    bounds.least.cpus = std::min(bounds.least.cpus, head.cpus);
    bounds.most.nodes = std::max(bounds.most.nodes, head.nodes);
    bounds.most.cpus = std::max(bounds.most.cpus, head.cpus);
    if (!view_.rules().has_guarantees()) continue;
    uint64_t& least_ppm = head.gpu_ppm != 0 ? bounds.least_gpu_ppm : bounds.least_cpu_ppm;
    least_ppm = std::min(least_ppm, view_.usage().sizes().waiting_ppm(key));
  }
  if (bounds.is_plain) bounds.smallest = smallest_of(std::move(sizes));
  return bounds;
}

const Guarantees::Rooms& Ranking::first_rooms_of(NameId account) const {
  const auto [rooms, is_new] = first_rooms_.try_emplace(account);
  if (is_new) rooms->second = guarantees_.rooms_of(account);
  return rooms->second;
}

std::optional<RoughRank> Ranking::first_rough_rank(const Line& line,
                                                   const JobIndex::Heads& heads) const {
  const Guarantees::Rooms& rooms = first_rooms_of(line.member.account);
  if (rooms.levels.empty() && !sums_ && !view_.order().smallest_first) return std::nullopt;
  const LineBounds& bounds = bounds_of(heads);
  RoughRank first{-rooms.most_depth(bounds), heads.begin()->first.negated_priority};
  if (sums_) {
    Head best = view_.order().weights.favor_small ? bounds.least : bounds.most;
    best.eligible_ms = bounds.least.eligible_ms;
    const int64_t sum = sums_->sum(sums_->line_factors(line), best) - first.negated_priority;
    first.negated_priority = -std::min(sum, sums_->ceiling_of(line));
    first.size = -static_cast<double>(sum);
  } else if (first.negated_depth == 0) {
    first.arrival = heads.begin()->first.arrival;  // the first among those of its priority
  }
  return first;
}

std::vector<RoughRank> Ranking::rough_ranks(const Line& line, const JobIndex::Heads& heads) const {
  std::vector<RoughRank> all;
  all.reserve(heads.size());
  for (const auto& [position, head] : heads) {
    all.push_back({0, position.negated_priority, 0, position.arrival, head});
  }
  Guarantees::Rooms rooms = guarantees_.rooms_of(line.member.account);
  if (!rooms.levels.empty() && rooms.most_depth(bounds_of(heads)) == 0) rooms.levels.clear();
  complete(line, rooms, &all);
  return all;
}

void Ranking::update_rough_ranks(const Line& line, std::vector<RoughRank>* ranks) const {
  for (RoughRank& one : *ranks) one.negated_priority = one.head.cls->key->negated_priority;
  complete(line, guarantees_.rooms_of(line.member.account), ranks);
}

// Each rough rank comes with its job's own priority.
void Ranking::complete(const Line& line, const Guarantees::Rooms& rooms,
                       std::vector<RoughRank>* ranks) const {
  const Factors of_line = sums_ ? sums_->line_factors(line) : Factors();
  const int64_t ceiling = sums_ ? sums_->ceiling_of(line) : 0;
  for (RoughRank& one : *ranks) {
    one.negated_depth = -rooms.most_depth(one.head);
    if (sums_) {
      const int64_t sum = sums_->sum(of_line, one.head) - one.negated_priority;
      one.negated_priority = -std::min(sum, ceiling);
      one.size = -static_cast<double>(sum);
    }
    if (is_ranked_by_size(one.head.eligible_ms)) one.size = size_of(*one.head.cls->key);
  }
}

std::pair<double, int64_t> Ranking::weighting_of(const Line& line) const {
  if (!sums_) return {};
  return {sums_->line_factors(line).fair_share, sums_->ceiling_of(line)};
}

Standing Ranking::bound_of(const Line& line, const RoughRank& rank) const {
  Standing bound = line_standing(line);
  bound.negated_depth = rank.negated_depth;
  bound.negated_priority = rank.negated_priority;
  bound.size = rank.size;
  return bound;
}

// Calls each(position, head) for the overdue classes of the account and its sub-accounts.
template <typename Each>
void Ranking::each_overdue(NameId account, const Each& each) const {
  if (lines_by_account_.empty()) {
    for (const auto& [line, heads] : view_.ready().lines()) {
      lines_by_account_[line.member.account].push_back(line);
    }
  }
  const int64_t overdue_ms = now_ms_ - view_.overdue_after_ms();
  for (const auto& [own, lines] : lines_by_account_) {
    if (!guarantees_.is_within(own, account)) continue;
    for (const Line& line : lines) {
      const auto heads = view_.ready().lines().find(line);
      if (heads == view_.ready().lines().end()) continue;
      for (const auto& [position, head] : heads->second) {
        if (head.eligible_ms > overdue_ms) continue;
        ++overdue_read_;
        each(position, head);
      }
    }
  }
}

// Whether the job could run on an idle cluster. A backlog that cannot is examined only in part.
bool Ranking::could_run(const ClassKey& key) const {
  constexpr size_t kMostFutileWork = 200'000;
  if (futile_work_ > kMostFutileWork || unfit_.count(&key) != 0) return false;
  size_t work = 0;
  const bool fits = fits_idle_cluster(view_, key, view_.where(key, &work), &work);
  idle_work_ += work;
  if (fits) return true;
  futile_work_ += work;
  unfit_.insert(&key);
  return false;
}

Ranking::Blocker Ranking::find_blocker(const Guarantee& guarantee, JobId except) const {
  Blocker blocker;
  each_overdue(guarantee.account, [&](const Position& position, const Head& head) {
    const ClassKey& key = *head.cls->key;
    if (head.id == except || guarantees_.is_claimed(head.id) ||
        !guarantees_.awaits(key, guarantee)) {
      return;
    }
    Place place(plain_standing(key, head.eligible_ms), position.arrival);
    if ((blocker.key == nullptr || place < blocker.place) && could_run(key)) {
      blocker = {&key, head.id, std::move(place)};
    }
  });
  return blocker;
}

const Ranking::Blockers& Ranking::blockers_of(const Guarantee& guarantee) const {
  const auto [it, is_new] = blockers_.try_emplace(guarantee);
  Blockers& blockers = it->second;
  if (!is_new) return blockers;
  blockers.first = find_blocker(guarantee, 0);
  if (blockers.first.key != nullptr && view_.find(blockers.first.id)->queue_keys) {
    blockers.of_first = find_blocker(guarantee, blockers.first.id);
  }
  return blockers;
}

// Forgets what a decision for a job of the account, or a change of the sums, may have outdated.
void Ranking::forget_blockers(NameId account, bool has_new_order) {
  for (auto it = blockers_.begin(); it != blockers_.end();) {
    const bool exists = it->second.first.key != nullptr;
    const bool is_outdated =
        (exists && has_new_order) || guarantees_.is_within(account, it->first.account);
    if (is_outdated && exists) rise_.new_blockers.insert(it->first.account);
    it = is_outdated ? blockers_.erase(it) : std::next(it);
  }
  // Another job may be first in its class now, or have lost its claim.
  for (auto it = unclaimed_overdue_.begin(); it != unclaimed_overdue_.end();) {
    const bool is_outdated = has_new_order || guarantees_.is_within(account, it->first);
    it = is_outdated ? unclaimed_overdue_.erase(it) : std::next(it);
  }
}

Ranking::Overdue Ranking::take_overdue_before(const Candidate& job) {
  const auto [it, is_new] = unclaimed_overdue_.try_emplace(job.entitlement.account);
  std::multimap<Place, Candidate>& overdue = it->second.rest;
  const Place own(plain_standing(*job.key, job.eligible_ms), job.key->requeued.arrival(job.id));
  // A repeated or deferred turn need not be in the present order.
  Overdue before{is_new || own < it->second.taken_until};
  it->second.taken_until = own;
  if (before.is_complete) {
    overdue.clear();
    each_overdue(job.entitlement.account, [&](const Position& position, const Head& head) {
      Candidate other{head.id, head.cls->key, kBeforeAll, {}, head.eligible_ms};
      standing(*other.key, head.id, head.eligible_ms, &other.entitlement);
      if (other.entitlement.depth >= job.entitlement.depth) return;
      overdue.emplace(Place(plain_standing(*other.key, head.eligible_ms), position.arrival), other);
    });
  }
  for (; !overdue.empty() && overdue.begin()->first < own; overdue.erase(overdue.begin())) {
    before.jobs.emplace_back(overdue.begin()->second).turn = job.turn;
  }
  return before;
}

Factors Ranking::factors(const ClassKey& key, JobId id) const {
  return sums_ ? sums_->factors(line_of(key), key, view_.find(id)->eligible_ms) : Factors();
}

double Ranking::length_ms(const ClassKey& key) const {
  if (!view_.order().smallest_first) return static_cast<double>(view_.duration_ms(key));
  return view_.usage().run_times().expected_ms(key.user, view_.time_limit_s(key));
}

void Ranking::note_release() {
  if (!view_.rules().has_guarantees()) return;
  blockers_.clear();
  unclaimed_overdue_.clear();
  first_rooms_ = decltype(first_rooms_)();
  unfit_.clear();
  rise_.has_new_room = true;
}

Ranking::Rise Ranking::take_rise() {
  if (!std::exchange(has_started_, false)) return std::exchange(rise_, {});
  if (const std::optional<int64_t> rise = sums_ ? sums_->find_ceilings_again() : std::nullopt) {
    rise_.priority = std::max(rise_.priority, *rise);
    forget_blockers(0, /*has_new_order=*/true);
  }
  // A job of another account can use up a limit that a blocker needs.
  std::vector<NameId> limited;
  const auto is_refused = [this](const Blocker& blocker) {
    return blocker.key != nullptr && is_under_limits(view_, *blocker.key) &&
           !could_run(*blocker.key);
  };
  for (const auto& [guarantee, blockers] : blockers_) {
    if (is_refused(blockers.first) || is_refused(blockers.of_first)) {
      limited.push_back(guarantee.account);
    }
  }
  for (const NameId account : limited) forget_blockers(account, /*has_new_order=*/false);
  return std::exchange(rise_, {});
}

size_t Ranking::work() const {
  return overdue_read_ + idle_work_ / kWorkPerStanding + (sums_ ? sums_->work() : 0);
}

void Ranking::charge(const ClassKey& key, const std::vector<Alloc>& allocs) {
  has_started_ = true;
  forget_blockers(key.account,
                  view_.usage().fair_share().on() && view_.order().weights.fair_share != 0);
  if (!view_.usage().fair_share().on()) return;
  const Member who{key.user, key.account};
  const std::vector<Alloc> footprint = footprint_of(allocs, key.exclusivity(), view_.hosts());
  const double unit_s =
      std::ceil(double{kChargeAtStartS} * view_.usage().units(key.queue, footprint));
  tree_.charge(who, unit_s);
  charges_[who] += unit_s;
  if (!ranks_.empty()) ranks_ = decltype(ranks_)();  // clear() would visit every bucket again
  if (sums_) rise_.priority += sums_->rank_again(who);
}

}  // namespace xce::sched
