// The plan of one round: the cluster as it is, and what is set aside for waiting jobs. PURE.
//
// fit() answers whether a job can start on given hosts at a given time, and holds every rule.
// Starts, preemptions, promises, the hosts of pools, reasons and estimates all ask it, and differ
// only in the room that they offer. docs/internals/scheduler.md describes the design.
#ifndef XCE_SCHEDULER_POLICY_ROUND_SCHEDULE_H_
#define XCE_SCHEDULER_POLICY_ROUND_SCHEDULE_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "scheduler/policy/round/claims.h"
#include "scheduler/policy/round/failures.h"
#include "scheduler/policy/round/free_sizes.h"
#include "scheduler/policy/round/kept_quotas.h"
#include "scheduler/policy/round/later_room.h"
#include "scheduler/policy/round/promised_limits.h"
#include "scheduler/policy/round/promises.h"
#include "scheduler/policy/round/round_limits.h"
#include "scheduler/policy/round/sweep_part.h"

namespace xce::sched {

struct Fit {
  Selection selection;  // empty if the job is refused
  Refusal refusal;
};

// Where a job is to get its room.
struct Source {
  // Picks hosts of `where` for which `permits` is true.
  std::function<Selection(const Where& where, const RoomPermits& permits)> select;
  // Empty: the room is free. Otherwise running jobs leave it at that time, or are asked to.
  std::optional<int64_t> taken_ms;
  int64_t start_ms = 0;  // at the latest
  enum Wait : uint8_t {
    kNone,     // for nothing but victims
    kEnds,     // for the time limits of running jobs
    kUnknown,  // for jobs without one, so only the limits can be checked
  } wait = kNone;
  // With kNone: it counts on the licenses that are released, and the reservations that end, by
  // taken_ms.
  bool is_promise = false;
};

class Schedule {
 public:
  // All must outlive it.
  Schedule(const View& view, int64_t now_ms, const RoundLimits& limits, SweepPart* sweep,
           FindLaterVictims find_victims);
  Schedule(const Schedule&) = delete;  // its parts refer to it
  Schedule& operator=(const Schedule&) = delete;

  // The rules that do not depend on hosts. fit() takes a job that has passed them.
  Refusal check_limits(const Candidate& job) const;
  // The hosts that the job's terms, its queue and its limits allow.
  Where where_of(const Candidate& job);
  // What replaces them for a start on the hosts that are free now, if anything.
  std::optional<Where> where_now(const Candidate& job, const Where& where) {
    return spread_on_free_hosts(view_, *job.key, where, &looks_);
  }
  // In a plan for pools, these are the cheapest hosts (placement/cheapest.h).
  Fit fit(const Candidate& job, const Where& where, const Source& source);
  // With the room that is free now.
  Fit fit_now(const Candidate& job, const Where& where);
  // fit_now() names the job that keeps the first refused host, which may be of no use to a job on
  // several hosts. This looks at the hosts that the job would get otherwise.
  Refusal with_true_keeper(const Candidate& job, const Where& where, Refusal refusal);

  // The job starts. Call it before the view knows.
  void start(const Candidate& job, const Selection& hosts);
  // The job gets these hosts, and its licenses and limits, once its victims have left.
  void claim(const Candidate& job, const Proposal& way);
  // The same for a promise.
  void claim_later(const Candidate& job, const Where& where, const Proposal& way);
  // The job also needs these hosts of the cluster, while a pool starts others for it.
  void claim_with_pool(const Candidate& job, const Where& where, const Booking& booking);
  // A job with a claim has had its turn. Without backfill, no later job starts.
  void note_turn_of_claimant(JobId id);
  // The job waits for hosts or licenses. True: the next job of its class should get a place too.
  bool promise(const Candidate& job, const Where& where);
  // Makes the promises that fit() would make when it needs them. False: the round is paused.
  bool settle_promises() { return promises_.settle(); }
  // The sizes of the hosts on which a plain job in this class's queue could still get a promise.
  std::vector<HostSize> sizes_open_to_promise(const ClassKey& key);
  // See Promises::latest_start_ms().
  int64_t promised_start_ms(JobId id) {
    return settle_promises() ? promises_.latest_start_ms(id) : 0;
  }
  // The job waits, and keeps its part of the limits if it is overdue.
  void keep_limits(const Candidate& job, const Limit& limit, NameId passing_account = 0);
  void release_limits_kept_from(NameId passing_account);
  // Whether the job cannot run without hosts on which an earlier job is first.
  bool is_behind(const Candidate& job, const Where& where) {
    return promises_.is_behind(*job.key, where);
  }
  const std::vector<Candidate>& promised_jobs() const { return promises_.jobs(); }
  bool has_waiting_jobs() const { return promises_.first() != 0; }
  // Whether no further job may start or preempt.
  bool is_closed() const { return closed_by_ != 0 && (!has_other_queues_ || next_waiting_ != 0); }
  JobId closed_by() const { return closed_by_; }
  const SweepPart& sweep() const { return sweep_; }
  const Claims& claims() const { return claims_; }
  const KeptQuotas& kept_quotas() const { return kept_quotas_; }
  LaterRoom& later_room() { return later_room_; }
  size_t& looks() { return looks_; }
  // Adds work that has a bound of its own, and so is not among the looks.
  void count_work(size_t looks) { other_work_ += looks; }
  size_t work() const { return looks_ + other_work_; }

 private:
  Fit fit_anywhere(const Candidate& job, const Where& where, const Source& source);
  Fit fit_beside_kept_parts(const Candidate& job, const Where& where, const Source& source);
  std::optional<Selection> free_substitutes(const Candidate& job, const Where& where,
                                            const Booking& booking, const Selection& booked);
  void note_futile_looks(size_t looks);
  void close_for(const Candidate& job, const Where& where);
  Refusal check_licenses(const Candidate& job, const Source& source, int64_t ends_ms);
  bool is_reserved(const HostSlot& host, const Need& need, const Source& source,
                   int64_t until_ms) const;
  Refusal check_hosts(const Candidate& job, const Source& source, std::vector<Share>* hosts);
  JobId blocker_on(const Candidate& job, const Source& source, const HostSlot& host,
                   const Need& need, int64_t ends_ms,
                   const std::vector<const JobRecord*>& victims = {}) const;

  const View& view_;
  const int64_t now_ms_;
  const RoundLimits& limits_;
  SweepPart& sweep_;
  size_t looks_ = 0, other_work_ = 0;
  PromisedLimits promised_limits_;
  Promises promises_;
  LaterRoom later_room_;
  Claims claims_;
  KeptQuotas kept_quotas_;
  Failures failures_;
  std::optional<FreeSizes> free_sizes_;
  size_t futile_looks_ = 0;  // of selections that failed, since that was made
  // No host below this price rank has room for the class. Room only shrinks during a round.
  std::map<const ClassKey*, uint32_t> lowest_ranks_;
  // Without backfill: the jobs for which room is made, by their turns, and the first job that waits
  // for hosts.
  std::vector<JobId> claimants_;
  JobId closed_by_ = 0;
  // The latter may still start in another of its queues, until a further job waits before it there.
  bool has_other_queues_ = false;
  JobId next_waiting_ = 0;
};

// The answer of `fit`, with hosts that have not joined the primary only if the job needs them.
template <typename FitOn>
Fit fit_on_joined_hosts(const View& view, const Where& where, const FitOn& fit) {
  Fit found = fit(where);
  if (view.awaited_host(found.selection.hosts) == nullptr) return found;
  Fit joined =
      fit(where.only([&view](const HostSlot& host) { return view.has_joined_primary(host); }));
  return joined.refusal ? found : joined;
}

// The hosts of a booking that are usable. `all` becomes false if some are not.
Selection hosts_of(const View& view, const ClassKey& key, const Booking& booking, bool* all);
// The number of the others that a pool is starting.
size_t starting_hosts_in(const View& view, const Booking& booking);
Booking booking_of(const ClassKey& key, const Selection& hosts);
Booking booking_with_victims(const ClassKey& key, const Proposal& way);
// The numbers of the hosts, including the vacated ones, and `where` narrowed to such numbers.
std::vector<uint32_t> numbers_of(const Selection& hosts);
Where only_on(const std::vector<uint32_t>& numbers, const Where& where);

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_ROUND_SCHEDULE_H_
