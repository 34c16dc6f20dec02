#include "scheduler/policy/round/weights.h"

#include <algorithm>
#include <tuple>

namespace xce::sched {
namespace {

// With more users, a charge leaves the places of the account's other users approximate.
constexpr size_t kMostUsersRankedAgain = 256;

double part_of(double amount, double whole) {
  return whole > 0 ? std::clamp(amount / whole, 0.0, 1.0) : 0;
}

}  // namespace

// Everybody counts who has shares, has used anything or waits.
FairShareOrder::FairShareOrder(const View& view, const FairTree& tree, int64_t now_ms)
    : tree_(tree) {
  view.rules().accounts().each([&](const Member& who, const Association&) {
    if (who.user != 0) ranks_.try_emplace(ranks_.end(), who);
  });
  view.usage().fair_share().each(now_ms,
                                 [&](const Member& who, double) { ranks_.try_emplace(who); });
  for (const auto& [line, heads] : view.ready().lines()) ranks_.try_emplace(line.member);
  rank_all();
}

void FairShareOrder::rank_all() {
  sorted_.clear();
  sorted_.reserve(ranks_.size());
  for (auto& [who, rank] : ranks_) sorted_.push_back(rank = tree_.rank(who));
  std::sort(sorted_.begin(), sorted_.end());
}

double FairShareOrder::factor_of(const Member& who) const {
  const auto known = ranks_.find(who);
  if (known == ranks_.end()) return 1;
  // A charge also moves the other users of the account.
  const auto place = std::lower_bound(sorted_.begin(), sorted_.end(),
                                      is_charged_ ? tree_.rank(who) : known->second);
  return static_cast<double>(std::max<std::ptrdiff_t>(sorted_.end() - place, 1)) /
         static_cast<double>(sorted_.size());
}

std::map<Member, double> FairShareOrder::factors() const {
  std::map<Member, double> all;
  for (const auto& [who, rank] : ranks_) all.emplace_hint(all.end(), who, factor_of(who));
  return all;
}

void FairShareOrder::rank_again(const Member& who) {
  const auto known = ranks_.find(who);
  if (known == ranks_.end()) return;
  if (ranks_.size() <= kMostUsersRankedAgain) return rank_all();
  is_charged_ = true;
  const auto old = std::lower_bound(sorted_.begin(), sorted_.end(), known->second);
  *old = known->second = tree_.rank(who);
  std::rotate(old, old + 1, std::lower_bound(old + 1, sorted_.end(), *old));
}

std::map<Member, double> fair_shares(const View& view, int64_t now_ms) {
  const FairTree tree = view.fair_tree(now_ms);
  return FairShareOrder(view, tree, now_ms).factors();
}

WeightedSums::WeightedSums(const View& view, const FairTree& tree, int64_t now_ms)
    : view_(view),
      weights_(view.order().weights),
      now_ms_(now_ms),
      fair_shares_(view, tree, now_ms) {
  for (const auto& [name, host] : view.hosts().hosts()) {
    all_cpus_ += host.joined ? host.total.cpus : 0;
    all_hosts_ += host.joined ? 1 : 0;
  }
  for (const auto& [id, qos] : view.rules().all_qos())
    top_qos_priority_ = std::max<double>(top_qos_priority_, qos->priority);
  for (const auto& [id, record] : view.queues())
    top_queue_factor_ = std::max<double>(top_queue_factor_, record.queue.priority_factor);
  find_ceilings();
}

void WeightedSums::find_ceilings() {
  ceilings_.clear();
  if (!view_.rules().has_preempting_qos()) return;
  // The longest chains of preemptions come first, so that each QOS has its own ceiling by then.
  std::map<std::tuple<int64_t, int64_t, NameId>, int64_t> lowest;
  for (const auto& [line, heads] : view_.ready().lines()) {
    const Precedence precedence = view_.precedence(line.queue, line.qos);
    if (precedence.negated_qos_height == 0) continue;
    const Factors of_line = line_factors(line);
    const std::tuple key(precedence.negated_qos_height, precedence.negated_queue_priority,
                         line.qos);
    int64_t& least = lowest.try_emplace(key, INT64_MAX).first->second;
    // Users can lower their own priorities, which must not lower those of others.
    for (const auto& [position, head] : heads)
      least =
          std::min(least, sum(of_line, head) + std::max<int64_t>(-position.negated_priority, 0));
  }
  for (const auto& [key, least] : lowest) {
    const auto [height, queue, qos] = key;
    const auto own = ceilings_.find({queue, qos});
    const int64_t below = std::min(least, own == ceilings_.end() ? INT64_MAX : own->second) - 1;
    for (const NameId victim : view_.rules().victims_of(qos)) {
      int64_t& ceiling = ceilings_.try_emplace({queue, victim}, below).first->second;
      ceiling = std::min(ceiling, below);
    }
  }
}

int64_t WeightedSums::ceiling_of(const Line& line) const {
  if (ceilings_.empty()) return INT64_MAX;
  const auto found =
      ceilings_.find({view_.precedence(line.queue, 0).negated_queue_priority, line.qos});
  return found == ceilings_.end() ? INT64_MAX : found->second;
}

Factors WeightedSums::line_factors(const Line& line) const {
  Factors factors;
  factors.fair_share = fair_shares_.factor_of(line.member);
  if (const Qos* const qos = view_.rules().qos(line.qos))
    factors.qos = part_of(qos->priority, top_qos_priority_);
  if (const Queue* const queue = view_.queue(line.queue))
    factors.queue = part_of(queue->priority_factor, top_queue_factor_);
  return factors;
}

Factors WeightedSums::with_job(Factors factors, uint64_t nodes, uint64_t cpus,
                               int64_t eligible_ms) const {
  factors.age = part_of(static_cast<double>(now_ms_ - eligible_ms),
                        std::max(static_cast<double>(weights_.max_age_s) * 1000, 1.0));
  factors.size = (part_of(static_cast<double>(nodes), all_hosts_) +
                  part_of(static_cast<double>(cpus), all_cpus_)) /
                 2;
  if (weights_.favor_small) factors.size = 1 - factors.size;
  return factors;
}

int64_t WeightedSums::sum_of(const Factors& job) const {
  return static_cast<int64_t>(weights_.age * job.age + weights_.size * job.size +
                              weights_.fair_share * job.fair_share + weights_.qos * job.qos +
                              weights_.queue * job.queue);
}

Factors WeightedSums::factors(const Line& line, const ClassKey& key, int64_t eligible_ms) const {
  return with_job(line_factors(line), key.nodes, key.cpus(), eligible_ms);
}

int64_t WeightedSums::sum(const Line& line, const ClassKey& key, int64_t eligible_ms) const {
  return sum_of(factors(line, key, eligible_ms));
}

}  // namespace xce::sched
