// Slurm's multifactor priority (view/order_settings.h). PURE. Built for each walk.
#ifndef XCE_SCHEDULER_POLICY_ORDER_WEIGHTS_H_
#define XCE_SCHEDULER_POLICY_ORDER_WEIGHTS_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "scheduler/policy/view/view.h"

namespace xce::sched {

// The factors of a weighted priority, each from 0 to 1.
struct Factors {
  double age = 0, size = 0, fair_share = 0, qos = 0, queue = 0;
};

// The users in each account, in the order of fair share.
class FairShareOrder {
 public:
  // The tree must outlive it. `charges` are those that it has had.
  FairShareOrder(const View& view, const FairTree& tree, int64_t now_ms,
                 const std::map<Member, double>& charges = {});

  // 1 for the first, and less, but above 0, for those who have used more for their shares.
  double factor_of(const Member& who) const;
  std::map<Member, double> factors() const;
  // The tree has charged this member. Returns the most by which a factor has risen.
  double rank_again(const Member& who);
  size_t work() const { return work_; }  // of rank_again(), in ranks computed

 private:
  struct Ranked {
    Member who;
    Member top;  // its highest level in the tree: only charges below that change its rank
    FairTree::Rank rank;
    size_t place = 0;  // the number of members with a smaller rank
  };

  static bool is_before(const Ranked* a, const Ranked* b) { return a->rank < b->rank; }
  // Returns the most places that a member has gained.
  size_t assign_places();

  const FairTree& tree_;
  std::map<Member, Ranked> members_;
  std::vector<Ranked*> sorted_;
  size_t work_ = 0;
};

// The factor of each user in each account. Without fair share all have 1.
std::map<Member, double> fair_shares(const View& view, int64_t now_ms);

class WeightedSums {
 public:
  // The view and the tree must outlive it.
  WeightedSums(const View& view, const FairTree& tree, int64_t now_ms,
               const std::map<Member, double>& charges);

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
  // The tree has charged this member. No sum has risen by more than the result.
  int64_t rank_again(const Member& who);
  // Reads the waiting jobs that may preempt, after they or their sums have changed. Returns the
  // most by which a ceiling has risen, or nothing if none has changed.
  std::optional<int64_t> find_ceilings_again();
  size_t work() const { return fair_shares_.work() + work_; }  // of those two

 private:
  Factors with_job(Factors factors, uint64_t nodes, uint64_t cpus, int64_t eligible_ms) const;
  int64_t sum_of(const Factors& factors) const;
  size_t find_ceilings();  // returns the number of lines and classes that it has read

  const View& view_;
  const PriorityWeights& weights_;
  const int64_t now_ms_;
  FairShareOrder fair_shares_;
  double all_cpus_ = 0, all_hosts_ = 0, top_qos_priority_ = 0, top_queue_factor_ = 0;
  std::map<std::pair<int64_t, NameId>, int64_t> ceilings_;  // by the queue's priority, and QOS
  size_t work_ = 0;
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_ORDER_WEIGHTS_H_
