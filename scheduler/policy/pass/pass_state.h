// What the parts of a pass share, and the only code that makes its decisions take effect. PURE.
#ifndef XCE_SCHEDULER_POLICY_PASS_PASS_STATE_H_
#define XCE_SCHEDULER_POLICY_PASS_PASS_STATE_H_

#include <deque>
#include <vector>

#include "scheduler/policy/claims/schedule.h"
#include "scheduler/policy/order/class_walk.h"
#include "scheduler/policy/pass/pass_options.h"
#include "scheduler/policy/pass/plan.h"
#include "scheduler/policy/preempt/rights.h"

namespace xce::sched {

class PassState {
 public:
  // The view must outlive it.
  PassState(View* of, const PassOptions& with, FindLaterVictims find_victims);
  PassState(const PassState&) = delete;
  PassState& operator=(const PassState&) = delete;

  // A copy of the key that stays valid while the view's records change.
  const ClassKey* keep(const ClassKey& key) { return &keys_.emplace_back(key); }
  // For a job that does not wait for its turn.
  Candidate out_of_turn(JobId id, const ClassKey& key);
  void update_entitlement(Candidate* job);
  Guarantees& guarantees() { return walk.ranking().guarantees(); }

  // `lowered_s`, unless it is 0, is the time limit of the job's key, below the job's own.
  void start(const Candidate& job, const Selection& hosts, uint32_t lowered_s = 0);
  void evict(const Candidate& job, const Proposal& way);
  // The kind must be complete.
  void claim(Claim::Kind kind, const Candidate& job, const Proposal& way);

  // Ends the pass with its evictions.
  void end();
  // Ends it without those that are held.
  void stop();
  bool has_ended() const { return has_ended_; }
  // A decision has changed what an earlier job may claim, so a new pass must give it a new turn.
  void end_for_new_order() { plan.more = has_new_order_ = true; }
  // Victims that may still be spared keep the pass going.
  bool must_end() const { return has_new_order_ && held_evictions.empty(); }

  View& view;
  const int64_t now_ms;
  const PassOptions options;
  ClaimTable claims;
  ClassWalk walk;
  const PreemptionRights rights;
  Schedule schedule;

  Plan plan;  // of this step
  // For jobs with several queues, which may still find free room in a later one.
  std::vector<Eviction> held_evictions;
  size_t evictors = 0;  // jobs that have preempted others in this step

 private:
  bool outlasts_promise(const Candidate& job, const Selection& hosts) const;
  bool has_lost_entitlement(NameId started_account);
  void spare_victims_of(JobId id);

  std::deque<ClassKey> keys_;
  bool has_ended_ = false, has_new_order_ = false;
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_PASS_PASS_STATE_H_
