#include "scheduler/policy/order/weights.h"

#include <algorithm>
#include <tuple>

namespace xce::sched {
namespace {

// Exceeds the difference between any two priorities.
constexpr int64_t kAllPriorities = int64_t{1} << 36;
// Computing a rank costs as much as reading this number of members, lines or classes.
constexpr size_t kReadsPerRank = 16;

Member top_level_of(const Accounts& accounts, const Member& who) {
  if (accounts.empty()) return {who.user, 0};
  Member top = who;
  accounts.each_up(who, [&top](const Member& each, const Association* association) {
    if (association == nullptr || !association->parent_shares) top = each;
  });
  return top;
}

double part_of(double amount, double whole) {
  return whole > 0 ? std::clamp(amount / whole, 0.0, 1.0) : 0;
}

}  // namespace

// Everybody counts who has shares, has used anything or waits.
FairShareOrder::FairShareOrder(const View& view, const FairTree& tree, int64_t now_ms,
                               const std::map<Member, double>& charges)
    : tree_(tree) {
  view.rules().accounts().each([&](const Member& who, const Association&) {
    if (who.user != 0) members_.try_emplace(members_.end(), who);
  });
  view.usage().fair_share().each(now_ms,
                                 [&](const Member& who, double) { members_.try_emplace(who); });
  for (const auto& [line, heads] : view.ready().lines()) members_.try_emplace(line.member);
  for (const auto& [who, unit_s] : charges) members_.try_emplace(who);
  sorted_.reserve(members_.size());
  for (auto& [who, member] : members_) {
    member = {who, top_level_of(view.rules().accounts(), who), tree.rank(who)};
    sorted_.push_back(&member);
  }
  std::sort(sorted_.begin(), sorted_.end(), is_before);
  assign_places();
}

size_t FairShareOrder::assign_places() {
  size_t most_gained = 0, place = 0;
  for (size_t i = 0; i < sorted_.size(); ++i) {
    Ranked& member = *sorted_[i];
    if (member.rank != sorted_[place]->rank) place = i;
    most_gained = std::max(most_gained, member.place - std::min(member.place, place));
    member.place = place;
  }
  return most_gained;
}

double FairShareOrder::factor_of(const Member& who) const {
  const auto known = members_.find(who);
  if (known == members_.end()) return 1;
  return static_cast<double>(sorted_.size() - known->second.place) /
         static_cast<double>(sorted_.size());
}

std::map<Member, double> FairShareOrder::factors() const {
  std::map<Member, double> all;
  for (const auto& [who, member] : members_) all.emplace_hint(all.end(), who, factor_of(who));
  return all;
}

double FairShareOrder::rank_again(const Member& who) {
  const auto known = members_.find(who);
  if (known == members_.end()) return 0;
  const auto stays = [top = known->second.top](const Ranked* one) { return !(one->top == top); };
  const auto moved = std::stable_partition(sorted_.begin(), sorted_.end(), stays);
  std::for_each(moved, sorted_.end(), [this](Ranked* one) { one->rank = tree_.rank(one->who); });
  work_ += static_cast<size_t>(sorted_.end() - moved) + sorted_.size() / kReadsPerRank;
  std::sort(moved, sorted_.end(), is_before);
  std::inplace_merge(sorted_.begin(), moved, sorted_.end(), is_before);
  return static_cast<double>(assign_places()) / static_cast<double>(sorted_.size());
}

std::map<Member, double> fair_shares(const View& view, int64_t now_ms) {
  const FairTree tree = view.fair_tree(now_ms);
  return FairShareOrder(view, tree, now_ms).factors();
}

WeightedSums::WeightedSums(const View& view, const FairTree& tree, int64_t now_ms,
                           const std::map<Member, double>& charges)
    : view_(view),
      weights_(view.order().weights),
      now_ms_(now_ms),
      fair_shares_(view, tree, now_ms, charges) {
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

int64_t WeightedSums::rank_again(const Member& who) {
  if (weights_.fair_share == 0) return 0;
  const double rise = weights_.fair_share * fair_shares_.rank_again(who);
  return rise == 0 ? 0 : static_cast<int64_t>(rise) + 1;  // sums are rounded down
}

std::optional<int64_t> WeightedSums::find_ceilings_again() {
  // No further job begins to wait during a walk.
  if (ceilings_.empty()) return std::nullopt;
  const auto before = std::exchange(ceilings_, {});
  work_ += find_ceilings() / kReadsPerRank;
  if (ceilings_ == before) return std::nullopt;
  int64_t rise = 0;
  for (const auto& [key, old] : before) {
    const auto now = ceilings_.find(key);
    rise = std::max(rise, now == ceilings_.end() ? kAllPriorities : now->second - old);
  }
  return rise;
}

size_t WeightedSums::find_ceilings() {
  if (!view_.rules().has_preempting_qos()) return 0;
  size_t reads = view_.ready().lines().size();
  // The longest chains of preemptions come first, so that each QOS has its own ceiling by then.
  std::map<std::tuple<int64_t, int64_t, NameId>, int64_t> lowest;
  for (const auto& [line, heads] : view_.ready().lines()) {
    const Precedence precedence = view_.precedence(line.queue, line.qos);
    if (precedence.negated_qos_height == 0) continue;
    reads += heads.size();
    const Factors of_line = line_factors(line);
    const std::tuple key(precedence.negated_qos_height, precedence.negated_queue_priority,
                         line.qos);
    int64_t& least = lowest.try_emplace(key, INT64_MAX).first->second;
    // Users can lower their own priorities, which must not lower those of others.
    for (const auto& [position, head] : heads) {
      Head youngest = head;
      // By ClassKey::late_s, the IDs of a class are in the order of their ages, to a second.
      if (weights_.age != 0) youngest.eligible_ms = head.cls->waiting.rbegin()->second.eligible_ms;
      least = std::min(least,
                       sum(of_line, youngest) + std::max<int64_t>(-position.negated_priority, 0));
    }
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
  return reads;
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
