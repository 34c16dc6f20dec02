// Walks over all classes of ready jobs in the order of ranking.h. PURE.
//
// Decisions change the order during a walk, which follows them exactly. Each entry of its heaps has
// a standing that its jobs do not beat, and is ranked again when it is first. So a fall costs
// nothing at once. If sums have risen, all entries rise by the same amount, which keeps the heaps.
#ifndef XCE_SCHEDULER_POLICY_ORDER_CLASS_WALK_H_
#define XCE_SCHEDULER_POLICY_ORDER_CLASS_WALK_H_

#include <cstdint>
#include <deque>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "scheduler/policy/claims/candidate.h"
#include "scheduler/policy/order/ranking.h"

namespace xce::sched {

// Leaves classes out of a walk.
class ClassFilter {
 public:
  virtual ~ClassFilter() = default;
  // Whether a class needs no turn, given when its first job became eligible.
  virtual bool rules_out(const ClassKey& key, int64_t eligible_ms) = 0;
  // Whether no class of a line needs one. `key` is any of them.
  virtual bool rules_out(const ClassKey& key, const LineBounds& line) = 0;
};

class ClassWalk {
 public:
  explicit ClassWalk(const View& view, int64_t now_ms = 0,
                     const std::map<Member, double>& charges = {},
                     const ClaimTable* claims = nullptr);

  // The next class, or null at the end. Its job id() is the next in order. A job that waits in
  // several queues comes once for each.
  const JobClass* next();
  JobId id() const { return last_->id; }
  const Standing& standing() const { return last_->standing; }
  Candidate candidate() const {
    return {last_->id, last_->cls->key, last_->turn, last_->entitlement, last_->eligible_ms};
  }
  // Whether id() is not the first of its class, all of whose jobs wait. See follow().
  bool is_follower() const { return last_->follower; }
  // Whether the class was put off by defer().
  bool is_deferred() const { return last_->deferred; }
  Ranking& ranking() { return ranking_; }
  size_t work() const { return entries_.size() + (heads_ + reordering_work()) / 8; }
  // Of following the decisions, in standings computed.
  size_t reordering_work() const { return ranked_again_ + ranking_.work(); }

  // Leaves out the rest of the queue of the last class.
  void drop_queue() { dropped_queues_.insert(last_->line.queue); }
  // No further job can start in the line of the last class, or in its whole account. That leaves
  // out the jobs that are not overdue.
  void drop_line() { full_lines_.insert(last_->line); }
  void drop_account() { full_accounts_.insert(last_->line.member.account); }
  // From now on it leaves out the classes that the filter, which must outlive it, rules out. Call it
  // again when the filter has become stricter.
  void sift(ClassFilter* sieve);
  // The last job does not start: the one after it in its class comes in its turn, too.
  void follow();
  // The same, but the other tasks of its record are left out.
  void follow_record();
  // The last job has not been considered, and comes again if it still waits.
  void again();
  // The last class comes again after the others of its level, and then the shortest come first.
  void defer();
  size_t deferred() const { return deferred_.size(); }
  // The deferred classes come next, without waiting for the rest of their level.
  void resume() { resuming_ = true; }
  // A job of this class starts on these hosts. Call it before the view knows.
  void charge(const ClassKey& key, const std::vector<Alloc>& allocs);
  // Room is made for a job of this class.
  void note_claim(const ClassKey& key);
  // Jobs are being stopped, or room is no longer made for one.
  void note_release();

 private:
  struct Entry {
    Standing standing;
    Arrival arrival;
    Line line;
    const JobClass* cls = nullptr;           // null: it represents the other classes of the line,
    std::vector<RoughRank>* rest = nullptr;  // which are in this heap once one has had its turn
    std::pair<double, int64_t> weighting;    // with which `rest` was ranked
    JobId id = 0;
    int64_t eligible_ms = 0;
    Entitlement entitlement;
    Turn turn = kBeforeAll;
    // The classes of the line come one by one, so that a round does not pay for those far behind.
    bool is_cursor = false;
    bool follower = false, deferred = false;
    uint8_t sifted_for = 0;  // the number of causes for which classes were left out of `rest`
  };
  using Heap = std::vector<Entry*>;

  static bool is_later(const Entry* a, const Entry* b);
  void add_line(const Line& line, const JobIndex::Heads& heads);
  void rank(Entry* entry);
  void push(Entry* entry);
  void push(Entry entry, JobId id, int64_t eligible_ms);
  void set_bound(Entry* line, const RoughRank& first) const;
  bool is_full(const Line& line) const;
  bool is_skipped(const Head& head, bool is_full) const;
  bool begin_line(Entry* line);
  void open(Entry* line);
  void move_on(const Entry& entry);
  void rank_line(Entry* line, bool has_new_room);
  bool has_fallen(Entry* entry);
  void raise_all(int64_t priority);
  void rank_claims_again(const Ranking::Rise& rise, Heap* heap);
  Heap* next_heap();
  const JobClass* take_first();

  const View& view_;
  Ranking ranking_;
  const int64_t overdue_ms_;  // jobs that were eligible by then are overdue
  bool changed_ = false;      // so standings may have fallen
  bool resuming_ = false;
  size_t heads_ = 0;  // that were ranked roughly
  size_t ranked_again_ = 0;
  Turn turns_ = kBeforeAll;
  std::deque<Entry> entries_;
  std::deque<std::vector<RoughRank>> rough_ranks_;
  Heap waiting_, deferred_;
  std::set<NameId> dropped_queues_, full_accounts_;
  std::set<Line> full_lines_;
  ClassFilter* sieve_ = nullptr;
  uint8_t sieves_ = 0;  // the calls of sift(), whose interval doubles
  Entry* last_ = nullptr;
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_ORDER_CLASS_WALK_H_
