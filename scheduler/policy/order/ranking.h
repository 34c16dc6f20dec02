// The order of waiting jobs. PURE. Built for each walk.
//
// Jobs that name a reservation go first, because they can run nowhere else, and then those within a
// guarantee. Then come the priorities of the queue, the QOS and the job, fair share, the expected
// size if OrderSettings::smallest_first, and the order of arrival. With priority weights, one
// weighted sum replaces the priorities of QOS and job, and fair share.
#ifndef XCE_SCHEDULER_POLICY_ORDER_RANKING_H_
#define XCE_SCHEDULER_POLICY_ORDER_RANKING_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "scheduler/policy/claims/candidate.h"
#include "scheduler/policy/order/guarantees.h"
#include "scheduler/policy/order/weights.h"
#include "scheduler/policy/shares/lookup_map.h"
#include "scheduler/policy/view/view.h"

namespace xce::sched {

// All that orders jobs before their arrival does. The smaller one goes first.
struct Standing {
  bool outside_reservations = true;
  int negated_depth = 0;
  Precedence precedence;
  int64_t negated_priority = 0;
  FairTree::Rank rank;
  double size = 0;
  bool is_behind_blocker = false;  // of a guarantee that would cover it; this is not compared

  // The part that administrators and users set.
  auto level() const {
    return std::tuple_cat(std::tie(outside_reservations, negated_depth), precedence.tied(),
                          std::tie(negated_priority));
  }
  // Negative if this one goes first. A round does little else as often.
  int compare(const Standing& other) const;
  friend bool operator<(const Standing& a, const Standing& b) { return a.compare(b) < 0; }
};

// What orders the classes of one line, as far as their heads tell it.
struct RoughRank {
  int negated_depth = 0;
  int64_t negated_priority = 0;
  double size = 0;
  Arrival arrival;
  Head head;

  friend bool operator<(const RoughRank& a, const RoughRank& b) {
    return std::tie(a.negated_depth, a.negated_priority, a.size, a.arrival) <
           std::tie(b.negated_depth, b.negated_priority, b.size, b.arrival);
  }
};

// What a start counts for its user's fair share, per unit, in the pass that makes it. One pass over
// an empty cluster would otherwise give all of it to one user.
inline constexpr int64_t kChargeAtStartS = 60;

class Ranking {
 public:
  // `charges` are those of the starts of a pass so far. `claims` may be null.
  Ranking(const View& view, int64_t now_ms, std::map<Member, double> charges = {},
          const ClaimTable* claims = nullptr);

  // Of a job of this class that has been eligible since then. `entitlement` may be null.
  Standing standing(const ClassKey& key, JobId id, int64_t eligible_ms,
                    Entitlement* entitlement) const;
  // The claim with which the job may preempt: see Guarantees::is_needed_later().
  Entitlement entitlement_to_preempt(const ClassKey& key, JobId id, int64_t eligible_ms) const;
  // A rank that no class of the line beats. Empty if they are in the order of their positions.
  std::optional<RoughRank> first_rough_rank(const Line& line, const JobIndex::Heads& heads) const;
  // Cached until a class of the line, a host or a rule changes.
  const LineBounds& bounds_of(const JobIndex::Heads& heads) const;
  // The classes of the line, in no order.
  std::vector<RoughRank> rough_ranks(const Line& line, const JobIndex::Heads& heads) const;
  // Brings rough ranks of the line up to date.
  void update_rough_ranks(const Line& line, std::vector<RoughRank>* ranks) const;
  // The line's factor of fair share and its ceiling. Its sums change only with them.
  std::pair<double, int64_t> weighting_of(const Line& line) const;
  // A standing that a class with that rough rank does not beat.
  Standing bound_of(const Line& line, const RoughRank& rank) const;
  // False once the job has waited for as long as the backlog takes.
  bool is_ranked_by_size(int64_t eligible_ms) const;
  // Only with priority weights.
  Factors factors(const ClassKey& key, JobId id) const;
  // What orders the jobs that backfill: the time limit, or the expected run time.
  double length_ms(const ClassKey& key) const;
  // A job starts, which counts at once against its user.
  void charge(const ClassKey& key, const std::vector<Alloc>& allocs);
  // Room is made for a job of this account.
  void note_claim(NameId account) { forget_blockers(account, /*has_new_order=*/false); }
  // Guarantees may have gained room.
  void note_release();

  // How far standings have risen by those three. They can fall by any amount.
  struct Rise {
    int64_t priority = 0;           // of any job, at most
    std::set<NameId> new_blockers;  // accounts; the jobs behind their blockers may have a claim now
    bool has_new_room = false;      // any job may have one
  };
  // Since the last call. The view must know the starts by now.
  Rise take_rise();
  // Of keeping standings up to date, in standings computed.
  size_t work() const;
  const std::map<Member, double>& charges() const { return charges_; }
  // The overdue jobs of the account of the job's claim that it passes only by that claim.
  struct Overdue {
    bool is_complete = false;  // otherwise it also passes those of the last calls for that account
    std::vector<Candidate> jobs;  // in their order
  };
  Overdue take_overdue_before(const Candidate& job);

  Guarantees& guarantees() { return guarantees_; }

 private:
  using Place = std::pair<Standing, Arrival>;
  // The first overdue job that waits for a guarantee to have room. Later jobs have no claim on it.
  struct Blocker {
    const ClassKey* key = nullptr;  // null: there is none
    JobId id = 0;
    Place place;
  };
  struct Blockers {
    Blocker first;
    Blocker of_first;  // for that job in its other queues, where it is not behind itself
  };

  double size_of(const ClassKey& key) const;
  const Guarantees::Rooms& first_rooms_of(NameId account) const;
  void complete(const Line& line, const Guarantees::Rooms& rooms,
                std::vector<RoughRank>* ranks) const;
  Standing line_standing(const Line& line) const;
  Standing plain_standing(const ClassKey& key, int64_t eligible_ms) const;
  void forget_blockers(NameId account, bool has_new_order);
  bool could_run(const ClassKey& key) const;
  Blocker find_blocker(const Guarantee& guarantee, JobId except) const;
  const Blockers& blockers_of(const Guarantee& guarantee) const;
  bool is_kept_from(const Guarantee& guarantee, const Standing& plain, Arrival arrival) const;
  template <typename Each>
  void each_overdue(NameId account, const Each& each) const;

  const View& view_;
  const int64_t now_ms_;
  FairTree tree_;
  std::map<Member, double> charges_;
  Guarantees guarantees_;
  int64_t backlog_ms_ = 0;  // only with OrderSettings::smallest_first
  std::optional<WeightedSums> sums_;
  mutable LookupMap<Member, FairTree::Rank, MemberHash> ranks_;
  mutable LookupMap<NameId, Guarantees::Rooms> first_rooms_;  // at least their room
  mutable std::map<Guarantee, Blockers> blockers_;
  mutable std::map<NameId, std::vector<Line>> lines_by_account_;
  struct Unclaimed {
    Place taken_until;
    std::multimap<Place, Candidate> rest;
  };
  std::map<NameId, Unclaimed> unclaimed_overdue_;  // by account
  mutable std::set<const ClassKey*> unfit_;        // for an idle cluster
  mutable size_t idle_work_ = 0, futile_work_ = 0;
  Rise rise_;
  bool has_started_ = false;  // since take_rise()
  mutable size_t overdue_read_ = 0;
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_ORDER_RANKING_H_
