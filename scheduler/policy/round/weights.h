// Slurm's multifactor priority (view/order_settings.h). PURE. Built for each walk.
#ifndef XCE_SCHEDULER_POLICY_ROUND_WEIGHTS_H_
#define XCE_SCHEDULER_POLICY_ROUND_WEIGHTS_H_

#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "scheduler/policy/view/view.h"

namespace xce::sched {

// The factors of a weighted priority, each from 0 to 1.
struct Factors {
  double age = 0, size = 0, fair_share = 0, qos = 0, queue = 0;
};

// The users in each account, in the order of fair share.
class FairShareOrder {
 public:
  // The tree must outlive it.
  FairShareOrder(const View& view, const FairTree& tree, int64_t now_ms);

  // 1 for the first, and less, but above 0, for those who have used more for their shares.
  double factor_of(const Member& who) const;
  std::map<Member, double> factors() const;
  // The tree has charged this member.
  void rank_again(const Member& who);

 private:
  void rank_all();

  const FairTree& tree_;
  absl::btree_map<Member, FairTree::Rank> ranks_;
  std::vector<FairTree::Rank> sorted_;
  bool is_charged_ = false;
};

// The factor of each user in each account. Without fair share all have 1.
std::map<Member, double> fair_shares(const View& view, int64_t now_ms);

class WeightedSums {
 public:
  // The view and the tree must outlive it.
  WeightedSums(const View& view, const FairTree& tree, int64_t now_ms);

  Factors factors(const Line& line, const ClassKey& key, int64_t eligible_ms) const;
  // Without the job's own priority.
  int64_t sum(const Line& line, const ClassKey& key, int64_t eligible_ms) const;
  Factors line_factors(const Line& line) const;
  int64_t sum(const Factors& of_line, const Head& head) const {
    return sum_of(with_job(of_line, head.nodes, head.cpus, head.eligible_ms));
  }
  // A job stays behind the waiting jobs that may preempt it, or it would take their room. This is
  // the highest priority with which it does.
  int64_t ceiling_of(const Line& line) const;
  void rank_again(const Member& who) { fair_shares_.rank_again(who); }
  // Reads the waiting jobs that may preempt. Call it again after they or their sums have changed.
  void find_ceilings();

 private:
  Factors with_job(Factors factors, uint64_t nodes, uint64_t cpus, int64_t eligible_ms) const;
  int64_t sum_of(const Factors& factors) const;

  const View& view_;
  const PriorityWeights& weights_;
  const int64_t now_ms_;
  FairShareOrder fair_shares_;
  double all_cpus_ = 0, all_hosts_ = 0, top_qos_priority_ = 0, top_queue_factor_ = 0;
  std::map<std::pair<int64_t, NameId>, int64_t> ceilings_;  // by the queue's priority, and QOS
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_ROUND_WEIGHTS_H_
