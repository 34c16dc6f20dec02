// Finds the classes whose turn would have no effect, so that a pass need not visit them. PURE.
//
// A turn has an effect only if the job starts, preempts, gets a promise or keeps a part of a limit.
// The room that is free, the hosts that are open to a promise and the rights of a job only shrink
// during a pass. A class that is ruled out once therefore needs no turn later in that pass. A
// preemption that leaves room in a guarantee would add rights, so it ends the pass.
//
// It compares only CPUs and memory, so it judges only plain classes (ClassKey::is_plain()).
#ifndef XCE_SCHEDULER_POLICY_PASS_SIEVE_H_
#define XCE_SCHEDULER_POLICY_PASS_SIEVE_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "scheduler/policy/pass/pass_state.h"

namespace xce::sched {

// Whether the job is plain, and no host has its CPUs and memory free.
bool lacks_free_room(const HostPool& pool, const ClassKey& key);

class Sieve : public ClassFilter {
 public:
  // `state` must outlive it.
  explicit Sieve(PassState* state);

  // A job of this class has had a turn without effect. True: such turns have cost as much as
  // measure() does.
  bool note_futile_turn(const ClassKey& key);
  // Reads the free room and the promises. Call it before the two rules_out().
  void measure();
  bool rules_out(const ClassKey& key, int64_t eligible_ms) override;
  bool rules_out(const ClassKey& key, const LineBounds& line) override;

 private:
  bool could_get_host(const ClassKey& key, const HostSize& size);
  bool line_has_effect(const ClassKey& key, int64_t eligible_ms) const;

  View& view_;
  const PreemptionRights& rights_;
  const Guarantees& guarantees_;
  Schedule& schedule_;
  size_t futile_turns_ = 0;
  size_t next_measure_;  // in futile turns
  std::vector<HostSize> free_;
  std::map<NameId, std::vector<HostSize>> open_;  // by queue: the hosts that a promise could use
  std::set<Line> claiming_;  // with a job that has had a promise, or has booting hosts
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_PASS_SIEVE_H_
