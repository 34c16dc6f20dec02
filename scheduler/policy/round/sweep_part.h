// One round's part of a sweep. PURE.
//
// A *sweep* gives every class of waiting jobs its turn, in their order. Usually it takes one round.
// A bound of RoundLimits only pauses it: no later job starts, and the next round resumes the sweep.
// That round skips the jobs for which nothing was set aside, and renews the claims of the others
// in the same order and without searching. Each round serves at least one further job, whatever that
// costs.
//
// If the cluster has changed meanwhile, the sweep is *outdated*. Half of each round's work then
// goes to the first jobs again, so that they get freed room at once. Jobs behind skipped ones get
// only what those could not use, and the rest in the next sweep.
#ifndef XCE_SCHEDULER_POLICY_ROUND_SWEEP_PART_H_
#define XCE_SCHEDULER_POLICY_ROUND_SWEEP_PART_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "scheduler/policy/round/candidate.h"
#include "scheduler/policy/round/round_limits.h"
#include "scheduler/policy/view/view.h"

namespace xce::sched {

class SweepPart {
 public:
  enum Work : uint8_t { kTries, kLooks, kPromiseLooks, kOffers, kKindsOfWork };

  // All must outlive it. Without `sweep` the round decides nothing: it remembers nothing, and goes
  // on without the promises and the searches for victims that exceed a bound.
  SweepPart(const View& view, const RoundLimits& limits, Sweep* sweep);
  SweepPart(const SweepPart&) = delete;
  SweepPart& operator=(const SweepPart&) = delete;

  const Sweep& past() const { return sweep_; }
  // Whether it resumes a sweep, and only that sweep's own decisions have changed the cluster.
  bool is_undisturbed() const { return sweep_.is_open && !is_outdated_; }
  // Whether the walk should skip the jobs that have been passed.
  bool skips() const;
  // About how many classes have had their turn.
  size_t position() const { return (skips() ? sweep_.visited.size() : 0) + spent_[kTries]; }

  // False: the round ends before the job's turn.
  bool begin_turn(const Candidate& job, bool is_deferred);
  // Whether the job has had its turn, and nothing has disturbed the sweep since.
  bool repeats(const Candidate& job) const { return is_undisturbed() && is_visited(job); }
  // The same, and the job was tried in that turn.
  bool has_refused(const Candidate& job) const;
  // Whether an earlier round has deferred the job, which need not be tried again until it is due.
  bool was_deferred(const Candidate& job) const;
  // The job did not start.
  void end_turn(const Candidate& job, Sweep::Outcome outcome, size_t looks);

  // What the job has had in this sweep. Null: that kind of work must be done for it.
  const KeptClaims* recall(const Candidate& job, Work work) const;
  // Whether it may be. Otherwise the round is paused.
  bool allows(const Candidate& job, Work work);
  // Whether a round that decides nothing has gone on without such work.
  bool has_left_out_work() const { return has_left_out_work_; }
  void spend(Work work, size_t amount) { spent_[work] += amount; }
  // The job affects later ones, so each round of the sweep gives it its turn.
  KeptClaims& keep(const Candidate& job) { return kept_[key_of(job)]; }
  // The job has got its booked room, before the turn of `next`.
  void note_served(const Candidate& job, const Candidate& next);
  // While the sweep is undisturbed, it gets that room between the same turns in each round. Returns
  // whether that is before the turn of `next`, or nothing if it has not had the room yet.
  std::optional<bool> was_served_before(const Candidate& job, const Candidate& next) const;
  // The job claims room, and is to start by that time.
  void note_claim(const Candidate& job, const std::vector<Share>& hosts, int64_t start_ms) {
    first_claims_.try_emplace(key_of(job), FirstClaim{hosts, start_ms});
  }
  // That time, if it is from an earlier round and the sweep is undisturbed. The promises that the
  // sweep renews count on it, although later preemptions on those hosts would give another.
  std::optional<int64_t> claimed_start_ms(const Candidate& job) const;
  // Likewise, gives these shares the cards of that claim, if it was for the same hosts.
  void restore_cards(const Candidate& job, std::vector<Share>* hosts) const;
  // Some work for the job was not done, so its turn does not count.
  void leave_open(const Candidate& job) { open_.insert(key_of(job)); }

  // Whether a job may start in this free room without passing a skipped job that could use it.
  bool was_refused(const HostSlot& host, const Need& need) const;
  // The same for the licenses and the parts of limits that it would get on these hosts.
  bool was_refused(const ClassKey& key, const std::vector<Share>& hosts) const;
  // Whether the host has free CPUs or memory that the skipped jobs were not offered.
  bool has_new_room(const HostSlot& host) const;
  void note_limit(const Holder& holder) { refusing_.insert(holder); }  // that a job waits for
  void note_start(const ClassKey& key, const std::vector<Share>& hosts);

  // Ends the sweep with this round, so that the first jobs get a new turn. False: the last sweep has
  // ended that way too, and a stream of events must not keep the later jobs from theirs.
  bool restart();
  void pause() { is_paused_ = true; }
  bool is_paused() const { return is_paused_; }
  struct Results {
    bool has_decisions = false, has_backfilled = false, has_held_back = false;
    std::map<Member, double> charges;
    std::vector<JobId> started;
    int64_t backlog_ms = 0;
    std::optional<int32_t> lowest_queue;
  };
  // Ends the round, and the sweep unless it is paused. True: a further round may decide more, even
  // if nothing changes.
  bool finish(Results results);

 private:
  static JobInQueue key_of(const Candidate& job) { return {job.id, job.key->queue}; }
  bool is_known(const Candidate& job) const;
  bool is_visited(const Candidate& job) const;  // known, and not deferred
  // After a pause, no decision of this round depends on fresh results.
  bool is_in_front(Work work) const {
    return is_outdated_ && !is_paused_ && spent_[work] < most_[work] / 2;
  }
  bool guards_room() const { return is_outdated_ && skips() && !sweep_.refused_room.empty(); }
  void remember_turns();

  const View& view_;
  Sweep own_;
  Sweep& sweep_;
  const bool decides_, is_outdated_;
  const std::array<size_t, kKindsOfWork> most_;
  std::array<size_t, kKindsOfWork> spent_ = {};
  std::optional<JobInQueue> first_new_;  // no bound applies to it
  std::vector<std::pair<JobInQueue, Sweep::Outcome>> turns_;
  std::map<JobInQueue, KeptClaims> kept_;
  std::map<JobInQueue, size_t> served_;  // after this number of turns_
  std::map<JobInQueue, FirstClaim> first_claims_;
  std::set<JobInQueue> open_;
  std::set<Holder> refusing_;
  bool is_paused_ = false, restarts_ = false, has_left_out_work_ = false;
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_ROUND_SWEEP_PART_H_
