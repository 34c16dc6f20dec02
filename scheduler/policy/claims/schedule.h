// The cluster as it is, together with the claims of one pass. PURE.
//
// fit() answers whether a job can start on given hosts at a given time, and holds every rule.
// Starts, preemptions, promises, the hosts of pools, reasons and estimates all ask it, and differ
// only in the room that they offer. docs/internals/scheduler.md describes the design.
#ifndef XCE_SCHEDULER_POLICY_CLAIMS_SCHEDULE_H_
#define XCE_SCHEDULER_POLICY_CLAIMS_SCHEDULE_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "scheduler/policy/claims/claim_table.h"
#include "scheduler/policy/claims/failures.h"
#include "scheduler/policy/claims/free_sizes.h"
#include "scheduler/policy/claims/later_hosts.h"
#include "scheduler/policy/claims/later_room.h"
#include "scheduler/policy/claims/limit_use.h"
#include "scheduler/policy/claims/promises.h"
#include "scheduler/policy/placement/backfill.h"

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

struct BackfillOptions {
  Backfill backfill = Backfill::kShortest;
  size_t max_reservations = 0;  // see PassOptions
  size_t most_work = 0;         // of the searches for promises
};

class Schedule {
 public:
  // Both must outlive it.
  Schedule(View* view, ClaimTable* claims, const BackfillOptions& options,
           FindLaterVictims find_victims);
  Schedule(const Schedule&) = delete;  // its parts refer to it
  Schedule& operator=(const Schedule&) = delete;

  // The rules that do not depend on hosts. fit() takes a job that has passed them.
  Refusal check_limits(const Candidate& job);
  // The hosts that the job's terms, its queue and its limits allow.
  Where where_of(const Candidate& job);
  // What replaces them for a start on the hosts that are free now, if anything.
  std::optional<Where> where_now(const Candidate& job, const Where& where) {
    return spread_on_free_hosts(view_, *job.key, where, &work_);
  }
  // In a plan for pools, these are the cheapest hosts (placement/cheapest.h).
  Fit fit(const Candidate& job, const Where& where, const Source& source);
  // With the room that is free now.
  Fit fit_now(const Candidate& job, const Where& where);
  // fit_now() names the job that keeps the first refused host, which may be of no use to a job on
  // several hosts. This examines the hosts that the job would get otherwise.
  Refusal with_true_blocker(const Candidate& job, const Where& where, Refusal refusal);

  // The job starts. Call it before the view knows.
  void start(const Candidate& job, const Selection& hosts);
  // Running jobs have been preempted.
  void note_new_ends();

  // Adds a firm claim. One that is complete includes the job's limits and guarantees.
  void claim(Claim::Kind kind, const Candidate& job, const Proposal& way);
  void claim_promise(const Candidate& job, const Where& where, const Proposal& way);
  // The job waits for hosts. True: it has claimed some, and its other hosts are booting.
  bool claim_with_later_hosts(const Candidate& job);
  // The job waits, and claims its part of the limits if it is overdue. See overdue_claim().
  void claim_limits(const Candidate& job, NameId only_against = 0);
  void release_limits(NameId only_against);
  // The job could start in its present queue at that time. False: it has a promise in another that
  // is as early. Otherwise that promise is taken back.
  bool keep_earliest_queue(const Candidate& job, int64_t start_ms);

  // A job with a complete claim has had its turn. Without backfill, no later job starts.
  void note_turn_of_claimant(JobId id);
  // The job waits for hosts or licenses. True: the next job of its class should get a place too.
  bool promise(const Candidate& job, const Where& where);
  // The same for a job that waits for a limit. See Promises::add_limited().
  void promise_beyond_limit(const Candidate& job);
  // The sizes of the hosts on which a plain job in this class's queue could still get a promise.
  std::vector<HostSize> sizes_open_to_promise(const ClassKey& key);

  // Whether no further job may start or preempt.
  bool is_closed() const { return closed_by_ != 0 && (!has_other_queues_ || next_waiting_ != 0); }
  JobId closed_by() const { return closed_by_; }

  const ClaimTable& claims() const { return claims_; }
  Promises& promises() { return promises_; }
  LimitUse& limit_use() { return limit_use_; }
  LaterRoom& later_room() { return later_room_; }
  const LaterHosts& later_hosts() const { return later_hosts_; }
  // In work units, apart from Promises::work(). Examining one host costs one unit.
  size_t& work() { return work_; }

 private:
  Fit fit_anywhere(const Candidate& job, const Where& where, const Source& source);
  Fit fit_beside_kept_parts(const Candidate& job, const Where& where, const Source& source);
  void note_futile_work(size_t work);
  void close_for(const Candidate& job, const Where& where);
  Refusal check_licenses(const Candidate& job, const Source& source, int64_t ends_ms);
  bool is_reserved(const HostSlot& host, const Need& need, const Source& source,
                   int64_t until_ms) const;
  Refusal check_hosts(const Candidate& job, const Source& source, std::vector<Share>* hosts);
  JobId blocker_on(const Candidate& job, const Source& source, const HostSlot& host,
                   const Need& need, int64_t ends_ms,
                   const std::vector<const JobRecord*>& victims = {}) const;
  void add(Claim claim, const Candidate& job, const Proposal& way,
           const std::function<JobUse()>& use);

  const View& view_;
  ClaimTable& claims_;
  const int64_t now_ms_;
  const BackfillOptions options_;
  size_t work_ = 0;
  LimitUse limit_use_;
  Promises promises_;
  LaterRoom later_room_;
  LaterHosts later_hosts_;

  Failures failures_;
  std::optional<FreeSizes> free_sizes_;
  size_t futile_work_ = 0;  // of selections that failed, since that was made
  // No host below this price rank has room for the class. Room only shrinks during a pass.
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

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_CLAIMS_SCHEDULE_H_
